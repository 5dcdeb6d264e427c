package io.raftlog.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Readers of a simulated partition. They must all get the same records, and a record that was read must never change.
 */
final class SimulatedReaders {
    private static final int MAX_BYTES = 500;

    /** Every record that any reader got, by offset. */
    private final Map<Long, String> seen = new HashMap<>();
    /**
     * The records, with their offsets, that a node had written but did not return because they might not be committed.
     */
    private final Set<Map.Entry<Long, String>> withheld = new HashSet<>();

    /**
     * Fetches from a node, and asserts that each record equals what any earlier read returned at that offset.
     *
     * @return whether any record was returned
     */
    boolean read(SimulatedReplica node, long from) throws IOException {
        if (!(node.replica().fetch(from, MAX_BYTES) instanceof FetchResult.Fetched fetched)) {
            return false;
        }
        long writtenEnd = node.machine().log().endOffset();
        if (writtenEnd > node.machine().highWatermark().offset()) {
            withheld.addAll(valuesIn(node.machine()
                            .log()
                            .find(from, writtenEnd, MAX_BYTES)
                            .read())
                    .entrySet());
        }
        Map<Long, String> given = valuesIn(fetched.batches().read());
        given.forEach((offset, value) -> {
            String before = seen.putIfAbsent(offset, value);
            assertThat(before == null || before.equals(value))
                    .as("offset %d held %s, now node %d gives %s", offset, before, node.id, value)
                    .isTrue();
        });
        return !given.isEmpty();
    }

    /**
     * Asserts that every record that was ever read is in the final log.
     *
     * @param log the final log, which is equal on all replicas
     */
    void verify(Map<Long, String> log) {
        seen.forEach((offset, value) -> assertThat(log)
                .as("records that were read are still in the log")
                .containsEntry(offset, value));
    }

    /**
     * Number of records that would have been read and then lost if uncommitted records were returned.
     *
     * @param log the final log, which is equal on all replicas
     */
    int withheldAndTruncated(Map<Long, String> log) {
        Set<Map.Entry<Long, String>> gone = new HashSet<>(withheld);
        gone.removeAll(log.entrySet());
        return gone.size();
    }

    static Map<Long, String> valuesIn(ByteBuffer batches) {
        Map<Long, String> values = new HashMap<>();
        for (RecordBatch batch : RecordBatches.in(batches)) {
            for (Record record : batch.records(1 << 20)) {
                values.put(record.offset(), UTF_8.decode(record.value()).toString());
            }
        }
        return values;
    }
}
