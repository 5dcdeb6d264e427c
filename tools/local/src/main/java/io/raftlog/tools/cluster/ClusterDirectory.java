package io.raftlog.tools.cluster;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import io.raftlog.common.FileTree;
import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/**
 * The directory of a local cluster. Its state file, {@code cluster.json}, marks the directory as belonging to raftlog:
 * files are deleted only from a directory that has this file.
 *
 * <p>Thread-safe.
 */
final class ClusterDirectory {
    private static final String STATE_FILE = "cluster.json";
    /** The maximum size of the state file. The entry of a node takes only a few hundred bytes. */
    private static final int MAX_STATE_BYTES = 1 << 20;

    private static final String LOCK_FILE = "cluster.lock";
    private static final ObjectMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            // The files of older versions lack some fields.
            .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .changeDefaultVisibility(visibility -> visibility.withIsGetterVisibility(JsonAutoDetect.Visibility.NONE))
            .build();

    private final Path root;

    ClusterDirectory(Path root) {
        this.root = root.toAbsolutePath().normalize();
    }

    Path root() {
        return root;
    }

    Path node(int id) {
        return root.resolve("node-" + id);
    }

    Path hostsFile() {
        return root.resolve("hosts");
    }

    Path data(int id) {
        return node(id).resolve("data");
    }

    /** The bucket of tiered topics. */
    Path bucket() {
        return root.resolve("bucket");
    }

    Path logs(int id) {
        return node(id).resolve("logs");
    }

    /** Reads the state file; empty if there is no cluster in this directory. */
    Optional<ClusterState> read() {
        Path file = root.resolve(STATE_FILE);
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_STATE_BYTES + 1);
            if (bytes.length > MAX_STATE_BYTES) {
                throw invalidState(file, "it is longer than " + MAX_STATE_BYTES + " bytes");
            }
            ClusterState state = JSON.readValue(bytes, ClusterState.class);
            if (state == null) {
                throw invalidState(file, "it contains null");
            }
            if (state.format() != ClusterState.FORMAT) {
                throw new LocalClusterException(
                        ErrorCode.WRONG_DATA_DIRECTORY,
                        file + " has format " + state.format() + "; this version reads format " + ClusterState.FORMAT,
                        "use the version of raftlog that created it, or another directory: --data DIR");
            }
            return Optional.of(state);
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (JacksonException e) {
            TokenStreamLocation at = e.getLocation();
            throw invalidState(
                    file,
                    (at == null || at.getLineNr() < 0 ? "" : "line " + at.getLineNr() + ": ") + e.getOriginalMessage());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }

    /** Reads the state file. Throws if there is no cluster in this directory. */
    ClusterState state() {
        return read().orElseThrow(() -> new LocalClusterException(
                ErrorCode.NOT_FOUND, "there is no local cluster in " + root, "create one:  raftlog local start"));
    }

    /** Reads the state of one node. Throws if the cluster has no such node. */
    ClusterState.Member member(int id) {
        ClusterState state = state();
        return state.node(id)
                .orElseThrow(() -> new LocalClusterException(
                        ErrorCode.NOT_FOUND,
                        "there is no node " + id + "; the cluster has nodes 1 to "
                                + state.nodes().size()));
    }

    private static LocalClusterException invalidState(Path file, String reason) {
        return new LocalClusterException(
                ErrorCode.WRONG_DATA_DIRECTORY,
                file + " is not a state file of a local cluster: " + reason,
                "use another directory: --data DIR");
    }

    /** Replaces the state file atomically. */
    void write(ClusterState state) {
        Path file = root.resolve(STATE_FILE);
        Path next = root.resolve(STATE_FILE + ".next");
        try {
            OwnerOnly.createDirectory(root);
            OwnerOnly.write(next, JSON.writerWithDefaultPrettyPrinter().writeValueAsString(state) + "\n");
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    /** Creates the directory if it does not exist. */
    void create() {
        try {
            OwnerOnly.createDirectory(root);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + root, e);
        }
    }

    /**
     * Locks the cluster while a command changes it. Throws if another command holds the lock, or the directory does not
     * exist.
     */
    Lock lock() {
        return tryLock()
                .orElseThrow(() -> new LocalClusterException(
                        ErrorCode.DATA_DIRECTORY_IN_USE,
                        "another command is changing the local cluster in " + root,
                        "wait for it, then try again"));
    }

    /** Tries to lock the cluster. Returns empty if another command holds the lock. */
    Optional<Lock> tryLock() {
        try {
            FileChannel channel = OwnerOnly.open(root.resolve(LOCK_FILE), StandardOpenOption.CREATE);
            FileLock lock = tryLock(channel);
            if (lock == null) {
                channel.close();
                return Optional.empty();
            }
            return Optional.of(new Lock(channel));
        } catch (NoSuchFileException e) {
            // Another process has deleted the cluster's directory. Do not recreate it.
            throw new LocalClusterException(ErrorCode.NOT_FOUND, "there is no local cluster in " + root);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot lock " + root, e);
        }
    }

    private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock();
        } catch (OverlappingFileLockException e) {
            return null;
        }
    }

    /** Deletes the cluster's files, then the directory if it is empty. */
    void delete(ClusterState state) {
        try {
            for (ClusterState.Member node : state.nodes()) {
                FileTree.delete(node(node.id()));
            }
            FileTree.delete(bucket());
            for (Path file : new LocalKeys(root).files()) {
                Files.deleteIfExists(file);
            }
            for (Path file : new LocalConsole(root).files()) {
                Files.deleteIfExists(file);
            }
            Files.deleteIfExists(hostsFile());
            Files.deleteIfExists(root.resolve(LOCK_FILE));
            // The state file is deleted last, so that an interrupted deletion can be repeated.
            Files.deleteIfExists(root.resolve(STATE_FILE));
            if (foreignEntries().isEmpty()) {
                Files.deleteIfExists(root);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete the local cluster in " + root, e);
        }
    }

    /** Returns the entries of the directory, except for the lock file. */
    List<Path> foreignEntries() {
        if (!Files.isDirectory(root)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(root)) {
            return entries.filter(entry -> !entry.getFileName().toString().equals(LOCK_FILE))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + root, e);
        }
    }

    /** The cluster's file lock. The operating system releases it if the process exits. */
    record Lock(FileChannel channel) implements AutoCloseable {
        @Override
        public void close() {
            try {
                channel.close();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot release the lock of the local cluster", e);
            }
        }
    }
}
