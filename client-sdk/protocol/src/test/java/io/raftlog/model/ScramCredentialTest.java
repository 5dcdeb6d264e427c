package io.raftlog.model;

import static io.raftlog.model.ScramMechanism.SCRAM_SHA_256;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Base64;
import org.junit.jupiter.api.Test;

class ScramCredentialTest {
    /** The exchange in section 3 of RFC 7677. */
    @Test
    void theKeysVerifyAndSignTheExampleOfTheStandard() {
        Base64.Decoder base64 = Base64.getDecoder();
        byte[] salt = base64.decode("W22ZaJ0SNY7soEsUEjb6gQ==");
        String nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        byte[] exchange = ("n=user,r=rOprNGfwEbeRWgbNEkqO," + nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,c=biws,"
                        + nonce)
                .getBytes(UTF_8);

        ScramCredential stored = ScramCredential.ofSaltedPassword(
                SCRAM_SHA_256, SCRAM_SHA_256.saltedPassword("pencil", salt, 4_096), salt, 4_096);

        byte[] clientKey = base64.decode("dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
        byte[] signature = SCRAM_SHA_256.hmac(stored.storedKey(), exchange);
        for (int i = 0; i < clientKey.length; i++) {
            clientKey[i] ^= signature[i];
        }
        assertThat(SCRAM_SHA_256.hash(clientKey)).isEqualTo(stored.storedKey());
        assertThat(SCRAM_SHA_256.hmac(stored.serverKey(), exchange))
                .isEqualTo(base64.decode("6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
    }

    @Test
    void onlyItsOwnPasswordMatchesACredentialAndNoneItsLookalikeDecoy() {
        for (ScramCredential real : ScramCredential.ofPassword("pässword")) {
            ScramCredential decoy = ScramCredential.decoy(real.mechanism(), new byte[16], "nobody");

            assertThat(real.matches("pässword")).isTrue();
            assertThat(real.matches("")).isFalse();
            assertThat(decoy.matches("pässword")).isFalse();
            assertThat(new String(real.salt(), UTF_8)).matches("[0-9a-z]{18,26}");
            assertThat(new String(decoy.salt(), UTF_8)).matches("[0-9a-z]{18,26}");
            assertThat(decoy).hasToString(real.mechanism().mechanismName() + " with 4096 iterations");
            assertThat(real).hasToString(decoy.toString());
        }
    }
}
