package io.raftlog.broker.login;

import io.raftlog.broker.config.OidcSettings;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.model.Acl;
import io.raftlog.protocol.ErrorCode;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jose4j.jwa.AlgorithmConstraints.ConstraintType;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.MalformedClaimException;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.keys.resolvers.JwksVerificationKeyResolver;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the signed access tokens (RFC 7519) of one OIDC issuer. Only the issuer's published keys count: a key or a
 * URL in a token's header is ignored. The library's messages quote the token, so none of them is passed on.
 *
 * <p>Thread-safe.
 */
final class Tokens {
    private static final int MAX_LENGTH = 16 << 10;

    /** The header is parsed before the signature is checked, so its size bounds what a stranger can have parsed. */
    private static final int MAX_HEADER_LENGTH = 8 << 10;

    /** A new token is accepted although the issuer's clock is ahead by this much. Its expiry has no such tolerance. */
    private static final int CLOCK_SKEW_SECONDS = 60;

    /** The asymmetric algorithms of RFC 7518. With a symmetric one, anybody could sign with a published key. */
    private static final List<String> ALGORITHMS =
            List.of("RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512");

    /**
     * Whom a valid token names, and until when.
     *
     * @param groups as principals
     */
    record Claims(String user, Set<String> groups, Instant expiry) {}

    private final OidcSettings settings;
    private final IssuerKeys keys;
    private final InstantSource clock;

    Tokens(OidcSettings settings, IssuerKeys keys, InstantSource clock) {
        this.settings = settings;
        this.keys = keys;
        this.clock = clock;
    }

    IssuerKeys keys() {
        return keys;
    }

    /**
     * Fails with {@link RejectedLogin} if the token is invalid, and with {@link RequestException} if that is unknown
     * because the issuer is unreachable.
     *
     * @param compute runs the check of the signature
     */
    CompletableFuture<Claims> verify(String token, Function<Supplier<Claims>, CompletableFuture<Claims>> compute) {
        String keyId = keyId(token);
        return keys.including(keyId).thenCompose(fetched -> {
            if (fetched.has(keyId)) {
                return compute.apply(() -> claims(token, fetched));
            }
            if (fetched.failure().isEmpty()) {
                throw invalid("the issuer has no key with its id");
            }
            throw new RequestException(
                    ErrorCode.LOGIN_UNAVAILABLE,
                    "the node does not have the key of the token, and cannot fetch the issuer's keys at the moment",
                    "try again shortly; check that the token is from oidc.issuer, and see raftlog cluster health");
        });
    }

    private static @Nullable String keyId(String token) {
        if (token.length() > MAX_LENGTH || token.indexOf('.') > MAX_HEADER_LENGTH) {
            throw invalid("it is too long");
        }
        try {
            var signature = new JsonWebSignature();
            signature.setCompactSerialization(token);
            String algorithm = signature.getAlgorithmHeaderValue();
            if (algorithm == null || !ALGORITHMS.contains(algorithm)) {
                throw invalid("it is not signed with an RSA or EC key");
            }
            return signature.getKeyIdHeaderValue();
        } catch (JoseException | ClassCastException | IllegalArgumentException e) {
            throw invalid("it is not a signed JWT");
        }
    }

    private Claims claims(String token, IssuerKeys.Fetched fetched) {
        Instant now = clock.instant();
        var resolver = new JwksVerificationKeyResolver(fetched.keys());
        resolver.setDisambiguateWithVerifySignature(true);
        try {
            JwtClaims claims = new JwtConsumerBuilder()
                    .setJwsAlgorithmConstraints(ConstraintType.PERMIT, ALGORITHMS.toArray(String[]::new))
                    .setVerificationKeyResolver(resolver)
                    .setExpectedIssuer(settings.issuer())
                    .setSkipDefaultAudienceValidation()
                    .setRequireExpirationTime()
                    .setEvaluationTime(NumericDate.fromMilliseconds(now.toEpochMilli()))
                    .setAllowedClockSkewInSeconds(CLOCK_SKEW_SECONDS)
                    .build()
                    .processToClaims(token);
            Instant expiry = Instant.ofEpochMilli(claims.getExpirationTime().getValueInMillis());
            if (!now.isBefore(expiry)) {
                throw new RejectedLogin(Rejection.EXPIRED_TOKEN, "");
            }
            requireIntendedForCluster(claims.getClaimsMap());
            String user = claims.getStringClaimValue(settings.userClaim());
            if (user == null || AccessRules.checkUserName(user).isPresent()) {
                throw invalid("its claim " + settings.userClaim() + " is no user name (oidc.user.claim)");
            }
            return new Claims(user, groups(claims.getClaimsMap()), expiry);
        } catch (MalformedClaimException e) {
            throw invalid("a claim has the wrong type");
        } catch (InvalidJwtException e) {
            throw e.hasExpired() ? new RejectedLogin(Rejection.EXPIRED_TOKEN, "") : invalid(describe(e));
        }
    }

    private void requireIntendedForCluster(Map<String, ?> claims) {
        if (values(claims, settings.audienceClaim()).noneMatch(settings.audiences()::contains)) {
            throw invalid("its claim " + settings.audienceClaim() + " has none of " + settings.audiences()
                    + " (oidc.audience)");
        }
        Stream<String> scopes = Stream.of("scope", "scp")
                .flatMap(name -> values(claims, name))
                .flatMap(list -> Stream.of(list.split(" ")));
        if (!settings.scope().isEmpty() && scopes.noneMatch(settings.scope()::equals)) {
            throw invalid("it lacks the scope " + settings.scope() + " (oidc.scope)");
        }
    }

    private Set<String> groups(Map<String, ?> claims) {
        // Entra replaces a long list with a reference (OpenID Connect Core, 5.6.2). Rules that deny would not apply.
        if (claims.get("_claim_names") instanceof Map<?, ?> omitted && omitted.containsKey(settings.groupsClaim())) {
            throw invalid("the issuer has left out its groups; have it send fewer, or change oidc.groups.claim");
        }
        return values(claims, settings.groupsClaim())
                .map(group -> Acl.GROUP_PREFIX + group)
                .collect(Collectors.toSet());
    }

    /** The texts of a claim that is one text or a list. Dots lead into nested objects, unless a claim has the whole name. */
    private static Stream<String> values(Map<?, ?> claims, String name) {
        Object value = claims.get(name);
        String[] path = name.split("\\.", 2);
        if (value == null && path.length == 2 && claims.get(path[0]) instanceof Map<?, ?> nested) {
            return values(nested, path[1]);
        }
        Stream<?> all = value instanceof List<?> list ? list.stream() : Stream.ofNullable(value);
        return all.filter(String.class::isInstance).map(String.class::cast);
    }

    private String describe(InvalidJwtException e) {
        if (e.hasErrorCode(ErrorCodes.ISSUER_INVALID) || e.hasErrorCode(ErrorCodes.ISSUER_MISSING)) {
            return "its issuer is not " + settings.issuer() + " (oidc.issuer)";
        }
        if (e.hasErrorCode(ErrorCodes.EXPIRATION_MISSING)) {
            return "it has no expiry";
        }
        if (e.hasErrorCode(ErrorCodes.NOT_YET_VALID)) {
            return "it is not valid yet; compare the clocks";
        }
        return "its signature is not the issuer's, or its claims are malformed";
    }

    private static RejectedLogin invalid(String why) {
        return new RejectedLogin(Rejection.INVALID_TOKEN, why);
    }
}
