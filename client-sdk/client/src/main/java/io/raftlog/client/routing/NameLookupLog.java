package io.raftlog.client.routing;

import io.raftlog.model.NodeAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Keeps gRPC from logging a stack trace each time a node's name cannot be resolved: the failed call reports that. What
 * gRPC logs for other channels of the application is kept.
 *
 * <p>Thread-safe.
 */
final class NameLookupLog implements Filter {
    private static final String MESSAGE = "Failed to resolve name";
    /** A strong reference: the JDK drops loggers, and their filters, that are not referenced. */
    private static final Logger LOGGER = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    private static final Set<NodeConnection> OURS = ConcurrentHashMap.newKeySet();

    private final @Nullable Filter before;

    private NameLookupLog(@Nullable Filter before) {
        this.before = before;
    }

    /** Filters the log for this connection until it is closed. */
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
     * Whether a log record is about one of this client's channels. Its first parameter names the channel, with the
     * target address in parentheses.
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
