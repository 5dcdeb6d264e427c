package io.raftlog.tools.console.web;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the requests that another web site makes a browser send. Any site that the user visits can reach a console on
 * loopback. Its checks throw {@link CommandFailure}.
 *
 * <p>Immutable.
 */
final class Guard {
    private static final Pattern HOST = Pattern.compile("(?:\\[([0-9a-f:.]+)]|([a-z0-9._-]+))(?::\\d{1,5})?");
    private static final Pattern IPV4 = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

    private final Set<String> hosts;

    Guard(Collection<String> hosts) {
        this.hosts = Stream.concat(hosts.stream(), Stream.of("localhost"))
                .map(host -> host.toLowerCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Stops DNS rebinding, in which a site's own name resolves to the console. An IP address cannot be rebound. */
    void checkHost(String header) {
        Matcher host = HOST.matcher(header.toLowerCase(Locale.ROOT));
        if (!host.matches()
                || (host.group(2) != null
                        && !IPV4.matcher(host.group(2)).matches()
                        && !hosts.contains(host.group(2)))) {
            throw CommandFailure.of(
                    ErrorCode.NOT_AUTHORIZED,
                    "this console does not answer to the host " + Names.printable(header),
                    "if the name is yours, add it to console.hosts");
        }
    }

    /**
     * Stops cross-site request forgery. Browsers send {@code Sec-Fetch-Site} to loopback and over TLS, and otherwise
     * only {@code Origin}. A caller with neither is no browser.
     */
    static void checkOrigin(String host, @Nullable String fetchSite, @Nullable String origin) {
        boolean same = fetchSite != null
                ? fetchSite.equals("same-origin")
                : origin == null || origin.replaceFirst("^https?://", "").equalsIgnoreCase(host);
        if (!same) {
            throw CommandFailure.of(
                    ErrorCode.NOT_AUTHORIZED, "another site has sent this request; nothing was changed");
        }
    }
}
