package io.raftlog.broker.api;

import java.net.InetAddress;

/**
 * The sender of a request, as its listener has authenticated it.
 *
 * <p>Immutable.
 *
 * @param principal in Kafka's form, such as {@code User:alice}
 * @param connection distinguishes the connections from one address
 */
public record Caller(String principal, InetAddress address, String connection) {
    /** A caller that has not logged in. There are no users yet, so every caller is anonymous. */
    public static Caller anonymous(InetAddress address, String connection) {
        return new Caller("User:ANONYMOUS", address, connection);
    }
}
