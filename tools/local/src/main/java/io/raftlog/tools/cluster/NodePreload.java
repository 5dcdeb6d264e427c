package io.raftlog.tools.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * An optional {@code LD_PRELOAD} library in a node's directory. Tests use it to change the node's clock.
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

    /** The compiled library, which the node preloads if the file exists. */
    public Path library() {
        return folder.resolve("clock.so");
    }

    /** The file from which the library reads the clock offset: nanoseconds, as eight bytes in native byte order. */
    public Path clock() {
        return folder.resolve("clock.offset");
    }

    /** The environment variables for the process; empty if there is no library. */
    public Map<String, String> environment() {
        return Files.exists(library())
                ? Map.of("LD_PRELOAD", library().toString(), "NODE_CLOCK", clock().toString())
                : Map.of();
    }

    /** Deletes the library and its files. A running process that has already loaded the library is not affected. */
    public void delete() throws IOException {
        Files.deleteIfExists(source());
        Files.deleteIfExists(library());
        Files.deleteIfExists(clock());
    }
}
