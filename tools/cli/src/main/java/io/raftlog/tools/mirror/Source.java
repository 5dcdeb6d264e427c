package io.raftlog.tools.mirror;

import io.raftlog.client.admin.Copies;
import io.raftlog.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a {@link Mirror} copies: a cluster or a backup. Methods block, and throw {@link CommandFailure} if the source does not
 * respond.
 *
 * <p>Confined to one thread.
 */
public interface Source {
    /**
     * A topic of the source.
     *
     * @param id differs from that of an earlier topic with the same name
     * @param replicas the replication factor that the copy should have; 0 for the target's default
     * @param configs the settings that are set, or that differ from raftlog's defaults
     */
    record Topic(String name, String id, int partitions, int replicas, Map<String, String> configs) {
        public Stream<TopicPartition> topicPartitions() {
            return IntStream.range(0, partitions).mapToObj(partition -> new TopicPartition(name, partition));
        }
    }

    /**
     * The offsets of a partition.
     *
     * @param start the log start offset
     * @param stable the last stable offset
     * @param end the high watermark
     */
    record Range(long start, long stable, long end) {}

    /**
     * A committed offset. It has no leader epoch, because the target's epochs are its own.
     *
     * @param jobs of a queue: its {@linkplain Copies#exportQueue state} in the partition, if the source can export it
     * @param unfinished of a queue: how many records from the offset on are neither finished nor dead; -1 if unknown
     */
    record Offset(long offset, String metadata, Optional<ByteBuffer> jobs, long unfinished) {
        public Offset(long offset, String metadata) {
            this(offset, metadata, Optional.empty(), -1);
        }
    }

    /**
     * See {@link Copies.Moment}.
     *
     * @param groups by group id
     */
    record Moment(
            boolean consistent,
            long timeMs,
            Map<TopicPartition, Copies.End> ends,
            Map<String, Map<TopicPartition, Offset>> groups) {}

    /**
     * A consumer group or a queue. A queue's offset is its oldest unfinished record.
     *
     * @param configs the settings that are set for the group, or that differ from raftlog's defaults
     * @param active whether it has members
     * @param complete false if some of its offsets are unavailable
     */
    record Group(
            String id,
            Map<TopicPartition, Offset> offsets,
            Map<String, String> configs,
            boolean active,
            boolean queue,
            boolean complete) {
        public Group(
                String id,
                Map<TopicPartition, Offset> offsets,
                Map<String, String> configs,
                boolean active,
                boolean queue) {
            this(id, offsets, configs, active, queue, true);
        }
    }

    /** Identifies the source. With a topic's id it makes the {@code mirror.source} of the copy. */
    String id();

    /** Whether records may be compacted while they are read. */
    boolean isLive();

    /**
     * Lists the topics, without internal ones.
     *
     * @param refusals gets the topics that may not be read, which are left out
     */
    List<Topic> topics(TopicSelection selected, Refusals refusals) throws Exception;

    /** @param refusals gets the groups that may not be read, which are left out */
    List<Group> groups(Refusals refusals) throws Exception;

    /** Returns the offsets of the partitions, except those that are unavailable. */
    Map<TopicPartition, Range> ranges(Set<TopicPartition> partitions) throws Exception;

    /** Returns, by partition, the offset below which some replica of a topic is compacted. Only a source with moments is asked. */
    default Map<Integer, Long> firstDirtyOffsets(String topic) throws Exception {
        return Map.of();
    }

    /** Whether {@link #moment} may return one. */
    default boolean hasMoments() {
        return false;
    }

    /**
     * Takes a moment of these topics; empty if the source cannot.
     *
     * @param groups the groups of earlier moments
     */
    default Optional<Moment> moment(List<Topic> topics, Set<String> groups) throws Exception {
        return Optional.empty();
    }

    /** Opens a fetcher, which the caller must close. It is independent of this object's thread. */
    Fetcher fetcher();
}
