package io.raftlog.tools.cluster;

import java.io.IOException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntSupplier;

/**
 * Starts clusters on any free ports. If another process takes a port before the node binds it, the start is repeated
 * with other ports.
 */
public final class AnyPorts {
    private static final int MAX_ATTEMPTS = 3;
    /** The lower bound of the port range, which lies above commonly used ports and below the ephemeral ports. */
    private static final int MIN_PORT = 24_000;

    private static final int MAX_PORT = 31_000;

    private AnyPorts() {}

    /** Creates and starts a cluster. After a port conflict, the implementation must clean up what it created. */
    public interface Start<T> {
        /**
         * Starts the cluster.
         *
         * @param firstPort the port at which the search for free ports begins
         */
        T from(int firstPort) throws IOException;
    }

    /** Starts a cluster, retrying after port conflicts. Any other failure is thrown immediately. */
    public static <T> T start(Start<T> start) throws IOException {
        // Choose the first port at random, so that clusters that start concurrently rarely collide.
        return start(() -> ThreadLocalRandom.current().nextInt(MIN_PORT, MAX_PORT), start);
    }

    static <T> T start(IntSupplier firstPorts, Start<T> start) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return start.from(firstPorts.getAsInt());
            } catch (LocalClusterException e) {
                if (attempt == MAX_ATTEMPTS || !e.isPortConflict()) {
                    throw e;
                }
            }
        }
    }
}
