package io.raftlog.fuzz;

import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The methods that Jazzer calls, by their names, in the process that {@link FuzzSearchTest} starts. */
public final class JazzerEntry {
    private static @Nullable Search search;

    private JazzerEntry() {}

    /** @param arguments the surface, the directory for the node's files, and the directory for the results */
    public static void fuzzerInitialize(String[] arguments) throws Exception {
        search = new Search(Surface.valueOf(arguments[0]), Path.of(arguments[1]), Path.of(arguments[2]));
    }

    public static void fuzzerTestOneInput(byte[] bytes) throws Exception {
        Objects.requireNonNull(search).run(bytes);
    }
}
