package io.raftlog.broker.config;

import static io.raftlog.broker.config.ConfigSource.broken;
import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Importance.MEDIUM;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * The settings for logins with OIDC tokens. No request can change them, because they make the node open URLs.
 *
 * <p>Immutable.
 *
 * @param groupsClaim empty to ignore groups
 * @param scope empty if none is required
 * @param jwksUrl empty to take it from the issuer's metadata
 * @param ca empty to trust the CAs of the system
 */
public record OidcSettings(
        String issuer,
        List<String> audiences,
        String audienceClaim,
        String userClaim,
        String groupsClaim,
        String scope,
        Optional<String> jwksUrl,
        Optional<Path> ca) {
    private static final String ISSUER = "oidc.issuer";
    private static final String AUDIENCE = "oidc.audience";
    private static final String USER_CLAIM = "oidc.user.claim";
    private static final String AUDIENCE_CLAIM = "oidc.audience.claim";
    private static final String GROUPS_CLAIM = "oidc.groups.claim";
    private static final String SCOPE = "oidc.scope";
    private static final String JWKS_URL = "oidc.jwks.url";
    private static final String CA = "oidc.ca";
    private static final String SUBJECT = "sub";
    private static final String AUD = "aud";
    private static final String GROUPS = "groups";

    /** Adds these settings to the node's other settings. */
    static void addTo(ConfigDef others) {
        ConfigDef.Validator https = ConfigDef.LambdaValidator.with(
                (name, value) -> {
                    if (value instanceof String url && !url.isEmpty() && !isHttps(url)) {
                        throw new ConfigException(name, value, "must be a URL that begins with https://");
                    }
                },
                () -> "an https URL, or empty");
        others.define(
                        ISSUER,
                        STRING,
                        "",
                        https,
                        MEDIUM,
                        "The OIDC issuer whose tokens are logins, exactly as in their claim iss. Tokens must be signed"
                                + " with an RSA or EC key. The same on all nodes. Empty: no tokens are accepted.")
                .define(
                        AUDIENCE,
                        STRING,
                        "",
                        MEDIUM,
                        "The value that a token's claim aud must have or include, so that tokens for other services"
                                + " are refused. Several values are separated by commas. Required with oidc.issuer.")
                .define(
                        AUDIENCE_CLAIM,
                        STRING,
                        AUD,
                        new ConfigDef.NonEmptyString(),
                        LOW,
                        "The claim that takes the place of aud. Amazon Cognito's access tokens need client_id.")
                .define(
                        GROUPS_CLAIM,
                        STRING,
                        GROUPS,
                        LOW,
                        "The claim with the user's groups, for rules that name Group:NAME. Dots lead into nested"
                                + " objects, as in realm_access.roles. Empty: groups are ignored.")
                .define(SCOPE, STRING, "", LOW, "A scope that a token's claim scope or scp must include. Empty: none.")
                .define(
                        USER_CLAIM,
                        STRING,
                        SUBJECT,
                        new ConfigDef.NonEmptyString(),
                        LOW,
                        "The claim of a token that names the user. It must be one that users cannot choose.")
                .define(
                        JWKS_URL,
                        STRING,
                        "",
                        https,
                        LOW,
                        "Where the issuer publishes its signing keys. Empty: the jwks_uri in its"
                                + " /.well-known/openid-configuration.")
                .define(
                        CA,
                        STRING,
                        "",
                        LOW,
                        "PEM file with the CAs that certify the issuer's HTTPS server. Empty: those of the system.");
    }

    /** Returns empty if no issuer is set. */
    static Optional<OidcSettings> parse(Map<String, ConfigSource.Setting> settings) throws NodeStartException {
        String issuer = TlsSettings.text(settings, ISSUER);
        String audience = TlsSettings.text(settings, AUDIENCE);
        for (String key : List.of(ISSUER, AUDIENCE, JWKS_URL, CA)) {
            if (!TlsSettings.text(settings, key).isEmpty() && (issuer.isEmpty() || audience.isEmpty())) {
                throw broken(
                        TlsSettings.place(settings, key) + key + " is set, but "
                                + (issuer.isEmpty() ? ISSUER : AUDIENCE) + " is not",
                        "set both " + ISSUER + " and " + AUDIENCE);
            }
        }
        if (issuer.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new OidcSettings(
                issuer,
                ConfigRules.split(audience),
                settings.containsKey(AUDIENCE_CLAIM) ? TlsSettings.text(settings, AUDIENCE_CLAIM) : AUD,
                settings.containsKey(USER_CLAIM) ? TlsSettings.text(settings, USER_CLAIM) : SUBJECT,
                settings.containsKey(GROUPS_CLAIM) ? TlsSettings.text(settings, GROUPS_CLAIM) : GROUPS,
                TlsSettings.text(settings, SCOPE),
                Optional.of(TlsSettings.text(settings, JWKS_URL)).filter(url -> !url.isEmpty()),
                TlsSettings.path(settings, CA)));
    }

    public static boolean isHttps(String url) {
        try {
            var uri = new URI(url);
            return "https".equals(uri.getScheme()) && uri.getRawAuthority() != null;
        } catch (URISyntaxException e) {
            return false;
        }
    }
}
