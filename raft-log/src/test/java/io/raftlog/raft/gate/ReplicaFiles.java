package io.raftlog.raft.gate;

import io.raftlog.common.FileTree;
import io.raftlog.raft.EntryCheck;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.workaround.VoteBackup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** A replica's files, and ways to damage them. */
record ReplicaFiles(Path directory) {
    Path group() {
        return LonePartition.raftLog(directory);
    }

    Path current() {
        return group().resolve("current");
    }

    Path votes() {
        return current().resolve("raft-meta");
    }

    Path members() {
        return current().resolve("raft-meta.conf");
    }

    Path copy() {
        return group().resolve(VoteBackup.FILE);
    }

    Path partition() {
        return LonePartition.files(directory);
    }

    Path closed(int number) throws IOException {
        return segments().get(number);
    }

    Path open() throws IOException {
        List<Path> segments = segments();
        return segments.get(segments.size() - 1);
    }

    private List<Path> segments() throws IOException {
        return RaftLogScanner.scan(group(), EntryPosition.NONE, EntryCheck.NOTHING).segments().stream()
                .map(SegmentScan::file)
                .toList();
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

    /** End position of each entry of a segment. */
    List<Integer> entryEnds(Path segment) throws IOException {
        var bytes = ByteBuffer.wrap(Files.readAllBytes(segment)).position(8);
        var ends = new ArrayList<Integer>();
        while (bytes.hasRemaining() && bytes.get(bytes.position()) != 0) {
            int low = bytes.get();
            int length = low < 0 ? (low & 0x7f) | bytes.get() << 7 : low;
            bytes.position(bytes.position() + length + Integer.BYTES);
            ends.add(bytes.position());
        }
        return ends;
    }

    int end(Path segment) throws IOException {
        List<Integer> ends = entryEnds(segment);
        return ends.get(ends.size() - 1);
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

    /**
     * Corrupts the length field of an entry. The entries in these tests are shorter than 128 bytes, so the field is one
     * byte.
     */
    void addToLength(Path file, int entry, int more) throws IOException {
        int at = entryEnds(file).get(entry - 1);
        byte[] bytes = Files.readAllBytes(file);
        bytes[at] = (byte) Math.min(0x7f, bytes[at] + more);
        Files.write(file, bytes);
    }

    /** Appends a partial entry, as a crash during a write leaves it in preallocated space. */
    void appendTornEntry() throws IOException {
        Path open = open();
        int end = end(open);
        byte[] bytes = Arrays.copyOf(Files.readAllBytes(open), end + 4096);
        System.arraycopy(bytes, 8, bytes, end, 20);
        Files.write(open, bytes);
    }

    /** Creates the next segment without renaming the open one, as a crash while rolling the log does. */
    void beginNextSegment() throws IOException {
        EntryPosition last = RaftLogScanner.lastEntry(group(), Long.MAX_VALUE);
        truncate(open(), end(open()));
        Files.write(current().resolve("log_inprogress_" + (last.index() + 1)), new byte[4096]);
    }

    void voteFor(String member) throws IOException {
        Files.writeString(votes(), Files.readString(votes()).replaceAll("votedFor=.*", "votedFor=" + member));
    }

    void setTerm(int term) throws IOException {
        Files.writeString(votes(), Files.readString(votes()).replaceAll("term=\\d+", "term=" + term));
    }

    void empty(Path file) throws IOException {
        Files.write(file, new byte[0]);
    }

    void clear(Path tree) throws IOException {
        delete(tree);
        Files.createDirectories(tree);
    }

    void delete(Path tree) throws IOException {
        FileTree.delete(tree);
    }
}
