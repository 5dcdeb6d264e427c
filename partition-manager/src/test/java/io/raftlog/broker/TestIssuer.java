package io.raftlog.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.raftlog.tls.ClusterAuthority;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.NumericDate;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;

/** An OIDC issuer that publishes its metadata and its key over HTTPS. */
final class TestIssuer implements AutoCloseable {
    private final HttpsServer server;
    private final PublicJsonWebKey key = EcJwkGenerator.generateJwk(EllipticCurves.P256);
    private final Path caFile;
    final List<String> requestedPaths = new CopyOnWriteArrayList<>();

    TestIssuer(Path folder) throws Exception {
        ClusterAuthority authority = ClusterAuthority.create(Instant.now());
        caFile = Files.writeString(folder.resolve("issuer-ca.pem"), authority.certificatesPem());
        key.setKeyId("first");
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(
                SecuredKafkaPort.tls(authority, authority.issueServer(List.of("127.0.0.1"), Instant.now()))));
        server.createContext("/", exchange -> {
            String path = exchange.getRequestURI().getPath();
            requestedPaths.add(path);
            byte[] body = (path.equals("/keys")
                            ? new JsonWebKeySet(key).toJson()
                            : "{\"issuer\":\"" + url() + "\",\"jwks_uri\":\"" + url() + "/keys\"}")
                    .getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
    }

    String url() {
        return "https://127.0.0.1:" + server.getAddress().getPort();
    }

    Map<String, String> settings() {
        return Map.of("oidc.issuer", url(), "oidc.audience", "raftlog", "oidc.ca", caFile.toString());
    }

    /** Returns a token that is signed once it is serialized. */
    JsonWebSignature token(String user, Duration lifetime) {
        var claims = new JwtClaims();
        claims.setIssuer(url());
        claims.setAudience("raftlog");
        claims.setSubject(user);
        claims.setExpirationTime(
                NumericDate.fromSeconds(Instant.now().plus(lifetime).getEpochSecond()));
        var token = new JsonWebSignature();
        token.setPayload(claims.toJson());
        token.setKey(key.getPrivateKey());
        token.setKeyIdHeaderValue(key.getKeyId());
        token.setAlgorithmHeaderValue("ES256");
        return token;
    }

    String signed(String user, Duration lifetime) throws JoseException {
        return token(user, lifetime).getCompactSerialization();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
