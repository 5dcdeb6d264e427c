package io.raftlog.tools.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * A library that a node's process loads before the C library, if it exists beside the node's configuration. Tests use
 * it to change the node's clock.
 *
 * <p>Immutable.
 *
 * @param folder the node's directory
 */
public record NodePreload(Path folder) {
    /** The library's source code. */
    public Path source() {
        return folder.resolve("clock.c");
    }

    /** The library; loaded if it exists. */
    public Path library() {
        return folder.resolve("clock.so");
    }

    /** The file that the library reads: nanoseconds to add, as eight bytes in native order. */
    public Path clock() {
        return folder.resolve("clock.offset");
    }

    /** The environment variables for the process; empty if there is no library. */
    public Map<String, String> environment() {
        return Files.exists(library())
                ? Map.of("LD_PRELOAD", library().toString(), "NODE_CLOCK", clock().toString())
                : Map.of();
    }

    /** Deletes these files. A process that has loaded the library keeps it. */
    public void delete() throws IOException {
        Files.deleteIfExists(source());
        Files.deleteIfExists(library());
        Files.deleteIfExists(clock());
    }
}
