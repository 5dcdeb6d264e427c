package io.raftlog.tools.cli.command;

import static io.raftlog.client.Profile.Key.PASSWORD;
import static io.raftlog.client.Profile.Key.SECURITY_FILE;
import static io.raftlog.client.Profile.Key.TLS_CA;
import static io.raftlog.client.Profile.Key.TLS_CERTIFICATE;
import static io.raftlog.client.Profile.Key.TLS_KEY;
import static io.raftlog.client.Profile.Key.USER;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.Profile;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClientLoginsTest {
    private static final Profile ANN = new Profile(Map.of(USER, "ann", PASSWORD, "ann's", TLS_CA, "ca.pem"));

    @Test
    void aUserNeverGetsAnothersPassword() {
        assertThat(merge(Profile.EMPTY.with(USER, "bob"), ANN))
                .isEqualTo(Map.of(USER, "bob", PASSWORD, "typed by bob", TLS_CA, "ca.pem"));
        assertThat(merge(Profile.EMPTY.with(USER, "ann"), ANN)).isEqualTo(ANN.settings());
    }

    @Test
    void aPasswordAloneReplacesThatOfTheProfile() {
        assertThat(merge(Profile.EMPTY.with(PASSWORD, "new"), ANN))
                .isEqualTo(ANN.with(PASSWORD, "new").settings());
    }

    @Test
    void theFirstLoginIsTakenAsAWhole() {
        var certificate = new Profile(Map.of(TLS_CERTIFICATE, "bob.pem", TLS_KEY, "bob.key"));

        assertThat(merge(certificate, ANN)).containsOnlyKeys(TLS_CERTIFICATE, TLS_KEY, TLS_CA);
        assertThat(merge(ANN, certificate)).isEqualTo(ANN.settings());
        assertThat(merge(Profile.EMPTY.with(TLS_CERTIFICATE, "eve.pem"), certificate))
                .containsOnlyKeys(TLS_CERTIFICATE);
    }

    @Test
    void theClustersKeysAreALoginOnlyIfNoUserComesFirst() {
        Profile keys = Profile.EMPTY.with(SECURITY_FILE, "cluster.pem");

        assertThat(merge(keys, ANN)).containsOnlyKeys(SECURITY_FILE, TLS_CA);
        assertThat(merge(ANN, keys)).containsEntry(USER, "ann");
    }

    private static Map<Profile.Key, String> merge(Profile... profiles) {
        return ClientLogins.merge(Stream.of(profiles).toList(), user -> "typed by " + user)
                .settings();
    }
}
