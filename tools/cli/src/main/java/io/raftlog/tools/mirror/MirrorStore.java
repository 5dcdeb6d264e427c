package io.raftlog.tools.mirror;

import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RefusedException;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.Json;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * What mirrors must remember beyond their process, in a compacted topic of the target. Each value is one record, so it is written whole or not
 * at all. The topic is created by the first write, and nodes protect it as {@link InternalState}.
 *
 * <p>Confined to one thread.
 */
public final class MirrorStore {
    public static final String TOPIC = InternalState.MIRROR_TOPIC;

    /** Two mirrors may write a key out of order, so its recent values are kept. */
    private static final Duration RECENT = Duration.ofMinutes(10);

    private final RaftlogClient client;
    private boolean exists;

    public MirrorStore(RaftlogClient client) {
        this.client = client;
    }

    /** Returns the values of the keys with this prefix, oldest first. A key may have several. */
    <T> List<T> read(String prefix, Class<T> type) throws Exception {
        List<T> values = new ArrayList<>();
        forEach(prefix, type, values::add);
        return values;
    }

    /** Like {@link #read}, for values that are too large to hold at once. */
    <T> void forEach(String prefix, Class<T> type, Consumer<T> action) throws Exception {
        Optional<Topic> topic = find();
        if (topic.isEmpty()) {
            return;
        }
        var log = new CopiedLog(
                client.admin().copies(),
                new TopicPartition(TOPIC, 0),
                new PartitionId(topic.get().id(), 0));
        log.forEachBatch(log.start(), log.end(), batch -> {
            for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                byte[] key = CopiedLog.bytesOf(record.key());
                byte[] value = CopiedLog.bytesOf(record.value());
                if (key != null && value != null && new String(key, StandardCharsets.UTF_8).startsWith(prefix)) {
                    decode(value, type).ifPresent(action);
                }
            }
        });
    }

    /** The batch has passed its checksum, so a value that cannot be decoded is not of a mirror. It must not block a promotion. */
    private static <T> Optional<T> decode(byte[] value, Class<T> type) {
        try (var json = new GZIPInputStream(new ByteArrayInputStream(value))) {
            return Optional.of(Json.read(json.readAllBytes(), type));
        } catch (IOException | IllegalArgumentException foreign) {
            return Optional.empty();
        }
    }

    private Optional<Topic> find() throws Exception {
        return Workers.await(client.admin().copies().topics()).stream()
                .filter(topic -> topic.name().equals(TOPIC))
                .findFirst();
    }

    /** Returns when the values, by their keys, are on disk on a majority. */
    void write(Map<String, ?> values) throws Exception {
        if (!exists && find().isEmpty()) {
            create();
        }
        exists = false; // If the write fails, the topic may have been deleted.
        try (Producer<String, byte[]> producer =
                client.producer(Serdes.string(), Serdes.bytes()).build()) {
            List<CompletableFuture<?>> sent = new ArrayList<>();
            for (Map.Entry<String, ?> each : values.entrySet()) {
                var compressed = new ByteArrayOutputStream();
                try (var json = new GZIPOutputStream(compressed)) {
                    json.write(Json.line(each.getValue()).getBytes(StandardCharsets.UTF_8));
                }
                sent.add(producer.send(TOPIC, each.getKey(), compressed.toByteArray()));
            }
            Workers.await(CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new)));
        }
        exists = true;
    }

    private void create() throws Exception {
        try {
            Workers.await(client.admin()
                    .createTopic(NewTopic.of(TOPIC)
                            .withPartitions(1)
                            .withConfigs(Map.of(
                                    "cleanup.policy", TopicConfigs.COMPACT,
                                    "min.compaction.lag.ms", String.valueOf(RECENT.toMillis()),
                                    "segment.ms", String.valueOf(RECENT.toMillis()),
                                    "max.message.bytes", String.valueOf(RecordBatch.MAX_BYTES)))));
        } catch (RefusedException e) {
            if (e.code() != ErrorCode.TOPIC_EXISTS) {
                throw e;
            }
        }
    }
}
