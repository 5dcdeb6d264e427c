package io.raftlog.broker.listener.kafka;

import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why a client connection was closed. Each reason is logged once per host, because such clients reconnect
 * immediately and would flood the log.
 *
 * <p>Thread-safe.
 */
final class ClientErrorLog {
    private static final Logger LOG = LoggerFactory.getLogger(ClientErrorLog.class);
    private static final int MAX_ENTRIES = 1_000;

    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    /**
     * @param fault what the client did wrong
     * @param detail added to the message, but ignored when deciding whether the fault was logged before
     */
    void report(InetSocketAddress client, String fault, String detail) {
        if (reported.size() < MAX_ENTRIES && reported.add(client.getHostString() + " " + fault)) {
            LOG.warn("closing the connection of the Kafka client at {}: it {} {}", client, fault, detail);
        } else {
            LOG.debug("closing the connection of the Kafka client at {}: it {} {}", client, fault, detail);
        }
    }
}
