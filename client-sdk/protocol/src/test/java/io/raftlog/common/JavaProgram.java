package io.raftlog.common;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Programs that tests run in processes of their own, to kill them. */
public final class JavaProgram {
    private JavaProgram() {}

    /** Runs the main method of a class of this process's class path. */
    public static ProcessBuilder of(Class<?> main, String... arguments) {
        return withHeap("256m", main, arguments);
    }

    /** @param maxHeap as for {@code -Xmx} */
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
