package io.raftlog.broker.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.common.FileTree;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.CodecUnavailableException;
import io.raftlog.record.CompressionCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compression codecs unpack their native libraries into {@code java.io.tmpdir}. Hardened containers often allow no
 * execution from there; then a directory of the node is used. Snappy and LZ4 delete their files only when the JVM
 * exits normally, so they are deleted here as soon as they are loaded.
 */
public final class NativeCodecs {
    private static final Logger LOG = LoggerFactory.getLogger(NativeCodecs.class);
    /** The system properties that tell zstd-jni and snappy-java where to unpack their libraries. */
    private static final List<String> SETTINGS = List.of("ZstdTempFolder", "org.xerial.snappy.tempdir");

    /** A library that a codec has unpacked, at the end of a line of {@code /proc/self/maps}. */
    private static final Pattern UNPACKED = Pattern.compile("/.*/(snappy-[^/]*-libsnappyjava|liblz4-java-\\d+)\\.so$");

    private NativeCodecs() {}

    /**
     * To be called before any codec is used in this process.
     *
     * @param own the node's directory; it is emptied
     * @return a notice for each codec that does not work
     */
    public static List<StatusNotice> prepare(int nodeId, Path own) {
        if (!mayExecuteIn(Path.of(System.getProperty("java.io.tmpdir", "/tmp")))) {
            unpackInto(own);
        }
        List<StatusNotice> unusable = new ArrayList<>();
        for (CompressionCodec codec : CompressionCodec.values()) {
            try {
                codec.requireUsable();
            } catch (CodecUnavailableException e) {
                LOG.warn("{} ({})", e.getMessage(), CodecUnavailableException.HINT, e);
                unusable.add(new StatusNotice(
                        ErrorCode.UNSUPPORTED_BATCH,
                        "node " + nodeId + ": " + e.getMessage() + "; it refuses such batches",
                        CodecUnavailableException.HINT,
                        false));
            }
        }
        deleteLoadedLibraries();
        return unusable;
    }

    private static void unpackInto(Path own) {
        try {
            // Delete the libraries that a killed process has left behind.
            FileTree.delete(own);
            Files.createDirectories(own);
            SETTINGS.stream()
                    .filter(setting -> System.getProperty(setting) == null)
                    .forEach(setting -> System.setProperty(setting, own.toString()));
        } catch (IOException e) {
            LOG.warn("cannot make {} for the codecs' libraries", own, e);
        }
    }

    /**
     * Deletes the files of the loaded libraries, which stay usable because they are mapped. This works only on Linux,
     * which lists the mapped files.
     */
    private static void deleteLoadedLibraries() {
        Path maps = Path.of("/proc/self/maps");
        try {
            for (String line : Files.exists(maps) ? Files.readAllLines(maps, ISO_8859_1) : List.<String>of()) {
                Matcher library = UNPACKED.matcher(line);
                if (library.find()) {
                    Files.deleteIfExists(Path.of(library.group()));
                }
            }
        } catch (IOException | InvalidPathException e) {
            LOG.warn("cannot delete the codecs' libraries; they stay behind if this process is killed", e);
        }
    }

    /** Detects a file system that is mounted noexec, without loading a library. */
    private static boolean mayExecuteIn(Path directory) {
        try {
            Path probe = Files.createTempFile(directory, "raftlog", ".probe");
            try {
                return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
            } finally {
                Files.delete(probe);
            }
        } catch (IOException e) {
            return false;
        }
    }
}
