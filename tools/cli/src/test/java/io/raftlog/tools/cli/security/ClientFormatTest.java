package io.raftlog.tools.cli.security;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.client.Credentials;
import io.raftlog.client.Profile;
import io.raftlog.tools.kafka.ClientLogin;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each client's own parser reads back the name and the password that were printed. */
class ClientFormatTest {
    @TempDir
    private Path folder;

    static List<String> texts() {
        return List.of(
                " spaces ", "a\"; debug=\"true", "back\\slash\\", "\\u0041", "#=:!", "hörse 🐎", "a\tb", "a\rb\nc=d\n");
    }

    @ParameterizedTest
    @MethodSource("texts")
    void kafkasClientReadsTheLogin(String text) throws IOException {
        var settings = new Properties();
        settings.load(new StringReader(print(ClientFormat.JAVA, text, text)));

        JaasContext jaas = JaasContext.loadClientContext(
                Map.of("sasl.jaas.config", new Password(settings.getProperty("sasl.jaas.config"))));

        assertThat(jaas.configurationEntries().get(0).getOptions())
                .isEqualTo(Map.of("username", text, "password", text));
    }

    @ParameterizedTest
    @MethodSource("texts")
    void theSdkReadsTheLogin(String password) throws IOException {
        Path file = Files.writeString(folder.resolve("p"), print(ClientFormat.RAFTLOG, "shop", password), US_ASCII);

        assertThat(Profile.read(file).clientConfig().credentials())
                .isInstanceOfSatisfying(
                        Credentials.Password.class,
                        login -> assertThat(login.password()).isEqualTo(password));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\ndebug=all", "hunter2 ", " hunter2"})
    void aPasswordThatLibrdkafkaWouldMisreadIsRefused(String password) {
        assertThatThrownBy(() -> print(ClientFormat.LIBRDKAFKA, "shop", password))
                .hasMessageStartingWith("librdkafka's files cannot hold")
                .hasMessageNotContaining(password);
    }

    @Test
    void aPasswordThatSpringWouldMisreadIsRefused() {
        assertThatThrownBy(() -> print(ClientFormat.SPRING, "shop", "a${b:c}"))
                .hasMessageStartingWith("Spring would read")
                .hasMessageNotContaining("b:c");
    }

    @ParameterizedTest
    @EnumSource(names = {"JAVA", "PYTHON", "KAFKAJS"})
    void aNameCannotEndTheFirstComment(ClientFormat format) {
        assertThat(print(format, "a\nb\u2028c", "secret").split("\\R", 2)[0]).endsWith("c on test.");
    }

    private String print(ClientFormat format, String user, String password) {
        var login = new ClientLogin(Optional.empty(), user, Optional.of(password), Optional.empty());
        return format.files("test", List.of("rl1:9401"), login, folder).settings();
    }
}
