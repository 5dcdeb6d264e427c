package io.raftlog.junit.nodes;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a cluster, and the network between them. This interface uses only JDK types, because the caller and the
 * implementation have different class loaders.
 *
 * <p>Thread-safe, but only one test may use the nodes at a time. Every method may throw a {@link Failure}.
 */
public interface TestNodes extends AutoCloseable {
    /** Thrown when an operation on the nodes fails. The message may include the last lines of a node's log. */
    final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Failure(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    String bootstrapServers();

    String kafkaServers();

    /** The CA that clients must trust; empty if the cluster is not secured. */
    Optional<Path> caFile();

    /** The key and the certificate of a superuser of a secured cluster. */
    Path certificateFile();

    /** The settings with which Kafka's clients log in as that superuser; empty if the cluster is not secured. */
    Map<String, String> kafkaSecurity();

    /** The settings with which Kafka's clients log in to a secured cluster with a password. */
    Map<String, String> kafkaSecurity(String user, String password);

    /** The numbers of all nodes, running or not. */
    List<Integer> numbers();

    Path logOf(int node);

    void kill(int node);

    /** Restarts a node and waits until it is ready. */
    void restart(int node);

    void pause(int node);

    void resume(int node);

    /** Cuts the network links between a node and the other given nodes, in both directions. */
    void cut(int node, Set<Integer> others);

    /** Heals all faults. When this returns, all processes are running, but the nodes may not be ready yet. */
    void heal();

    /** Stops the nodes and deletes their files. */
    @Override
    void close();
}
