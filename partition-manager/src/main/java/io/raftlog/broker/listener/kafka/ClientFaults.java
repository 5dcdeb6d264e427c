package io.raftlog.broker.listener.kafka;

import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why connections of clients are closed, once for each host and reason: such a client connects again at once, and the
 * log would hold nothing else.
 *
 * <p>Thread-safe.
 */
final class ClientFaults {
    private static final Logger LOG = LoggerFactory.getLogger(ClientFaults.class);
    private static final int MOST_REMEMBERED = 1_000;

    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    /**
     * @param fault what the client did
     * @param detail different for each connection, perhaps
     */
    void report(InetSocketAddress client, String fault, String detail) {
        if (reported.size() < MOST_REMEMBERED && reported.add(client.getHostString() + " " + fault)) {
            LOG.warn("closes the connection of the Kafka client at {}: it {} {}", client, fault, detail);
        } else {
            LOG.debug("closes the connection of the Kafka client at {}: it {} {}", client, fault, detail);
        }
    }
}
