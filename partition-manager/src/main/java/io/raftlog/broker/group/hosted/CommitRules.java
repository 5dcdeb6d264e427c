package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Validates offset commits from SDK clients. Kafka's coordinator library alone would accept any offset for any
 * partition.
 *
 * <p>Confined to the coordinator's thread.
 */
record CommitRules(GroupIndex index, Supplier<MetadataImage> image) {

    /**
     * @param before the partition's committed offset, below which the commit must not go; empty if there is none, or if
     *     the commit is allowed to rewind
     */
    Optional<Refusal> refusal(Commit commit, Offset offset, Optional<Offset> before) {
        return deleted(offset)
                .or(() -> notOwned(commit, offset))
                .or(() -> before.flatMap(committed -> rewinds(commit, offset, committed)));
    }

    /** Refuses an offset of a deleted topic, because it would stay in the group log forever. */
    Optional<Refusal> deleted(Offset offset) {
        return image.get().deletedTopics().contains(offset.partition().topicId())
                ? Optional.of(new Refusal(
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic \"" + offset.topic() + "\" was deleted",
                        "see the topics: raftlog topic list"))
                : Optional.empty();
    }

    private Optional<Refusal> notOwned(Commit commit, Offset offset) {
        if (commit.member().isEmpty()) {
            return Optional.empty();
        }
        String memberId = commit.member().get().memberId().toString();
        if (!index.members(commit.groupId()).containsKey(memberId)
                || index.owned(new MemberKey(commit.groupId(), memberId)).contains(offset.partition())) {
            return Optional.empty(); // The Kafka library rejects unknown members itself.
        }
        String owner = index.members(commit.groupId()).entrySet().stream()
                .filter(other -> index.owned(new MemberKey(commit.groupId(), other.getKey()))
                        .contains(offset.partition()))
                .map(other -> "member " + other.getKey() + " (client \""
                        + other.getValue().clientId() + "\") has it")
                .findFirst()
                .orElse("no member has it");
        return Optional.of(new Refusal(
                ErrorCode.PARTITION_NOT_OWNED,
                "member " + memberId + " of group \"" + commit.groupId() + "\" does not have " + offset.topic() + "/"
                        + offset.partition().partition() + ", " + owner,
                "stop reading the partition; see the owners: " + ShellCommand.of("group members", commit.groupId())));
    }

    private static Optional<Refusal> rewinds(Commit commit, Offset offset, Offset before) {
        return offset.offset() >= before.offset()
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.OFFSET_WOULD_GO_BACK,
                        "group \"" + commit.groupId() + "\" has committed offset " + before.offset() + " of "
                                + offset.topic() + "/" + offset.partition().partition() + ", " + offset.offset()
                                + " is lower",
                        "to move back intentionally, commit with rewind or use "
                                + ShellCommand.of("group reset-offsets", commit.groupId())));
    }
}
