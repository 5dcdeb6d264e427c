package io.raftlog.broker.login;

import io.raftlog.broker.config.OidcSettings;
import io.raftlog.tls.PemFile;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jose4j.http.Get;
import org.jose4j.json.JsonUtil;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.lang.JoseException;

/**
 * Fetches an issuer's signing keys over HTTPS, from the address in its metadata (OpenID Connect Discovery 1.0) or in
 * the settings. Blocks.
 *
 * <p>Thread-safe.
 */
record IssuerClient(OidcSettings settings) implements Callable<List<JsonWebKey>> {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Override
    public List<JsonWebKey> call() throws IOException, JoseException {
        var https = new Get();
        https.setConnectTimeout((int) TIMEOUT.toMillis());
        https.setReadTimeout((int) TIMEOUT.toMillis());
        https.setRetries(0);
        if (settings.ca().isPresent()) {
            https.setTrustedCertificates(PemFile.read(settings.ca().get()).certificates());
        }
        String url = settings.jwksUrl().isPresent() ? settings.jwksUrl().get() : discover(https);
        return new JsonWebKeySet(https.get(url).getBody()).getJsonWebKeys();
    }

    private String discover(Get https) throws IOException, JoseException {
        String url = settings.issuer().replaceFirst("/$", "") + "/.well-known/openid-configuration";
        Map<String, Object> metadata = JsonUtil.parseJson(https.get(url).getBody());
        if (!settings.issuer().equals(metadata.get("issuer"))) {
            throw new IOException(url + " names another issuer: " + metadata.get("issuer"));
        }
        if (metadata.get("jwks_uri") instanceof String keys && OidcSettings.isHttps(keys)) {
            return keys;
        }
        throw new IOException(url + " has no jwks_uri with https");
    }
}
