package io.raftlog.verify.kafka;

import io.raftlog.history.Details;
import io.raftlog.verify.StopSignal;
import io.raftlog.verify.WorkloadJournal;
import io.raftlog.verify.WorkloadPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Writes values and tombstones to a topic that is compacted continuously. Each key is written for only a few rounds,
 * because overwriting a key would hide any earlier loss of its value.
 */
final class CompactionWorkload extends TopicWorkload {
    private static final String TOMBSTONES = "tombstones";
    private static final String REMOVED = "removed";
    private static final int PARTITIONS = 2;
    private static final int RECORDS_PER_ROUND = 40;
    private static final int KEYS_IN_USE = 40;
    private static final int NEW_KEYS_PER_ROUND = 4;
    private static final int ONE_TOMBSTONE_IN = 5;
    private static final int MAX_PADDING = 300;
    private static final Duration MAX_PAUSE = Duration.ofSeconds(3);

    /** How long to wait for compaction: several times the cleaner's default interval. */
    private static final Duration CLEANER_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration CLEANER_POLL = Duration.ofSeconds(2);

    private static final Map<String, String> SETTINGS = Map.of(
            TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT,
            TopicConfig.SEGMENT_MS_CONFIG, "1000",
            TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, "3000",
            TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG, "0.01",
            // Tombstones must be kept for longer than a scan of the topic may take, or the scan could read a value and
            // miss its deletion.
            TopicConfig.DELETE_RETENTION_MS_CONFIG, "40000");

    private final RecordedTopic topic;
    private final TopicWriter writer;
    private int firstKey;
    private long acknowledged;

    CompactionWorkload(KafkaLibrary library, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        super("compacted", library, plan, journal, stop);
        this.topic = topic("", PARTITIONS);
        this.writer = new TopicWriter(this, topic);
        activity.require(TOMBSTONES).require(REMOVED);
    }

    @Override
    void round() throws InterruptedException {
        write();
        pause(MAX_PAUSE);
    }

    /** Writes and scans until a scan shows that compaction has removed records. The checker uses only the last scan. */
    @Override
    void lastRound() throws InterruptedException {
        long deadline = System.nanoTime() + CLEANER_TIMEOUT.toNanos();
        long kept = topic.isUsable() ? topic.scan() : 0;
        while (kept >= acknowledged && System.nanoTime() - deadline < 0) {
            // Keep writing, because Kafka rolls the active segment only when another record arrives.
            write();
            Thread.sleep(CLEANER_POLL.toMillis());
            kept = topic.scan();
        }
        activity.add(REMOVED, Math.max(0, acknowledged - kept));
    }

    private void write() {
        if (!topic.isUsable()) {
            topic.delete();
            topic.create(SETTINGS);
        }
        List<TopicWriter.Write> records = new ArrayList<>();
        int tombstones = 0;
        for (int i = 0; i < RECORDS_PER_ROUND; i++) {
            int number = firstKey + random.nextInt(KEYS_IN_USE);
            String key = "k" + number;
            Details details = Details.of("k", key);
            if (i % ONE_TOMBSTONE_IN == 0) {
                details = details.with("tombstone", true);
                tombstones++;
            }
            TopicPartition partition = topic.partitions().get(number % PARTITIONS);
            records.add(new TopicWriter.Write(partition, newValue(key, random.nextInt(MAX_PADDING)), details));
        }
        firstKey += NEW_KEYS_PER_ROUND;
        writer.write(records);
        acknowledged += records.size();
        activity.add(TOMBSTONES, tombstones);
    }

    @Override
    public void end() {
        writer.close();
    }
}
