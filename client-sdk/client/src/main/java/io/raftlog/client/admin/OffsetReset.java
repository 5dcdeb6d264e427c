package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/**
 * The result of resetting a consumer group's offsets, or of a dry run.
 *
 * <p>Immutable.
 *
 * @param applied whether the offsets were changed
 * @param undoneResetAt the time of the reset that was undone; empty if this is not an undo
 */
public record OffsetReset(String groupId, boolean applied, List<Move> moves, Optional<Instant> undoneResetAt) {
    public OffsetReset {
        moves = List.copyOf(moves);
    }

    /**
     * The change of one partition's offset.
     *
     * @param topicId tells the topic from a later one of the same name
     * @param from the committed offset before the reset; empty if none was committed
     * @param to the committed offset after the reset, within the bounds of the log; empty if the group will have none
     * @param problem why the offset cannot be changed; empty if there is no problem
     */
    public record Move(
            TopicPartition partition,
            UUID topicId,
            OptionalLong from,
            OptionalLong to,
            long firstOffset,
            long endOffset,
            String problem) {}

    /** Where to set the offsets. */
    public sealed interface Target {
        /** The log start offset. */
        record Beginning() implements Target {}

        record End() implements Target {}

        record Offset(long offset) implements Target {}

        /**
         * The first record whose timestamp is at or after {@code time}, or the end offset if there is no such record.
         */
        record Time(Instant time) implements Target {}

        /** Shifts the committed offset forward by this many records, or backward if the number is negative. */
        record By(long records) implements Target {}
    }

    /**
     * The partitions whose offsets are reset.
     *
     * @param topics the partition numbers by topic. An empty set selects all partitions of a topic, and an empty map
     *     selects all topics for which the group has offsets
     */
    public record Scope(Map<String, Set<Integer>> topics) {
        public static final Scope EVERYTHING = new Scope(Map.of());

        public Scope {
            topics = Map.copyOf(topics);
        }

        public static Scope topic(String topic) {
            return new Scope(Map.of(topic, Set.of()));
        }
    }
}
