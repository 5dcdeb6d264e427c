package io.raftlog.tools.mirror;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.Names;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.format.LineFormat;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.admin.records.RecordLine;
import io.raftlog.tools.admin.records.RecordPrinter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Saves the records that a cut removes from a partition, as lines that {@code produce --input-format jsonl} replays. A file gets its name only
 * after it was forced and read back, and the name depends on its content. So a repeated run finds the same file, and replaces no other.
 *
 * <p>Confined to one thread.
 */
public final class TailFile implements AutoCloseable {
    /**
     * The records that are cut from a partition.
     *
     * @param offset the first offset at which the partition changes
     * @param transactional whether any of them was written in a transaction
     * @param file empty in a plan, or if there are no records
     */
    public record Cut(
            String topic, int partition, long offset, long records, boolean transactional, Optional<String> file) {}

    private final TopicPartition name;
    private final Optional<Path> directory;
    private final Hasher written = Hashing.sha256().newHasher();
    private @Nullable Path partial;
    private @Nullable Writer out;
    private long records;
    private boolean transactional;

    /** @param directory empty to only count the records */
    TailFile(TopicPartition name, Optional<Path> directory) {
        this.name = name;
        this.directory = directory;
    }

    void add(RecordBatch batch, Record record) throws IOException {
        records++;
        transactional |= batch.isTransactional() || batch.transactionTag() >= 0;
        if (directory.isEmpty()) {
            return;
        }
        if (out == null) {
            partial = createIn(directory.get(), name);
            out = Files.newBufferedWriter(partial);
        }
        var view = new RecordView(
                name.topic(),
                name.partition(),
                record.offset(),
                batch.leaderEpoch(),
                record.timestamp(),
                CopiedLog.bytesOf(record.key()),
                CopiedLog.bytesOf(record.value()),
                record.headers().stream()
                        .map(header -> new RecordView.HeaderView(header.key(), CopiedLog.bytesOf(header.value())))
                        .toList());
        hash(written, view.timestamp(), view.key(), view.value(), view.headers());
        Json.writeLine(RecordPrinter.Envelope.of(view), out);
    }

    /** Creates an empty file that only its owner may read, in place of one that an interrupted run has left. */
    static Path createIn(Path directory, TopicPartition name) throws IOException {
        Path file = Files.createDirectories(directory).resolve(stemOf(name) + ".partial");
        Files.deleteIfExists(file);
        return Files.createFile(
                file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    private static String stemOf(TopicPartition name) {
        return Names.fileName(name.topic()) + "-" + name.partition();
    }

    /** Forces a file, and its name in its directory, which may be new too. */
    static void force(Path file) throws IOException {
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        for (Path each : List.of(file, directory, Objects.requireNonNullElse(directory.getParent(), directory))) {
            try (FileChannel channel = FileChannel.open(each)) {
                channel.force(true);
            }
        }
    }

    /** Durably renames a forced file after its content, so that it replaces only an equal one. */
    static Path name(Path partial, TopicPartition name, long offset, String sha256, String suffix) throws IOException {
        Path file = partial.resolveSibling(stemOf(name) + "-" + offset + "-" + sha256.substring(0, 8) + suffix);
        force(Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE));
        return file;
    }

    /** Returns when the records are durable, and were read back as {@code produce} reads them. */
    Cut finish(long offset) throws IOException {
        if (out == null || partial == null) {
            return new Cut(name.topic(), name.partition(), offset, records, transactional, Optional.empty());
        }
        out.close();
        force(partial);
        Hasher read = Hashing.sha256().newHasher();
        try (BufferedReader lines = Files.newBufferedReader(partial)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                LineFormat.Parts parts =
                        RecordLine.read(line.getBytes(StandardCharsets.UTF_8), /* keepPartition= */ true);
                hash(read, Objects.requireNonNull(parts.timestamp()), parts.key(), parts.value(), parts.headers());
            }
        }
        HashCode content = written.hash();
        if (!content.equals(read.hash())) {
            throw CommandFailure.failed(
                    partial + " does not have the records that were written to it, so " + name + " is not cut",
                    "choose another disk with --save-to");
        }
        Path file = name(partial, name, offset, content.toString(), ".jsonl");
        return new Cut(name.topic(), name.partition(), offset, records, transactional, Optional.of(file.toString()));
    }

    private static void hash(
            Hasher hasher,
            long timestamp,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<RecordView.HeaderView> headers) {
        // A replay turns a timestamp before 1970 into none.
        hasher.putLong(Math.max(RecordBatch.NO_TIMESTAMP, timestamp)).putInt(headers.size());
        hash(hasher, key);
        hash(hasher, value);
        for (RecordView.HeaderView header : headers) {
            hash(hasher, header.key().getBytes(StandardCharsets.UTF_8));
            hash(hasher, header.value());
        }
    }

    private static void hash(Hasher hasher, byte @Nullable [] bytes) {
        hasher.putInt(bytes == null ? -1 : bytes.length).putBytes(bytes == null ? new byte[0] : bytes);
    }

    @Override
    public void close() throws IOException {
        if (out != null) {
            out.close();
        }
    }
}
