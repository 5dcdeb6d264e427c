package io.raftlog.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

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

    static Application sarama(Path folder, String servers) throws IOException, InterruptedException {
        return new Application("sarama", new ProcessBuilder(compileGo("sarama/copy.go", folder), servers));
    }

    /**
     * Starts a reader of the topic with each client that is not Java's. Each prints {@code record OFFSET VALUE} for each record, until it is closed.
     */
    static List<Application> readers(Path folder, String servers, String topic)
            throws IOException, InterruptedException {
        Map<String, List<String>> commands = Map.of(
                "kcat", List.of("kcat", "-C", "-u", "-f", "record %o %s\\n", "-b", servers, "-t", topic),
                "kafka-python", List.of("/usr/bin/python3", FOLDER + "/readers/read.py", servers, topic),
                "kafkajs",
                        List.of(
                                "env",
                                "NODE_PATH=" + OtherLanguagesTest.MODULES,
                                "node",
                                FOLDER + "/readers/read.js",
                                servers,
                                topic),
                "sarama", List.of(compileGo("readers/read.go", folder), servers, topic));
        List<Application> readers = new ArrayList<>();
        for (Map.Entry<String, List<String>> command : commands.entrySet()) {
            readers.add(new Application(command.getKey() + "-" + topic, new ProcessBuilder(command.getValue())));
        }
        return readers;
    }

    /** Compiles a Go program into the folder, against the libraries of Debian's packages, and returns the binary's path. */
    private static String compileGo(String source, Path folder) throws IOException, InterruptedException {
        String binary =
                Files.createTempDirectory(folder, "go").resolve("program").toString();
        ProcessBuilder build = new ProcessBuilder(
                        "env", "GO111MODULE=off", "GOPATH=/usr/share/gocode", "go", "build", "-o", binary, source)
                .directory(FOLDER.toFile())
                .redirectErrorStream(true);
        Process compiler = build.start();
        String printed = new String(compiler.getInputStream().readAllBytes(), UTF_8);
        assertThat(compiler.waitFor()).as("%s%s", printed, INSTALL_ADVICE).isZero();
        return binary;
    }
}
