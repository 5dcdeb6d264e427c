package io.raftlog.model;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address at which a node listens or is reached. IPv6 literals are written in brackets.
 *
 * <p>Immutable.
 *
 * @param port 1 to 65535; 0 only to bind to a free port
 */
public record NodeAddress(String host, int port) {
    /**
     * The maximum length of a DNS name. The limit also bounds how much text a peer can make this node store and log.
     */
    private static final int MAX_HOST_LENGTH = 255;

    private static final Pattern HOST_AND_PORT =
            Pattern.compile("(\\[(?<ipv6>[^\\[\\]\\s]+)]|(?<host>[^\\[\\]:/\\s]+)):(?<port>[0-9]{1,9})");

    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.[0-9]+){3}|::1|0:0:0:0:0:0:0:1");

    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    public NodeAddress {
        if (host.isBlank()) {
            throw new IllegalArgumentException("host is empty");
        }
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException("port " + port + " is not in 0..65535");
        }
    }

    /**
     * Parses {@code host:port} or {@code [ipv6]:port}.
     *
     * @throws IllegalArgumentException if the text is not a valid address; the message quotes the text
     */
    public static NodeAddress parse(String text) {
        Matcher matcher = HOST_AND_PORT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("\"" + text + "\" is not host:port (an IPv6 host in brackets)");
        }
        String host = matcher.group("ipv6") != null ? matcher.group("ipv6") : matcher.group("host");
        try {
            return new NodeAddress(host, Integer.parseInt(matcher.group("port")));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("\"" + text + "\": " + e.getMessage(), e);
        }
    }

    /**
     * Checks that this address is a valid connection target, and returns it.
     *
     * @throws IllegalArgumentException if the port is 0 or the host name is invalid
     */
    public NodeAddress requireDialable() {
        if (port == 0) {
            throw new IllegalArgumentException("\"" + this + "\": the port is 0");
        }
        requireDialableHost();
        return this;
    }

    /**
     * Like {@link #requireDialable}, but checks only the host. gRPC and Ratis extract the host with a URI parser, so
     * that parser must accept the whole name. Otherwise they would fail much later, or use only a part of the name and
     * connect to the wrong machine.
     */
    public void requireDialableHost() {
        if (host.length() > MAX_HOST_LENGTH) {
            throw new IllegalArgumentException(
                    "no connection can be made to a host whose name has " + host.length() + " characters");
        }
        if (!hostInBrackets().equals(hostOfUri())) {
            throw new IllegalArgumentException(
                    "\"" + this + "\": no connection can be made to the host \"" + host + "\": "
                            + (host.indexOf(':') >= 0
                                    ? "it is not a valid IPv6 address"
                                    : "a name has letters, digits and inner hyphens, with single dots between its parts, of"
                                            + " which the last begins with a letter"));
        }
    }

    /** Whether the host is {@code localhost} or a loopback address. Names are not resolved. */
    public boolean isLoopback() {
        return LOOPBACK.matcher(host).matches();
    }

    /** Whether the host stands for all interfaces, which can be bound but not connected to. */
    public boolean isWildcard() {
        return WILDCARDS.contains(host);
    }

    private @Nullable String hostOfUri() {
        try {
            return new URI(null, null, host, Math.max(1, port), null, null, null).getHost();
        } catch (URISyntaxException e) {
            return null;
        }
    }

    private String hostInBrackets() {
        return host.indexOf(':') >= 0 ? "[" + host + "]" : host;
    }

    @Override
    public String toString() {
        return hostInBrackets() + ":" + port;
    }
}
