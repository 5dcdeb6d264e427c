package io.raftlog.broker.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.config.OidcSettings;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.keys.HmacKey;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Slow("generates an RSA key")
class TokensTest {
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);
    private static final String ISSUER = "https://id.example.com";

    private static PublicJsonWebKey rsa;
    private static PublicJsonWebKey ec;

    private List<JsonWebKey> published;
    private boolean reachable = true;
    private int fetches;
    private long nowNanos;
    private Tokens tokens = tokens("aud", "groups", "");

    @BeforeAll
    static void generateKeys() throws JoseException {
        rsa = RsaJwkGenerator.generateJwk(2048);
        rsa.setKeyId("rsa");
        ec = EcJwkGenerator.generateJwk(EllipticCurves.P256);
        ec.setKeyId("ec");
    }

    @BeforeEach
    void publishOneKey() {
        published = List.of(rsa);
    }

    @Test
    void aValidTokenNamesItsUserAndItsExpiry() throws Exception {
        assertThat(verify(token(claims -> {}))).isEqualTo(new Tokens.Claims("shop", Set.of(), NOW.plusSeconds(60)));
        assertThat(verify(token(claims -> claims.setAudience("other", "raftlog")))
                        .user())
                .isEqualTo("shop");
        assertThat(verify(token(claims -> claims.setClaim("nbf", NOW.getEpochSecond() + 5)))
                        .user())
                .isEqualTo("shop");
    }

    @Test
    void aTokenWithAWrongClaimIsRejectedForThatReason() throws Exception {
        assertRejected(token(claims -> claims.setIssuer(ISSUER + ".evil")), "oidc.issuer");
        assertRejected(token(claims -> claims.unsetClaim("iss")), "oidc.issuer");
        assertRejected(token(claims -> claims.setAudience("other")), "oidc.audience");
        assertRejected(token(claims -> claims.unsetClaim("aud")), "oidc.audience");
        assertRejected(token(claims -> claims.unsetClaim("exp")), "no expiry");
        assertRejected(token(claims -> claims.setClaim("exp", NOW.getEpochSecond())), "expired token");
        assertRejected(token(claims -> claims.setClaim("exp", 1)), "expired token");
        assertRejected(
                token(claims -> {
                    claims.setClaim("nbf", NOW.getEpochSecond() + 600);
                    claims.setClaim("exp", NOW.getEpochSecond() + 900);
                }),
                "not valid yet");
        assertRejected(token(claims -> claims.unsetClaim("sub")), "no user name");
        for (String name : List.of("", "*", "ANONYMOUS")) {
            assertRejected(token(claims -> claims.setSubject(name)), "no user name");
        }
    }

    @Test
    void aTokenWithoutTheIssuersSignatureIsRejected() throws Exception {
        JsonWebSignature unsigned = token(claims -> {});
        unsigned.setAlgorithmConstraints(AlgorithmConstraints.NO_CONSTRAINTS);
        unsigned.setAlgorithmHeaderValue("none");
        unsigned.setKey(null);
        JsonWebSignature onThePublicKey = token(claims -> {});
        onThePublicKey.setAlgorithmHeaderValue("HS256");
        onThePublicKey.setKey(new HmacKey(rsa.getPublicKey().getEncoded()));
        String[] shop = token(claims -> {}).getCompactSerialization().split("\\.", -1);
        String admin = token(claims -> claims.setSubject("admin")).getEncodedPayload();

        assertRejected(unsigned, "RSA or EC key");
        assertRejected(onThePublicKey, "RSA or EC key");
        assertRejected(shop[0] + "." + admin + "." + shop[2], "signature");
        assertRejected(shop[0] + "." + admin + ".", "signature");
    }

    @Test
    void garbageIsRejected() {
        for (String header :
                List.of("", "[]", "{\"alg\":1}", "{\"alg\":\"RS256\",\"kid\":[]}", "{\"a\":" + "[".repeat(5_000))) {
            assertRejected(Base64.getUrlEncoder().encodeToString(header.getBytes(UTF_8)) + ".e30.AA", "invalid token");
        }
        assertRejected("", "invalid token");
    }

    @Test
    void aNewKeyIsFetchedButAtMostOncePerInterval() throws Exception {
        verify(token(claims -> {}));
        published = List.of(rsa, ec);

        assertThatThrownBy(() -> verify(withTheOtherKey())).hasCauseInstanceOf(RequestException.class);
        assertThat(fetches).isEqualTo(1);
        nowNanos += IssuerKeys.MIN_FETCH_INTERVAL.toNanos();
        assertThat(verify(withTheOtherKey()).user()).isEqualTo("shop");
    }

    @Test
    void aWithdrawnKeyEndsWithTheNextRefresh() throws Exception {
        verify(token(claims -> {}));
        published = List.of(ec);
        nowNanos += IssuerKeys.MAX_AGE.toNanos();

        tokens.keys().refresh();
        assertThatThrownBy(() -> verify(token(claims -> {}))).hasCauseInstanceOf(RequestException.class);
        nowNanos += IssuerKeys.MIN_FETCH_INTERVAL.toNanos();

        assertRejected(token(claims -> {}), "no key with its id");
    }

    @Test
    void whileTheIssuerIsUnreachableKnownKeysHoldAndOthersAreNotCalledWrong() throws Exception {
        verify(token(claims -> {}));
        reachable = false;
        nowNanos += IssuerKeys.MAX_AGE.toNanos();

        assertThatThrownBy(() -> verify(withTheOtherKey())).hasCauseInstanceOf(RequestException.class);
        assertThat(verify(token(claims -> {})).user()).isEqualTo("shop");
    }

    /** The rows have the claims of Keycloak, Entra, Okta, Cognito and Auth0. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            PS256 | aud       | realm_access.roles | {"aud":["account","raftlog"],"scope":"email log","realm_access":{"roles":["hr"]}}
            RS256 | aud       | roles              | {"aud":"raftlog","scp":"log","roles":["hr"]}
            RS512 | aud       | groups             | {"aud":"raftlog","scp":["log"],"groups":"hr"}
            RS256 | client_id | cognito:groups     | {"client_id":"raftlog","scope":"log","cognito:groups":["hr"]}
            RS256 | aud       | https://a.test/in  | {"aud":"raftlog","scope":"log","https://a.test/in":["hr"]}
            """)
    void theAudienceTheScopeAndTheGroupsAreFoundInEachShape(
            String algorithm, String audience, String groups, String json) throws Exception {
        Map<String, Object> shape = JwtClaims.parse(json).getClaimsMap();
        JsonWebSignature token = token(claims -> {
            claims.unsetClaim("aud");
            shape.forEach(claims::setClaim);
        });
        token.setAlgorithmHeaderValue(algorithm);

        tokens = tokens(audience, groups, "log");
        assertThat(verify(token).groups()).containsExactly("Group:hr");
        tokens = tokens(audience, groups, "lo");
        assertRejected(token, "oidc.scope");
    }

    @Test
    void aTokenWhoseGroupsAreLeftOutIsRejected() throws Exception {
        assertRejected(token(claims -> claims.setClaim("_claim_names", Map.of("groups", "src1"))), "oidc.groups.claim");
    }

    private Tokens tokens(String audienceClaim, String groupsClaim, String scope) {
        return new Tokens(
                new OidcSettings(
                        ISSUER,
                        List.of("raftlog"),
                        audienceClaim,
                        "sub",
                        groupsClaim,
                        scope,
                        Optional.empty(),
                        Optional.empty()),
                new IssuerKeys(this::fetch, Runnable::run, () -> nowNanos),
                () -> NOW);
    }

    private List<JsonWebKey> fetch() throws IOException {
        fetches++;
        if (!reachable) {
            throw new IOException("connection refused");
        }
        return published;
    }

    private static JsonWebSignature token(Consumer<JwtClaims> change) {
        var claims = new JwtClaims();
        claims.setIssuer(ISSUER);
        claims.setAudience("raftlog");
        claims.setSubject("shop");
        claims.setClaim("exp", NOW.getEpochSecond() + 60);
        change.accept(claims);
        var token = new JsonWebSignature();
        token.setPayload(claims.toJson());
        token.setAlgorithmHeaderValue("RS256");
        token.setKey(rsa.getPrivateKey());
        token.setKeyIdHeaderValue("rsa");
        return token;
    }

    private static JsonWebSignature withTheOtherKey() {
        JsonWebSignature token = token(claims -> {});
        token.setAlgorithmHeaderValue("ES256");
        token.setKey(ec.getPrivateKey());
        token.setKeyIdHeaderValue("ec");
        return token;
    }

    private Tokens.Claims verify(JsonWebSignature token) throws JoseException {
        return verify(token.getCompactSerialization());
    }

    private Tokens.Claims verify(String token) {
        return tokens.verify(token, check -> CompletableFuture.completedFuture(check.get()))
                .join();
    }

    private void assertRejected(JsonWebSignature token, String reason) throws JoseException {
        assertRejected(token.getCompactSerialization(), reason);
    }

    private void assertRejected(String token, String reason) {
        assertThatThrownBy(() -> verify(token))
                .extracting(Futures::cause)
                .isInstanceOfSatisfying(
                        RejectedLogin.class,
                        rejected -> assertThat(rejected.rejection().cause() + ": " + rejected.detail())
                                .contains(reason));
    }
}
