package io.raftlog.mutants;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** Runs a test in a new JVM, with or without a mutant. Confined to one thread. */
final class Fork {
    private static final int MAX_OUTPUT_CHARS = 4_000;

    private final Path folder;
    private final Path agent;

    /** @param folder the directory for the results and the output of the forked JVMs */
    Fork(Path folder) throws IOException {
        this.folder = folder.toAbsolutePath();
        Files.createDirectories(this.folder);
        this.agent = agent();
    }

    /** Writes the agent jar. It contains only a manifest, because the agent class is already on the class path. */
    private Path agent() throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", MutationAgent.class.getName());
        Path jar = folder.resolve("agent.jar");
        try (OutputStream file = Files.newOutputStream(jar)) {
            new JarOutputStream(file, manifest).close();
        }
        return jar;
    }

    /** @param mutantId the mutant to apply, or empty to run the unchanged code */
    Outcome run(Detector detector, Optional<String> mutantId) throws IOException, InterruptedException {
        Path directory = Files.createDirectories(folder.resolve(mutantId.orElse("none") + "-" + detector.method()));
        Path result = directory.resolve("result.properties");
        Files.deleteIfExists(result);
        long begun = System.nanoTime();
        Process process = new ProcessBuilder(command(detector, mutantId, result))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output.txt").toFile())
                .start();
        boolean ended;
        try {
            ended = process.waitFor(detector.timeout().toMillis(), TimeUnit.MILLISECONDS);
        } finally {
            process.destroyForcibly().waitFor();
        }
        Duration took = Duration.ofNanos(System.nanoTime() - begun);
        if (!Files.exists(result)) {
            String why = ended ? "ended with status " + process.exitValue() : "timed out";
            return new Outcome(false, 0, why + "\n" + outputIn(directory), "", took);
        }
        Properties properties = new Properties();
        try (Reader file = Files.newBufferedReader(result)) {
            properties.load(file);
        }
        return new Outcome(
                true,
                Integer.parseInt(properties.getProperty(SingleTestRunner.TESTS)),
                properties.getProperty(SingleTestRunner.FAILURE),
                properties.getProperty(SingleTestRunner.UNAPPLIED),
                took);
    }

    private List<String> command(Detector detector, Optional<String> mutantId, Path result) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-Xmx1g");
        mutantId.ifPresent(id -> command.add("-javaagent:" + agent + "=" + id));
        command.add("-cp");
        // The test's own module comes first, because other modules have test classes and resources with the same names.
        command.add(detector.module().testClasses() + File.pathSeparator + System.getProperty("java.class.path"));
        command.add(SingleTestRunner.class.getName());
        command.addAll(List.of(result.toString(), detector.testClass(), detector.method()));
        return command;
    }

    private static String outputIn(Path directory) throws IOException {
        String output = new String(Files.readAllBytes(directory.resolve("output.txt")), StandardCharsets.UTF_8);
        return output.substring(Math.max(0, output.length() - MAX_OUTPUT_CHARS));
    }
}
