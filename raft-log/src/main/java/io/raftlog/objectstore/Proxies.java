package io.raftlog.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import java.net.URI;
import java.net.URLDecoder;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * Reads {@code $HTTPS_PROXY}, {@code $HTTP_PROXY} and {@code $NO_PROXY} as AWS's command line does. The SDK's own reading has one scheme
 * for both the variable and the proxy, so it would speak TLS to the proxy of {@code HTTPS_PROXY=http://proxy}.
 */
final class Proxies {
    private static final Pattern URL =
            Pattern.compile("(?i)(?:(?<scheme>https?)://)?(?:(?<user>[^:/]*)(?::(?!//)(?<password>.*))?@)?"
                    + "(?<host>[a-z0-9.-]+|\\[[\\p{XDigit}:.]+])(?::(?<port>\\d{1,5}))?/?");

    private Proxies() {}

    /**
     * Returns the proxy for the servers with a scheme, if the variables name one.
     *
     * @throws IllegalArgumentException if the variable is malformed
     */
    static Optional<ProxyConfiguration> of(String serverScheme, Map<String, String> variables) {
        String name = serverScheme.toUpperCase(Locale.ROOT) + "_PROXY";
        return value(name, variables).map(value -> {
            Matcher url = URL.matcher(value);
            if (!url.matches()) {
                // The value is not repeated, because it may contain a password.
                throw new IllegalArgumentException("$" + name + " must be http://[USER:PASSWORD@]HOST:PORT");
            }
            String scheme = "https".equalsIgnoreCase(url.group("scheme")) ? "https" : "http";
            String port = Optional.ofNullable(url.group("port")).orElse(scheme.equals("https") ? "443" : "80");
            ProxyConfiguration.Builder proxy = none().toBuilder()
                    .endpoint(URI.create(scheme + "://" + url.group("host") + ":" + port))
                    .nonProxyHosts(exceptions(value("NO_PROXY", variables).orElse("")));
            if (url.group("user") != null) {
                // The body of a PUT cannot be sent again after a challenge.
                proxy.preemptiveBasicAuthenticationEnabled(true)
                        .username(decode(url.group("user")))
                        .password(decode(
                                Optional.ofNullable(url.group("password")).orElse("")));
            }
            return proxy.build();
        });
    }

    /** Keeps the SDK from looking for a proxy itself. */
    static ProxyConfiguration none() {
        return ProxyConfiguration.builder()
                .useEnvironmentVariableValues(false)
                .useSystemPropertyValues(false)
                .build();
    }

    private static Optional<String> value(String name, Map<String, String> variables) {
        return Stream.of(name.toLowerCase(Locale.ROOT), name)
                .map(key -> variables.getOrDefault(key, "").strip())
                .filter(value -> !value.isEmpty())
                .findFirst();
    }

    /** Regular expressions for the hosts of a list. A name includes its subdomains, and its port is ignored. */
    private static Set<String> exceptions(String list) {
        return Splitter.onPattern("[,\\s]")
                .omitEmptyStrings()
                .splitToStream(list.toLowerCase(Locale.ROOT))
                .map(entry -> entry.equals("*")
                        ? ".*"
                        : "(.*\\.)?" + Pattern.quote(entry.replaceAll("^\\*?\\.|(?<=^[^:]{1,255}):\\d+$", "")))
                .collect(Collectors.toSet());
    }

    /** A plus sign, and a percent sign that begins no escape, stand for themselves. */
    private static String decode(String text) {
        return URLDecoder.decode(text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), UTF_8);
    }
}
