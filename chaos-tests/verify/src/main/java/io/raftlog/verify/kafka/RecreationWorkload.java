package io.raftlog.verify.kafka;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.verify.StopSignal;
import io.raftlog.verify.WorkloadJournal;
import io.raftlog.verify.WorkloadPlan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Repeatedly deletes and recreates a topic under the same name, while one producer and one group keep using it. Each
 * incarnation is scanned before it is deleted. The incarnations cycle through the values of {@code compression.type}.
 */
final class RecreationWorkload extends TopicWorkload {
    private static final String CREATED = "incarnations";
    private static final int PARTITIONS = 2;
    private static final Duration MAX_PAUSE = Duration.ofSeconds(6);
    private static final List<String> COMPRESSION_TYPES =
            List.of("producer", "gzip", "snappy", "lz4", "zstd", "uncompressed");

    /**
     * The pause after a deletion. As in Kafka, replicas learn of a deletion only after it was acknowledged, and keep
     * accepting records until then.
     */
    private static final Duration DELETION_DELAY = Duration.ofSeconds(2);

    private final RecordedTopic topic;
    private final TopicWriter writer;
    private final IntermittentGroup group;
    private int created;

    RecreationWorkload(KafkaLibrary library, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        super("recreated", library, plan, journal, stop);
        activity.require(CREATED);
        this.topic = topic("", PARTITIONS);
        this.writer = new TopicWriter(this, topic);
        this.group = new IntermittentGroup(this, topic, "earliest");
    }

    @Override
    void round() throws InterruptedException {
        if (topic.isUsable()) {
            topic.scan();
        }
        createNext();
        writer.writeSome();
        group.resume();
        pause(MAX_PAUSE);
    }

    @Override
    void lastRound() throws InterruptedException {
        round();
        topic.scan();
    }

    private void createNext() throws InterruptedException {
        try {
            topic.delete();
            if (created > 0) {
                Thread.sleep(DELETION_DELAY.toMillis());
            }
            topic.create(Map.of(
                    TopicConfig.COMPRESSION_TYPE_CONFIG, COMPRESSION_TYPES.get(created % COMPRESSION_TYPES.size())));
        } catch (RaftlogException e) {
            // The creation may have failed because the producer's metadata requests auto-created the topic. Close the
            // producer, so that it cannot do so again.
            writer.close();
            throw e;
        }
        created++;
        activity.add(CREATED, 1);
    }

    @Override
    public void end() {
        writer.close();
    }
}
