package io.raftlog.objectstore;

import java.net.ProxySelector;
import java.time.Duration;
import java.util.Optional;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * The HTTP clients of AWS's SDK. Unlike the JDK's {@code HttpURLConnection}, Apache's client reads a redirect or an error that answers
 * {@code Expect: 100-continue}, and aborts a request by closing the socket below TLS, which also ends a blocked write.
 *
 * <p>Public, because the SDK instantiates it by its name.
 */
public final class HttpClients implements SdkHttpService {
    static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** The chain of credentials builds its own clients to assume a role. This is the only way to give them the proxy. */
    static void makeDefault() {
        System.getProperties()
                .putIfAbsent(SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), HttpClients.class.getName());
    }

    @Override
    public Apache5HttpClient.Builder createHttpClientBuilder() {
        return builder(Proxies.of("https", System.getenv()));
    }

    /** @param proxy empty for that of the JVM's system properties, if any */
    static Apache5HttpClient.Builder builder(Optional<ProxyConfiguration> proxy) {
        Apache5HttpClient.Builder client = Apache5HttpClient.builder()
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(READ_TIMEOUT)
                // Callers limit their requests themselves. With a limit here, open downloads could starve an upload.
                .maxConnections(Integer.MAX_VALUE)
                .proxyConfiguration(proxy.orElseGet(Proxies::none));
        return proxy.isPresent()
                ? client
                : client.httpRoutePlanner(new SystemDefaultRoutePlanner(ProxySelector.getDefault()));
    }
}
