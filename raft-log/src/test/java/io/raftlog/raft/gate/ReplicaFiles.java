package io.raftlog.raft.gate;

import io.raftlog.common.FileTree;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.journal.JournalFiles;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** A replica's files, and ways to damage them. */
record ReplicaFiles(Path directory) {
    Path group() {
        return LonePartition.raftLog(directory);
    }

    Path current() {
        return group().resolve("current");
    }

    Path votes() {
        return group().resolve(VoteFile.FILE);
    }

    Path saved() {
        return group().resolve(SavedLog.FILE);
    }

    /** The journal of a killed process. A clean stop leaves none, so the file is created if necessary. */
    Path journal() throws IOException {
        Path file = StartGate.journalsIn(directory.resolve("raft")).resolve("partitions.0");
        return Files.exists(file) ? file : Files.write(file, new byte[4096]);
    }

    /** Appends a valid record after a missing one, as a torn write of the journal can leave it. */
    void appendTornBatch() throws IOException {
        SavedLog log = SavedLog.read(new LocalDisk(), group()).orElseThrow();
        JournalFiles.append(journal(), log.id(), log.sequence() + 1_000, LogEntryProto.getDefaultInstance());
    }

    Path partition() {
        return LonePartition.files(directory);
    }

    /** The file with the newest records. */
    Path records() throws IOException {
        try (Stream<Path> files = Files.list(partition())) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .reduce((first, second) -> second)
                    .orElseThrow();
        }
    }

    /** Where the batch with this base offset begins in {@link #records}. */
    int positionOf(long baseOffset) throws IOException {
        int position = 0;
        for (RecordBatch batch : RecordBatches.in(ByteBuffer.wrap(Files.readAllBytes(records())))) {
            position += batch.baseOffset() < baseOffset ? batch.sizeInBytes() : 0;
        }
        return position;
    }

    void flip(Path file, int position) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[position] ^= 4;
        Files.write(file, bytes);
    }

    void zero(Path file, int from, int length) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, from, Math.min(bytes.length, from + length), (byte) 0);
        Files.write(file, bytes);
    }

    void truncate(Path file, int size) throws IOException {
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), size));
    }

    void setTerm(int term) throws IOException {
        Files.delete(votes());
        VoteFile.open(new LocalDisk(), group()).save(new Vote(term, ""));
    }

    void empty(Path file) throws IOException {
        Files.write(file, new byte[0]);
    }

    void delete(Path tree) throws IOException {
        FileTree.delete(tree);
    }
}
