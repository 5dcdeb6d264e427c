package io.raftlog.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cluster.JvmOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the two launcher scripts, with stubs for java and mvn. */
@Slow("runs the launcher dozens of times")
class LauncherTest {
    /** What Maven leaves in a clone. With the log of the class archives, the launcher starts no background job. */
    private static final String BUILD = "mkdir -p tools/target/dist/bin; cp stub tools/target/dist/bin/raftlog;"
            + " touch tools/target/dist/built tools/target/class-archives.log";

    private static final Path TOOLS = Path.of("..").toAbsolutePath().normalize();
    private static final int DO_NOT_RESTART = ExitCode.DO_NOT_RESTART.number();

    @TempDir
    Path folder;

    private final Map<String, String> variables = new HashMap<>();
    private Path javaHome;
    private Path dist;

    private record Run(int exitCode, String out, String err) {}

    @BeforeEach
    void layOut() throws IOException {
        javaHome = folder.resolve("java home");
        script(javaHome.resolve("bin/java"), "for a in \"$@\"; do echo \"$a\"; done");
        javaVersion("25.0.3");
        dist = folder.resolve("a dist");
        Files.createDirectories(dist.resolve("lib"));
        Files.createFile(dist.resolve("lib/raftlog-cli-0.jar"));
        copy(TOOLS.resolve("src/main/dist/bin/raftlog"), dist.resolve("bin/raftlog"));
        copy(
                TOOLS.resolve("local/src/main/resources/io/raftlog/tools/cluster/jvm.options"),
                dist.resolve("lib/jvm.options"));
    }

