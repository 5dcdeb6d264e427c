package io.raftlog.junit.nodes;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a cluster, and the network between them. It uses only types of the JDK, because caller and
 * implementation have different class loaders.
 *
 * <p>Thread-safe, if only one test uses it at a time. Every method may throw a {@link Failure}.
 */
public interface TestNodes extends AutoCloseable {
    /** An operation on the nodes failed. The message says why, with the last lines of a node's log if that helps. */
    final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Failure(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    String bootstrapServers();

    String kafkaServers();

    /** The numbers of all nodes, running or not. */
    List<Integer> numbers();

    Path logOf(int node);

    void kill(int node);

    /** Returns when the node is ready. */
    void restart(int node);

    void pause(int node);

    void resume(int node);

    /** Cuts the network between a node and others, both ways. */
    void cut(int node, Set<Integer> others);

    /** Heals all faults. Returns when the processes run; they may not be ready yet. */
    void heal();

    /** Stops the nodes and deletes their files. */
    @Override
    void close();
}
