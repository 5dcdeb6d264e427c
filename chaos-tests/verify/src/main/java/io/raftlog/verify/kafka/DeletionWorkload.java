package io.raftlog.verify.kafka;

import io.raftlog.verify.StopSignal;
import io.raftlog.verify.WorkloadJournal;
import io.raftlog.verify.WorkloadPlan;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Deletes the records of a low-traffic topic while its two consumer groups have no members. The groups' committed
 * offsets and leader epochs then refer to deleted records. One group uses Kafka's default reset policy, {@code latest},
 * and reads in every round. The other uses {@code earliest} and skips some rounds, so that the log start offset passes
 * its committed offsets.
 */
final class DeletionWorkload extends TopicWorkload {
    /** How the records are deleted: by DeleteRecords requests, or by retention. */
    enum Deletion {
        TRIM,
        RETENTION
    }

    private static final String DELETED = "deleted";
    private static final int PARTITIONS = 3;
    private static final Duration RETENTION = Duration.ofSeconds(6);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(10);

    /**
     * The period in which retention must delete records at least once. It is long because Kafka checks retention only
     * every five minutes by default, and a restart resets that timer.
     */
    private static final Duration EXPIRY_PERIOD = Duration.ofMinutes(12);

    private final Deletion deletion;
    private final RecordedTopic topic;
    private final TopicWriter writer;
    private final IntermittentGroup latest;
    private final IntermittentGroup earliest;

    private boolean hasOffsets;
    private long deleted;

    DeletionWorkload(
            Deletion deletion, KafkaLibrary library, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        super(deletion == Deletion.TRIM ? "trimmed" : "expiring", library, plan, journal, stop);
        this.deletion = deletion;
        this.topic = topic("", PARTITIONS);
        this.writer = new TopicWriter(this, topic);
        this.latest = new IntermittentGroup(this, topic, "latest");
        this.earliest = new IntermittentGroup(this, topic, "earliest");
        if (deletion == Deletion.TRIM) {
            activity.require(DELETED);
        } else {
            activity.requireEvery(EXPIRY_PERIOD, DELETED);
        }
        activity.add(IntermittentGroup.NEW_LEADER, 0);
    }

    @Override
    void round() throws InterruptedException {
        writeAndRead(random.nextBoolean());
        if (deletion == Deletion.RETENTION) {
            stop.await(RETENTION);
        }
        pause(MAX_PAUSE);
    }

    @Override
    void lastRound() {
        writeAndRead(true);
        topic.scan();
    }

    private void writeAndRead(boolean bothGroups) {
        if (!topic.isUsable()) {
            topic.delete();
            topic.create(
                    deletion == Deletion.TRIM
                            ? Map.of()
                            : Map.of(
                                    TopicConfig.RETENTION_MS_CONFIG,
                                    String.valueOf(RETENTION.toMillis()),
                                    TopicConfig.SEGMENT_MS_CONFIG,
                                    "1000"));
        }
        if (!hasOffsets) {
            latest.resume();
            hasOffsets = true;
        }
        writer.writeSome();
        IntermittentGroup.Resumed resumed = latest.resume();
        countDeleted(resumed.logStarts());
        if (bothGroups) {
            earliest.resume();
        }
        if (deletion == Deletion.TRIM) {
            // Keep the last record of one partition, to test a log start offset in the middle of a batch.
            Map<TopicPartition, Long> starts = new HashMap<>(resumed.committed());
            starts.computeIfPresent(topic.partitions().get(0), (partition, end) -> end - 1);
            topic.trim(starts);
            countDeleted(starts);
        }
    }

    private void countDeleted(Map<TopicPartition, Long> logStarts) {
        long total = Math.max(
                deleted, logStarts.values().stream().mapToLong(Long::longValue).sum());
        activity.add(DELETED, total - deleted);
        deleted = total;
    }

    @Override
    public void end() {
        writer.close();
    }
}
