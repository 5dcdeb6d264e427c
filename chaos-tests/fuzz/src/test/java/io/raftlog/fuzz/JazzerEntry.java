package io.raftlog.fuzz;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The methods that Jazzer calls, by their names, in the process that {@link FuzzSearchTest} starts. */
public final class JazzerEntry {
    private static @Nullable Harness harness;

    private JazzerEntry() {}

    /** @param arguments the surface, the directory for the node's files, and the directory of libFuzzer's corpus */
    public static void fuzzerInitialize(String[] arguments) throws Exception {
        harness = new Harness(Surface.valueOf(arguments[0]), Path.of(arguments[1]));
        List<byte[]> inputs = harness.inputs(Integer.MAX_VALUE);
        for (int i = 0; i < inputs.size(); i++) {
            Files.write(Path.of(arguments[2], "seed-" + i), inputs.get(i));
        }
    }

    public static void fuzzerTestOneInput(byte[] input) {
        Objects.requireNonNull(harness).run(input);
    }
}