    @Test
    void clientCommandsGetFastStartOptionsAndUnsplitArguments() throws Exception {
        Run run = run(dist.resolve("bin/raftlog"), "-b", "server", "produce", "a topic", "-k", "");

        assertThat(run.out().lines())
                .contains("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
                .containsSubsequence("io.raftlog.tools.cli.Main", "-b", "server", "produce", "a topic", "-k", "");
    }

    @Test
    void aNodeGetsTheServerJvmOptions() throws Exception {
        Run node = run(dist.resolve("bin/raftlog"), "server", "start");
        Run bench = run(dist.resolve("bin/raftlog"), "-o", "json", "bench", "produce");

        assertThat(node.out()).contains("@" + dist.toRealPath() + "/conf/server-jvm.options");
        assertThat(node.out()).doesNotContain("TieredStopAtLevel");
        assertThat(bench.out()).doesNotContain("server-jvm.options");
    }

    @Test
    void aNodeDecodesBase64WithoutTheIntrinsicIfItsJvmHasThatOption() throws Exception {
        String option = "-XX:-UseBASE64Intrinsics";
        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").out()).contains(option);

        script(javaHome.resolve("bin/java"), "case $* in *" + option + "*) exit 1 ;; esac; echo \"$@\"");
        Run without = run(dist.resolve("bin/raftlog"), "server", "start");

        assertThat(without.exitCode()).isZero();
        assertThat(without.out()).contains("server start");
    }

    @Test
    void aServerDoesNotGetTheJarsOfVerify() throws Exception {
        Path verify = Files.createFile(
                Files.createDirectory(dist.resolve("lib/verify")).resolve("raftlog-verify-0.jar"));
        String cli = dist.toRealPath().resolve("lib/raftlog-cli-0.jar").toString();

        assertThat(run(dist.resolve("bin/raftlog"), "-v", "server", "start")
                        .out()
                        .lines())
                .containsSequence("-cp", cli);
        assertThat(run(dist.resolve("bin/raftlog"), "verify").out().lines())
                .containsSequence("-cp", cli + ":" + verify.toRealPath());
    }

    @Test
    void pluginsComeLastOnTheClassPathOfCommandsOnly() throws Exception {
        Path plugins = Files.createDirectory(dist.resolve("plugins")).toRealPath();
        Path login = Files.createFile(plugins.resolve("a login.jar"));
        Files.createFile(plugins.resolve("notes.txt"));
        String cli = dist.toRealPath().resolve("lib/raftlog-cli-0.jar").toString();

        assertThat(run(dist.resolve("bin/raftlog"), "mirror").out().lines()).containsSequence("-cp", cli + ":" + login);
        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").out().lines())
                .containsSequence("-cp", cli);

        Path elsewhere = folder.resolve("elsewhere");
        variables.put("RAFTLOG_PLUGINS", elsewhere.toString());
        assertThat(run(dist.resolve("bin/raftlog"), "mirror").err())
                .contains("no directory " + elsewhere, "RAFTLOG_PLUGINS");

        Files.move(plugins, elsewhere);
        assertThat(run(dist.resolve("bin/raftlog"), "mirror").out().lines())
                .containsSequence("-cp", cli + ":" + elsewhere.resolve("a login.jar"));
    }

    @Test
    void userJvmOptionsOverrideTheDefaults() throws Exception {
        variables.put("RAFTLOG_JAVA_OPTS", "-XX:TieredStopAtLevel=4 -Xmx1g");

        assertThat(run(dist.resolve("bin/raftlog"), "bench", "produce").out().lines())
                .containsSubsequence("-XX:TieredStopAtLevel=1", "-XX:TieredStopAtLevel=4", "-Xmx1g", "-cp");
        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").out().lines())
                .containsSubsequence(
                        "@" + dist.toRealPath() + "/conf/server-jvm.options",
                        "-XX:TieredStopAtLevel=4",
                        "-Xmx1g",
                        "-cp");
    }

    @Test
    void jvmWarningsGoToStandardError() throws Exception {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        // The stub runs the real JVM with -cp replaced by -version, so the JVM ignores all later arguments.
        script(
                javaHome.resolve("bin/java"),
                "for each; do shift; [ \"$each\" != -cp ] || each=-version; set -- \"$@\" \"$each\"; done; exec " + java
                        + " \"$@\"");
        // The JVM warns about a young generation larger than the heap, and then starts.
        variables.put("RAFTLOG_JAVA_OPTS", "-Xmx64m -XX:MaxNewSize=128m");

        Run run = run(dist.resolve("bin/raftlog"), "consume", "payments");

        assertThat(run.err()).contains("[warning]");
        assertThat(run.out()).isEmpty();
    }

    @Test
    void theClassArchiveIsUsedIfPresent() throws Exception {
        assertThat(run(dist.resolve("bin/raftlog"), "version").out()).doesNotContain("SharedArchiveFile");

        Files.createFile(dist.resolve("raftlog.jsa"));
        Files.createFile(dist.resolve("server.jsa"));

        assertThat(run(dist.resolve("bin/raftlog"), "version").out())
                .contains("-XX:SharedArchiveFile=" + dist.toRealPath() + "/raftlog.jsa");
        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").out())
                .contains("-XX:SharedArchiveFile=" + dist.toRealPath() + "/server.jsa");
    }

    @Test
    void aMissingLocaleFallsBackToUtf8() throws Exception {
        script(javaHome.resolve("bin/java"), "locale charmap");
        for (String locale : List.of("", "C", "POSIX", "xx_XX.UTF-8")) {
            variables.put("LC_ALL", locale);
            variables.put("LC_CTYPE", "");
            variables.put("LANG", "");

            assertThat(run(dist.resolve("bin/raftlog"), "version").out())
                    .as(locale)
                    .isEqualTo("UTF-8\n");
        }
    }

    @Test
    void nativeAccessIsEnabled() throws Exception {
        String allowed = "--enable-native-access=ALL-UNNAMED";

        assertThat(run(dist.resolve("bin/raftlog"), "version").out()).contains(allowed);
        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").out()).contains(allowed);
    }

    @ParameterizedTest
    @CsvSource({"25", "26"})
    void nodesAndConsolesGetTheSameOptionsAsInALocalCluster(int version) throws Exception {
        javaVersion(version + ".0.1");

        for (String noun : List.of("server", "console")) {
            String options = run(dist.resolve("bin/raftlog"), noun).out();
            assertThat(options.lines()).containsSequence(JvmOptions.ofServer(version));
        }
    }

    @Test
    void anOldJavaIsRefusedByItsVersion() throws Exception {
        javaVersion("24.0.2");

        Run run = run(dist.resolve("bin/raftlog"), "version");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("Java 25 or newer is needed").contains("24.0.2");
        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").exitCode())
                .isEqualTo(DO_NOT_RESTART);
    }

    @ParameterizedTest
    @CsvSource({
        "-XX:+NoSuchOption, NoSuchOption",
        "-XX:+UseSerialGC, Multiple garbage collectors",
        "-Xms128m -Xmx64m, maximum heap size",
        "Xmx1g, Xmx1g"
    })
    void aNodeWhoseJvmRejectsAnOptionIsNotToBeRestarted(String options, String reason) throws Exception {
        copy(TOOLS.resolve("src/main/dist/conf/server-jvm.options"), dist.resolve("conf/server-jvm.options"));
        variables.put("JAVA_HOME", System.getProperty("java.home"));
        variables.put("RAFTLOG_JAVA_OPTS", options);

        Run run = run(dist.resolve("bin/raftlog"), "server", "start");

        assertThat(run.exitCode()).isEqualTo(DO_NOT_RESTART);
        assertThat(run.err()).contains("RAFTLOG_JAVA_OPTS", reason);
    }

    @Test
    void aNodeWhoseJvmLacksMemoryIsToBeRestarted() throws Exception {
        script(javaHome.resolve("bin/java"), "echo '# There is insufficient memory for the Java Runtime'; exit 1");

        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").exitCode())
                .isEqualTo(1);
    }

    @Test
    void aCommandStartsOnlyOneJvm() throws Exception {
        script(javaHome.resolve("bin/java"), "echo started >>'" + folder.resolve("starts") + "'");

        run(dist.resolve("bin/raftlog"), "topic", "list");

        assertThat(folder.resolve("starts")).hasContent("started");
    }

    @Test
    void aVersionUnpackedOverAnotherIsRefusedByItsJars() throws Exception {
        Files.createFile(dist.resolve("lib/raftlog-cli-1.jar"));

        Run command = run(dist.resolve("bin/raftlog"), "version");
        Run node = run(dist.resolve("bin/raftlog"), "server", "start");

        assertThat(command.exitCode()).isEqualTo(1);
        assertThat(command.err()).contains("a dist/lib/raftlog-cli-0.jar\n", "a dist/lib/raftlog-cli-1.jar\n");
        assertThat(node).isEqualTo(new Run(DO_NOT_RESTART, "", command.err()));
    }

    @Test
    void aNodeCreatesFilesForItsOwnerOnly() throws Exception {
        script(javaHome.resolve("bin/java"), "umask");

        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").out()).endsWith("077\n");
    }

    @Test
    void aJavaHomeWithoutJavaIsRefused() throws Exception {
        Files.delete(javaHome.resolve("bin/java"));

        assertThat(run(dist.resolve("bin/raftlog"), "version").err()).contains("JAVA_HOME is " + javaHome);
        assertThat(run(dist.resolve("bin/raftlog"), "server", "start").exitCode())
                .isEqualTo(DO_NOT_RESTART);
    }

    @Test
    void aCloneIsBuiltOnFirstUseAndAgainOnlyWhenASourceIsNewer() throws Exception {
        Path clone = layOutClone(BUILD + "; echo x >>builds");

        Run first = run(clone.resolve("raftlog"), "one");
        Run second = run(clone.resolve("raftlog"), "two");

        assertThat(first.out()).isEqualTo("ran one\n");
        assertThat(first.err()).contains("building");
        assertThat(second).isEqualTo(new Run(0, "ran two\n", ""));
        assertThat(clone.resolve("builds")).hasContent("x");

        touch(clone.resolve("client-sdk/junit/src/main/A.java"));

        assertThat(run(clone.resolve("raftlog"), "no part of it changed")).satisfies(run -> {
            assertThat(run.err()).isEmpty();
            assertThat(clone.resolve("builds")).hasContent("x");
        });

        touch(clone.resolve("raft-log/src/main/A.java"));

        assertThat(run(clone.resolve("raftlog"), "three").out()).isEqualTo("ran three\n");
        assertThat(clone.resolve("builds")).hasContent("x\nx");
    }

    @Test
    void classArchivesAreDumpedAfterTheFirstCommand() throws Exception {
        Path clone = layOutClone(BUILD + "; rm tools/target/class-archives.log");
        // The command records its process id, and the dump reports whether that process still runs.
        script(clone.resolve("stub"), """
                [ "$1" = --dump-class-archives ] || { echo $$ >"$0.pid"; exit; }
                kill -0 "$(cat "$0.pid")" 2>/dev/null || echo "the command has ended"
                """);
        Path log = clone.resolve("tools/target/class-archives.log");

        run(clone.resolve("raftlog"), "one");

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(log).hasContent("the command has ended"));
    }

