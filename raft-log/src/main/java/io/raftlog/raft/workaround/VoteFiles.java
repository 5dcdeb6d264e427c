package io.raftlog.raft.workaround;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.SmallFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * The two small files in which Ratis keeps its term, its vote and the group's members. Neither has a checksum.
 *
 * <p>Part of {@link VoteBackup}. Immutable.
 *
 * @param absent whether both files are missing
 * @param vote the term and the vote; undefined if there is a {@code voteProblem}
 * @param members the last configuration entry, serialized; empty if there was none yet, or if it cannot be relied on
 * @param crc the CRC of both files, to detect changes
 * @param voteProblem why term and vote cannot be relied on
 * @param membersProblem why the members cannot be relied on
 */
public record VoteFiles(
        boolean absent,
        Vote vote,
        Optional<ByteString> members,
        int crc,
        Optional<String> voteProblem,
        Optional<String> membersProblem) {
    private static final String VOTE = "raft-meta";
    private static final String MEMBERS = "raft-meta.conf";
    /** The maximum size of either file. Normally each has only a few lines. */
    private static final int MAX_BYTES = 64 << 10;

    private static final VoteFiles ABSENT =
            new VoteFiles(true, Vote.NONE, Optional.empty(), 0, Optional.empty(), Optional.empty());

    /** The directory in which Ratis keeps these files, next to the segments of the Raft log. */
    public static Path current(Path groupDirectory) {
        return groupDirectory.resolve("current");
    }

    public static Path vote(Path directory) {
        return directory.resolve(VOTE);
    }

    public static Path members(Path directory) {
        return directory.resolve(MEMBERS);
    }

    public static VoteFiles read(Path directory) throws IOException {
        if (!Files.exists(vote(directory)) && !Files.exists(members(directory))) {
            return ABSENT;
        }
        var crc = new CRC32C();
        Part<Vote> vote = readVote(vote(directory), crc);
        Part<Optional<ByteString>> members = readMembers(members(directory), crc);
        return new VoteFiles(
                false, vote.content(), members.content(), (int) crc.getValue(), vote.problem(), members.problem());
    }

    /** The content of one file, or why it is unknown. */
    private record Part<T>(T content, Optional<String> problem) {
        static <T> Part<T> of(T content) {
            return new Part<>(content, Optional.empty());
        }
    }

    private static Part<Vote> readVote(Path file, CRC32C crc) throws IOException {
        if (!Files.exists(file)) {
            return new Part<>(Vote.NONE, Optional.of(file + " is missing, so this replica has forgotten its votes"));
        }
        try {
            byte[] bytes = SmallFile.read(file, MAX_BYTES);
            crc.update(bytes);
            return Part.of(Vote.parse(bytes));
        } catch (CorruptLogException e) {
            return new Part<>(Vote.NONE, Optional.of(String.valueOf(e.getMessage())));
        } catch (IllegalArgumentException e) {
            return new Part<>(Vote.NONE, Optional.of(file + " is damaged: " + e.getMessage()));
        }
    }

    private static Part<Optional<ByteString>> readMembers(Path file, CRC32C crc) throws IOException {
        if (!Files.exists(file)) {
            return Part.of(Optional.empty());
        }
        try {
            byte[] bytes = SmallFile.read(file, MAX_BYTES);
            crc.update(bytes);
            // A write to a full disk can leave an empty file, which parses as a valid protobuf message. So also check
            // that the configuration is present.
            LogEntryProto entry = LogEntryProto.parseFrom(bytes);
            Optional<String> problem = entry.hasConfigurationEntry()
                    ? StoredMembers.problemWith(entry)
                    : Optional.of("it contains no configuration");
            return problem.isEmpty()
                    ? Part.of(Optional.of(ByteString.copyFrom(bytes)))
                    : new Part<>(Optional.empty(), problem.map(what -> file + " is damaged: " + what));
        } catch (CorruptLogException e) {
            return new Part<>(Optional.empty(), Optional.of(String.valueOf(e.getMessage())));
        } catch (InvalidProtocolBufferException e) {
            return new Part<>(Optional.empty(), Optional.of(file + " is damaged: " + e.getMessage()));
        }
    }

    public long term() {
        return vote.term();
    }

    public Optional<String> problem() {
        return voteProblem.or(this::membersProblem);
    }
}
