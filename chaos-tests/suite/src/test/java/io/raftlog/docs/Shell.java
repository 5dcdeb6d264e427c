package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Runs shell commands in a folder in which {@code ./raftlog} starts the current build. */
public final class Shell {
    /** A command hangs if it prints nothing for this long. Its total duration depends on the machine's load. */
    private static final long IDLE_TIMEOUT_SECONDS = 120;

    private final Path folder;

    Shell(Path folder) throws IOException {
        this.folder = folder;
        Path script = folder.resolve("raftlog");
        Files.writeString(script, "#!/bin/sh\nexec " + built() + " \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /** Returns the standard output and error of the command line, interleaved. */
    String run(String line) throws IOException, InterruptedException {
        Path printed = Files.createTempFile(folder, "printed", ".txt");
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", line)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(printed.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("RAFTLOG_"));
        Process process = builder.start();
        long printedBytes = 0;
        while (!process.waitFor(IDLE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            if (Files.size(printed) == printedBytes) {
                process.descendants().forEach(ProcessHandle::destroy);
                process.destroy();
                throw new AssertionError(line + " timed out; its output so far:\n" + Files.readString(printed));
            }
            printedBytes = Files.size(printed);
        }
        return Files.readString(printed);
    }

    /** Runs a script in a folder that is also its home, with {@code raftlog} on the path. Returns all that it has printed. */
    static String runInstalled(Path folder, Map<String, String> variables, String script, boolean succeeds)
            throws IOException, InterruptedException {
        Path printed = Files.createTempFile(folder, "printed", ".txt");
        Path raftlog = Files.writeString(folder.resolve("raftlog"), "#!/bin/sh\nexec " + built() + " \"$@\"\n");
        assertThat(raftlog.toFile().setExecutable(true)).isTrue();
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", "PATH=$PWD:$PATH\n" + script)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(printed.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("RAFTLOG_") || name.startsWith("AWS_"));
        builder.environment().put("HOME", folder.toString());
        builder.environment().putAll(variables);
        Process process = builder.start();
        try {
            assertThat(process.waitFor(3, TimeUnit.MINUTES)).as(script).isTrue();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
        }
        String output = Files.readString(printed);
        assertThat(process.exitValue() == 0).as("%s%n%s", script, output).isEqualTo(succeeds);
        return output;
    }

    /** The command that starts the packaged distribution if there is one, else the compiled classes. */
    public static String built() {
        Optional<Path> distribution = Repository.distribution();
        if (distribution.isPresent()) {
            return "'" + distribution.get().resolve("bin/raftlog") + "'";
        }
        return "'" + Path.of(System.getProperty("java.home"), "bin", "java")
                + "' -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '"
                + System.getProperty("java.class.path") + "' io.raftlog.tools.cli.Main";
    }
}
