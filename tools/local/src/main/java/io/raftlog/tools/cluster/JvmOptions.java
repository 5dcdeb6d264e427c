package io.raftlog.tools.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/** Reads {@code jvm.options}, which the launcher script reads too. */
public final class JvmOptions {

    /** The options of a node or a console on this JVM. */
    static final List<String> SERVER = ofServer(Runtime.version().feature());

    private JvmOptions() {}

    /** The options of a node or a console on a feature release of Java, such as 25. */
    public static List<String> ofServer(int javaVersion) {
        return resource("jvm.options")
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> List.of(line.split(" +")))
                .filter(row -> javaVersion >= Integer.parseInt(row.get(1)))
                .filter(row -> !row.contains("optional") || isSupported(row.get(2)))
                .map(row -> row.get(2))
                .toList();
    }

    private static boolean isSupported(String option) {
        try {
            return new ProcessBuilder(NodeProcess.JAVA, "-Xmx16m", option, "-version")
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .onExit()
                            .join()
                            .exitValue()
                    == 0;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + NodeProcess.JAVA, e);
        }
    }

    static String resource(String name) {
        try (InputStream in = Objects.requireNonNull(JvmOptions.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + name, e);
        }
    }
}
