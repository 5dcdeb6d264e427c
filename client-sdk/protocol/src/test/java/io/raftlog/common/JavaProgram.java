package io.raftlog.common;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Launches a Java program in a separate process, so that a test can kill it. */
public final class JavaProgram {
    private JavaProgram() {}

    /** Prepares a process that runs the given main class with this process's class path. */
    public static ProcessBuilder of(Class<?> main, String... arguments) {
        return withHeap("256m", main, arguments);
    }

    /** Like {@link #of}, with a maximum heap size in the syntax of {@code -Xmx}. */
    public static ProcessBuilder withHeap(String maxHeap, Class<?> main, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + maxHeap,
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).redirectErrorStream(true);
    }
}
