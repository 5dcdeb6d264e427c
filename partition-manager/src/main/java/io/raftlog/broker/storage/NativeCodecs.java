package io.raftlog.broker.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.common.FileTree;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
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
 * Loads the native libraries of the compression codecs. The codecs unpack them into {@code java.io.tmpdir}, which
 * hardened containers often mount noexec; in that case a directory of the node is used. The files are deleted right
 * after loading, because Snappy and LZ4 clean up only on a normal JVM exit.
 */
public final class NativeCodecs {
    private static final Logger LOG = LoggerFactory.getLogger(NativeCodecs.class);
    /** The system properties that tell zstd-jni and snappy-java where to unpack their libraries. */
    private static final List<String> SETTINGS = List.of("ZstdTempFolder", "org.xerial.snappy.tempdir");

    /** Matches the path of an unpacked codec library at the end of a line of {@code /proc/self/maps}. */
    private static final Pattern UNPACKED = Pattern.compile("/.*/(snappy-[^/]*-libsnappyjava|liblz4-java-\\d+)\\.so$");

    private NativeCodecs() {}

    /**
     * Loads all codecs. Must be called before any codec is used in this process.
     *
     * @param own the fallback directory for the libraries, which is emptied if it is used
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
                        Severity.PROBLEM));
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
            LOG.warn("cannot create {} for the codecs' libraries", own, e);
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
