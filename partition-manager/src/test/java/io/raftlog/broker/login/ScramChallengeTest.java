package io.raftlog.broker.login;

import static io.raftlog.model.ScramMechanism.SCRAM_SHA_256;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.User;
import io.raftlog.model.ScramCredential;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The exchange is the example of RFC 7677, section 3: the user "user" with the password "pencil". */
class ScramChallengeTest {
    private static final String CLIENT_NONCE = "rOprNGfwEbeRWgbNEkqO";
    private static final String SERVER_NONCE = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private static final String FIRST = "n,,n=user,r=" + CLIENT_NONCE;
    private static final String FINAL =
            "c=biws,r=" + CLIENT_NONCE + SERVER_NONCE + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
    private static final byte[] SALT = Base64.getDecoder().decode("W22ZaJ0SNY7soEsUEjb6gQ==");
    private static final byte[] SALTED_PASSWORD =
            Base64.getDecoder().decode("xKSVEDI6tPlSysH6mUQZOeeOp01r6B3fcJbodRPcYV0=");
    private static final ScramCredential PENCIL =
            ScramCredential.ofSaltedPassword(SCRAM_SHA_256, SALTED_PASSWORD, SALT, 4096);
    private static final AccessImage ACCESS = accessWith(PENCIL);

    @Test
    void theExampleOfTheStandardSucceeds() {
        assertThat(challenge(FIRST, SERVER_NONCE).verify(FINAL, ACCESS))
                .contains("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    }

    @Test
    void aRecordedExchangeFailsWithItsOwnNonceAndWithTheNewOne() {
        ScramChallenge later = challenge(FIRST, "fresh");

        assertThatThrownBy(() -> later.verify(FINAL, ACCESS)).hasMessageContaining("nonce of another exchange");
        assertThat(later.verify(FINAL.replace(SERVER_NONCE, "fresh"), ACCESS)).isEmpty();
    }

    @Test
    void onlyTheNonceOfTheStandardAndThatOfOldLibrdkafkaAreAccepted() {
        ScramChallenge challenge = challenge(FIRST, SERVER_NONCE);
        String nonce = CLIENT_NONCE + SERVER_NONCE;

        assertThat(challenge.verify(signed(challenge, CLIENT_NONCE + nonce), ACCESS))
                .isPresent();
        for (String foreign : List.of("x" + nonce, nonce + "x", CLIENT_NONCE, SERVER_NONCE)) {
            assertThatThrownBy(() -> challenge.verify(signed(challenge, foreign), ACCESS))
                    .isInstanceOf(RejectedLogin.class);
        }
    }

    @Test
    void aPasswordThatIsReplacedDuringTheExchangeFails() {
        var other = ScramCredential.ofSaltedPassword(SCRAM_SHA_256, new byte[32], SALT, 4096);

        assertThat(challenge(FIRST, SERVER_NONCE).verify(FINAL, accessWith(other)))
                .isEmpty();
    }

    @Test
    void anUnknownUserGetsAStableSaltAndFailsOnlyInTheLastStep() {
        ScramChallenge ann = challenge(FIRST.replace("user", "ann"), SERVER_NONCE);

        assertThat(ann.serverFirst())
                .isEqualTo(challenge(FIRST.replace("user", "ann"), SERVER_NONCE).serverFirst())
                .isNotEqualTo(
                        challenge(FIRST.replace("user", "bob"), SERVER_NONCE).serverFirst());
        assertThat(ann.verify(FINAL, ACCESS)).isEmpty();
    }

    @Test
    void theAuthorizationIdMustBeTheUser() {
        assertThat(challenge("n,a=a=2Cb=3D,n=a=2Cb=3D,r=x", "y").user()).isEqualTo("a,b=");
        assertThatThrownBy(() -> challenge("n,a=admin,n=user,r=x", "y"))
                .isInstanceOfSatisfying(
                        RejectedLogin.class, e -> assertThat(e.rejection()).isEqualTo(Rejection.OTHER_IDENTITY));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "n,,", "n,,n=,r=x", "n,,n=user,r=", "p=tls-unique,,n=user,r=x", "n,,m=x,n=user,r=x"})
    void aMalformedFirstMessageIsRejected(String message) {
        assertThatThrownBy(() -> challenge(message, "y")).isInstanceOf(RejectedLogin.class);
    }

    @Test
    void thousandsOfExtensionsAreRejected() {
        assertThatThrownBy(() -> challenge(FIRST + ",a=b".repeat(4_000), "y")).isInstanceOf(RejectedLogin.class);
    }

    @Test
    void aVerifiedPasswordIsRememberedOnlyUntilItChanges() {
        var passwords = new Passwords();
        AccessImage changed = accessWith(ScramCredential.ofSaltedPassword(SCRAM_SHA_256, new byte[32], SALT, 4096));

        assertThat(passwords.isVerified(ACCESS, "user", "pencil")).isFalse();
        assertThat(passwords.verify(ACCESS, "user", "pencil")).isTrue();
        assertThat(passwords.isVerified(ACCESS, "user", "pencil")).isTrue();
        assertThat(passwords.isVerified(ACCESS, "user", "pen")).isFalse();
        assertThat(passwords.isVerified(changed, "user", "pencil")).isFalse();
        assertThat(passwords.isVerified(AccessImage.EMPTY, "user", "pencil")).isFalse();
        passwords.retain(changed);
        assertThat(passwords.isVerified(ACCESS, "user", "pencil")).isFalse();
    }

    private static ScramChallenge challenge(String clientFirst, String serverNonce) {
        return new ScramChallenge(SCRAM_SHA_256, clientFirst, ACCESS, serverNonce);
    }

    /** Returns a final message with this nonce and the right proof for it. */
    private static String signed(ScramChallenge challenge, String nonce) {
        String withoutProof = "c=biws,r=" + nonce;
        String authMessage = ScramFormatter.authMessage(FIRST.substring(3), challenge.serverFirst(), withoutProof);
        byte[] proof = ScramFormatter.xor(
                SCRAM_SHA_256.hmac(SALTED_PASSWORD, "Client Key".getBytes(UTF_8)),
                SCRAM_SHA_256.hmac(PENCIL.storedKey(), authMessage.getBytes(UTF_8)));
        return withoutProof + ",p=" + Base64.getEncoder().encodeToString(proof);
    }

    static AccessImage accessWith(ScramCredential credential) {
        AccessImage empty = AccessImage.EMPTY;
        return new AccessImage(
                1,
                empty.mode(),
                new TreeMap<>(Map.of("user", new User("user", List.of(credential), 1, false, 0))),
                empty.acls(),
                empty.quotas(),
                empty.unconfirmed(),
                true,
                new UUID(1, 2),
                List.of());
    }
}
