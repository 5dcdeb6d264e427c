package io.raftlog.fault;

import io.raftlog.fault.system.SystemTool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * A file that the nodes' JVMs read for each name lookup, in place of a DNS server. While a FIFO replaces it, lookups hang.
 *
 * <p>Confined to one thread at a time.
 *
 * @param address the IP address of {@link #NAME}
 */
record HostsFile(Path path, String address) {

    static final String NAME = "peers.raftlog.test";

    void create() {
        try {
            Files.writeString(next(), address + " " + NAME + "\n127.0.0.1 localhost\n");
            Files.move(next(), path, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + path, e);
        }
    }

    void block() {
        if (!Files.exists(path)) {
            throw new IllegalStateException("the nodes use no host names");
        }
        SystemTool.run("mkfifo", next().toString());
        SystemTool.run("mv", next().toString(), path.toString());
    }

    /** Lets the lookups that hang fail, and later ones succeed. Does nothing unless they are blocked. */
    @SuppressWarnings("try") // The readers of a FIFO see its end when a writer closes it.
    void unblock() {
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            try (FileChannel fifo = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                create();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot open " + path, e);
            }
        }
    }

    private Path next() {
        return path.resolveSibling(path.getFileName() + ".next");
    }
}