    @Test
    void aCloneRunsFromAnywhereAndThroughALink() throws Exception {
        layOutClone(BUILD);
        Path link = Files.createSymbolicLink(folder.resolve("rl"), Path.of("a clone/raftlog"));

        assertThat(run(link, "linked").out()).isEqualTo("ran linked\n");
    }

    @Test
    void aFailedBuildShowsItsLogAndRunsNothing() throws Exception {
        Path clone = layOutClone("printf 'error: it is broken\\n\\033[0m'; exit 1");

        Run run = run(clone.resolve("raftlog"), "one");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out()).isEmpty();
        assertThat(run.err()).contains("error: it is broken").contains("the build failed");
        assertThat(clone.resolve("tools/target/raftlog-build.lock")).doesNotExist();
    }

    @Test
    @Timeout(60)
    void aConcurrentBuildIsAwaited() throws Exception {
        Path clone = layOutClone(BUILD);
        Path lock = Files.createDirectories(clone.resolve("tools/target/raftlog-build.lock"));
        Process builder = new ProcessBuilder("sleep", "60").start();
        Files.writeString(lock.resolve("pid"), builder.pid() + "\n");

        CompletableFuture<Run> run = CompletableFuture.supplyAsync(() -> {
            try {
                return run(clone.resolve("raftlog"), "one");
            } catch (IOException | InterruptedException e) {
                throw new CompletionException(e);
            }
        });
        await().atMost(Duration.ofSeconds(50))
                .until(() -> Files.exists(folder.resolve("err"))
                        && Files.readString(folder.resolve("err")).contains("waiting for process " + builder.pid()));
        assertThat(lock).exists();
        builder.destroyForcibly().waitFor();

        assertThat(run.join().out()).isEqualTo("ran one\n");
    }

    @Test
    @Timeout(60)
    void aReadOnlyCloneRunsTheOldBuildWithAWarning() throws Exception {
        Path clone = layOutClone(BUILD);
        run(clone.resolve("raftlog"), "one");
        touch(clone.resolve("tools/src/main/A.java"));
        makeReadOnly();

        Run run = run(clone.resolve("raftlog"), "two");

        assertThat(run.out()).isEqualTo("ran two\n");
        assertThat(run.err())
                .startsWith("raftlog: this build is older than its sources")
                .hasLineCount(1);
    }

    @Test
    @Timeout(60)
    void aReadOnlyCloneWithoutABuildFailsWithAHint() throws Exception {
        Path clone = layOutClone("echo x >>builds");
        makeReadOnly();

        Run run = run(clone.resolve("raftlog"), "one");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("not built yet").contains("clone it to a folder of your own");
        assertThat(clone.resolve("builds")).doesNotExist();
    }

    /** Simulates missing write permission, also when the test runs as root. */
    private void makeReadOnly() throws IOException {
        script(folder.resolve("path/mkdir"), "exit 1");
    }

    private Path layOutClone(String maven) throws IOException {
        Path clone = folder.resolve("a clone");
        copy(TOOLS.resolveSibling("raftlog"), clone.resolve("raftlog"));
        for (String module : List.of(
                "client-sdk/protocol",
                "client-sdk/client",
                "client-sdk/junit",
                "raft-log/ratis",
                "raft-log",
                "partition-manager",
                "chaos-tests/checker",
                "chaos-tests/verify",
                "tools/local",
                "tools/admin",
                "tools/console",
                "tools/cli",
                "tools")) {
            Files.createDirectories(clone.resolve(module).resolve("src/main"));
            Files.writeString(clone.resolve(module).resolve("pom.xml"), "<project/>");
            Files.writeString(clone.resolve(module).resolve("src/main/A.java"), "");
        }
        Files.writeString(clone.resolve("pom.xml"), "<project/>");
        Files.writeString(clone.resolve("client-sdk/pom.xml"), "<project/>");
        Files.writeString(clone.resolve("chaos-tests/pom.xml"), "<project/>");
        script(clone.resolve("stub"), "echo \"ran $1\"");
        script(folder.resolve("path/mvn"), maven);
        return clone;
    }

    private static void touch(Path source) throws IOException {
        Files.setLastModifiedTime(source, FileTime.from(Instant.now().plusSeconds(60)));
    }

    private void javaVersion(String version) throws IOException {
        Files.writeString(javaHome.resolve("release"), "IMPLEMENTOR=\"x\"\nJAVA_VERSION=\"" + version + "\"\n");
    }

    /** Runs the program from an unrelated working directory. */
    private Run run(Path program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(List.of(arguments));
        Path out = folder.resolve("out");
        Path err = folder.resolve("err");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(Path.of("/").toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        Map<String, String> environment = builder.environment();
        environment.put("JAVA_HOME", javaHome.toString());
        environment.remove("RAFTLOG_JAVA_OPTS");
        environment.putAll(variables);
        environment.merge("PATH", folder.resolve("path") + ":", (path, own) -> own + path);
        int exitCode = builder.start().waitFor();
        return new Run(exitCode, Files.readString(out, UTF_8), Files.readString(err, UTF_8));
    }

    private static void script(Path file, String body) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + body + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to.getParent());
        Files.copy(from, to);
        Files.setPosixFilePermissions(to, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
