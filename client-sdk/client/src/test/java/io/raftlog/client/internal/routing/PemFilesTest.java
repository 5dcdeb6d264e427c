package io.raftlog.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PemFilesTest {
    @ParameterizedTest
    @ValueSource(strings = {"rsa.pem", "ec.pem"})
    void aKeyIsTheSameInItsTraditionalFormAndInPkcs8(String name, @TempDir Path folder) throws Exception {
        PrivateKey key = PemFiles.pair(file(name), file(name)).getPrivateKey();
        Path pkcs8 = Files.writeString(
                folder.resolve("key.pem"),
                "-----BEGIN PRIVATE KEY-----\r\n" + Base64.getMimeEncoder().encodeToString(key.getEncoded())
                        + "\r\n-----END PRIVATE KEY-----\r\n");

        assertThat(PemFiles.pair(file(name), pkcs8).getPrivateKey()).isEqualTo(key);
    }

    @Test
    void halfAPairIsRefusedWithTheNamesOfBothFiles() {
        assertThatThrownBy(() -> PemFiles.pair(file("rsa.pem"), file("ec.pem")))
                .hasMessageContainingAll("rsa.pem", "ec.pem", "does not belong");
    }

    private static Path file(String name) throws Exception {
        return Path.of(PemFilesTest.class.getResource(name).toURI());
    }
}
