package io.raftlog.broker.access;

import java.net.InetAddress;
import java.util.Set;

/**
 * The sender of a request, as its listener has authenticated it.
 *
 * <p>Immutable.
 *
 * @param principal in Kafka's form, such as {@code User:alice}
 * @param connection distinguishes the connections from one address
 * @param listener the name of the listener that accepted the connection
 * @param encrypted whether the connection uses TLS, up to this node or up to the proxy in front of its listener
 * @param superuser whether the login itself grants everything, as a certificate made from the cluster's file does
 * @param clientId chosen by the client, so it proves nothing; empty if the client sent none
 * @param aliases more principals whose ACLs apply: the groups of a token, or the SPIFFE id of a certificate
 */
public record Caller(
        String principal,
        InetAddress address,
        String connection,
        String listener,
        boolean encrypted,
        boolean superuser,
        String clientId,
        Set<String> aliases) {
    /** What precedes a user's name in its principal. */
    public static final String USER_PREFIX = "User:";
    /** The principal of a caller that has not logged in. */
    public static final String ANONYMOUS = USER_PREFIX + "ANONYMOUS";

    /** A caller that has not logged in, on a plain connection to the default listener. */
    public static Caller anonymous(InetAddress address, String connection) {
        return anonymous(address, connection, "default", false);
    }

    /** A caller that has not logged in. */
    public static Caller anonymous(InetAddress address, String connection, String listener, boolean encrypted) {
        return new Caller(ANONYMOUS, address, connection, listener, encrypted, false, "", Set.of());
    }

    /** Returns this connection's caller after a login. */
    public Caller loggedIn(String principal, boolean superuser) {
        return loggedIn(principal, superuser, Set.of());
    }

    public Caller loggedIn(String principal, boolean superuser, Set<String> aliases) {
        return new Caller(
                principal, address, connection, listener, encrypted, superuser, clientId, Set.copyOf(aliases));
    }

    public Caller withClientId(String id) {
        return id.equals(clientId)
                ? this
                : new Caller(principal, address, connection, listener, encrypted, superuser, id, aliases);
    }

    /** Whether this is the caller's principal, or one of its aliases. */
    public boolean isKnownAs(String name) {
        return principal.equals(name) || aliases.contains(name);
    }

    public boolean isAnonymous() {
        return principal.equals(ANONYMOUS);
    }

    /** The principal without {@link #USER_PREFIX}. */
    public String user() {
        return principal.startsWith(USER_PREFIX) ? principal.substring(USER_PREFIX.length()) : principal;
    }
}
