package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Suppresses the stack trace that gRPC logs whenever a node's host name cannot be resolved, because the failed call
 * already reports the problem. Log records of the application's other gRPC channels are not affected.
 *
 * <p>Thread-safe.
 */
final class NameLookupLog implements Filter {
    private static final String MESSAGE = "Failed to resolve name";
    /** Held strongly, because the JDK garbage-collects unreferenced loggers together with their filters. */
    private static final Logger LOGGER = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    private static final Set<NodeConnection> OURS = ConcurrentHashMap.newKeySet();

    private final @Nullable Filter before;

    private NameLookupLog(@Nullable Filter before) {
        this.before = before;
    }

    /** Suppresses gRPC's name resolution warnings for the connection until the connection is closed. */
    static synchronized void silence(NodeConnection connection) {
        if (!(LOGGER.getFilter() instanceof NameLookupLog)) {
            LOGGER.setFilter(new NameLookupLog(LOGGER.getFilter()));
        }
        OURS.add(connection);
    }

    static void closed(NodeConnection connection) {
        OURS.remove(connection);
    }

    @Override
    public boolean isLoggable(LogRecord record) {
        return !(String.valueOf(record.getMessage()).contains(MESSAGE) && isOurs(record.getParameters()))
                && (before == null || before.isLoggable(record));
    }

    /**
     * Whether a log record is about one of this client's channels. The record's first parameter names the channel, with
     * the target address in parentheses.
     */
    private static boolean isOurs(Object @Nullable [] parameters) {
        return parameters != null
                && parameters.length > 0
                && OURS.stream()
                        .map(NodeConnection::address)
                        .map(NodeAddress::toString)
                        .anyMatch(address -> String.valueOf(parameters[0]).contains("(" + address + ")"));
    }
}
