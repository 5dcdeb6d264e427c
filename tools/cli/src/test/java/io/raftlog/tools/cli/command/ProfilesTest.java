package io.raftlog.tools.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.client.Profile;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Stdout;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the files from which a command takes its login. */
class ProfilesTest {
    @TempDir
    private Path home;

    @Test
    void onlyTheOwnerCanReadAProfileAlsoIfOthersCouldReadTheOneBefore() throws IOException {
        Path file = profiles().save("prod", "user=ann\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));

        profiles().save("prod", "user=bob\n");

        assertThat(profiles().read("prod").get(Profile.Key.USER)).hasValue("bob");
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(Files.getPosixFilePermissions(home.resolve(".config/raftlog")))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void aRemovedProfileIsNoLongerInUse() throws IOException {
        profiles().save("prod", "");
        profiles().save("test", "");
        profiles().use("prod");

        profiles().delete("test");
        assertThat(profiles().current()).hasValue("prod");
        profiles().delete("prod");

        assertThat(profiles().current()).isEmpty();
        assertThat(profiles().names()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"../../victim", "a/b", ""})
    void aNameCannotLeaveTheDirectory(String name) throws IOException {
        Path victim = Files.writeString(home.resolve("victim.properties"), "mine");

        assertThatThrownBy(() -> profiles().save(name, "")).isInstanceOf(CommandFailure.class);
        assertThatThrownBy(() -> profiles().delete(name)).isInstanceOf(CommandFailure.class);
        assertThat(victim).hasContent("mine");
    }

    @Test
    void pathsInAProfileAreRelativeToIt() throws IOException {
        Files.writeString(Files.createDirectory(home.resolve("app")).resolve("p"), "tls.ca=ca.pem\n");

        assertThat(profiles().read("app/p").get(Profile.Key.TLS_CA))
                .hasValue(home.resolve("app/ca.pem").toString());
    }

    @Test
    void aPasswordFileThatIsTakenForAProfileIsNotQuoted() throws IOException {
        Files.writeString(home.resolve("password"), "hunter2\n");

        assertThatThrownBy(() -> profiles().read("password"))
                .isInstanceOf(CommandFailure.class)
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void aPasswordOnStandardInputLeavesTheRestToTheCommand() {
        Stdio stdio = stdio(" hörse \r\nrecord\n");

        assertThat(Passwords.read(stdio, Path.of("-"))).isEqualTo(" hörse ");
        assertThat(stdio.in()).hasContent("record");
    }

    private Profiles profiles() {
        return new Profiles(stdio(""));
    }

    private Stdio stdio(String input) {
        return new Stdio(
                new ByteArrayInputStream(input.getBytes(UTF_8)),
                new Stdout(OutputStream.nullOutputStream()),
                new PrintWriter(Writer.nullWriter()),
                List.of(),
                Map.of("HOME", home.toString()),
                home,
                home.resolve("node.properties"));
    }
}
