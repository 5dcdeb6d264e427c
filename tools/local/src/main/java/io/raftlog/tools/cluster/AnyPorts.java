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
    /** The port range lies below the ephemeral ports, and above the ports that users usually choose. */
    private static final int MIN_PORT = 24_000;

    private static final int MAX_PORT = 31_000;

    private AnyPorts() {}

    /** Creates and starts a cluster. After a port conflict, the implementation must clean up what it created. */
    public interface Start<T> {
        /** @param firstPort where the search for free ports begins */
        T from(int firstPort) throws IOException;
    }

    /** Returns what was started. Throws the first failure that is not a port conflict, or that of the last attempt. */
    public static <T> T start(Start<T> start) throws IOException {
        // Random, so that clusters started at the same time rarely try the same ports.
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
