package io.raftlog.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts the programs in {@code chaos-tests/programs}. A program that is not built or installed fails the test. */
final class Programs {
    static final String INSTALL_ADVICE = ".ci/install programs installs PostgreSQL, Go and Sarama";

    private static final Path FOLDER =
            Path.of("..", "programs").toAbsolutePath().normalize();

    private Programs() {}

    /** Starts a main class with the class path of the given program module, which contains no raftlog classes. */
    static Application java(String module, String mainClass, String... arguments) throws IOException {
        Path target = FOLDER.resolve(module).resolve("target");
        Path libraries = target.resolve("class-path");
        assertThat(libraries).as("built only by mvn -P long").exists();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-XX:TieredStopAtLevel=1",
                // The start scripts of Flink and Spark open these packages.
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
                "-Dlogback.configurationFile=" + FOLDER.resolve("logback.xml"),
                "-cp",
                target.resolve("classes") + File.pathSeparator + Files.readString(libraries),
                mainClass));
        command.addAll(List.of(arguments));
        return new Application(module, new ProcessBuilder(command));
    }

    /** Compiles the Go program into the folder, against the libraries of Debian's packages, and starts it. */
    static Application sarama(Path folder, String servers) throws IOException, InterruptedException {
        String binary = folder.resolve("copy").toString();
        ProcessBuilder build = new ProcessBuilder(
                        "env", "GO111MODULE=off", "GOPATH=/usr/share/gocode", "go", "build", "-o", binary, "copy.go")
                .directory(FOLDER.resolve("sarama").toFile())
                .redirectErrorStream(true);
        Process compiler = build.start();
        String printed = new String(compiler.getInputStream().readAllBytes(), UTF_8);
        assertThat(compiler.waitFor()).as("%s%s", printed, INSTALL_ADVICE).isZero();
        return new Application("sarama", new ProcessBuilder(binary, servers));
    }
}
