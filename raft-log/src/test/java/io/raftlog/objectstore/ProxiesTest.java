package io.raftlog.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

class ProxiesTest {
    @Test
    void theSchemeOfTheServerChoosesTheVariable() {
        Map<String, String> variables =
                Map.of("https_proxy", "lower:1", "HTTPS_PROXY", "upper:1", "HTTP_PROXY", "plain:1");

        assertThat(Proxies.of("https", variables)).map(ProxyConfiguration::host).contains("lower");
        assertThat(Proxies.of("http", variables)).map(ProxyConfiguration::host).contains("plain");
        assertThat(Proxies.of("https", Map.of("HTTP_PROXY", "plain:1", "HTTPS_PROXY", "")))
                .isEmpty();
    }

    @Test
    void aProxyKeepsItsOwnSchemeAndLogin() {
        Map.of(
                        "proxy:3128", "http proxy 3128 null null",
                        "http://proxy/", "http proxy 80 null null",
                        "https://proxy", "https proxy 443 null null",
                        "http://[::1]:3128", "http [::1] 3128 null null",
                        "http://corp%5Cann:a+b%40:c@d%@proxy:1", "http proxy 1 corp\\ann a+b@:c@d%")
                .forEach((url, parts) -> assertThat(Proxies.of("https", Map.of("HTTPS_PROXY", url)))
                        .map(proxy -> "%s %s %d %s %s"
                                .formatted(
                                        proxy.scheme(), proxy.host(), proxy.port(), proxy.username(), proxy.password()))
                        .contains(parts));
    }

    @Test
    void aMalformedProxyIsRefusedWithoutItsPassword() {
        for (String url : List.of("socks5://ann:hunter2@proxy:1080", "http://ann:hunter2@proxy:port")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Proxies.of("https", Map.of("HTTPS_PROXY", url)))
                    .withMessageContaining("$HTTPS_PROXY")
                    .withMessageNotContaining("hunter2");
        }
    }

    @Test
    void anExceptionIncludesItsSubdomains() {
        for (String entry : List.of("corp.test", ".corp.test", "*.corp.test", "10.0.0.0/8, Corp.Test:9000")) {
            assertThat(List.of("corp.test", "s3.corp.test")).as(entry).allMatch(host -> isDirect(host, entry));
            assertThat(List.of("megacorp.test", "corp-test")).as(entry).noneMatch(host -> isDirect(host, entry));
        }
        assertThat(isDirect("any.test", "*")).isTrue();
    }

    private static boolean isDirect(String host, String exceptions) {
        return Proxies.of("https", Map.of("HTTPS_PROXY", "proxy:1", "NO_PROXY", exceptions))
                .orElseThrow()
                .nonProxyHosts()
                .stream()
                .anyMatch(host::matches);
    }
}
