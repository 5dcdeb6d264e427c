package io.raftlog.verify;

import io.raftlog.client.Header;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.HistoryRecorder;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Read;
import io.raftlog.history.Value;
import io.raftlog.model.TopicPartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Records the operations of all clients in the history. An error is recorded as a definite failure only if the client
 * library guarantees that the operation had no effect.
 *
 * <p>Thread-safe.
 */
public final class WorkloadJournal {
    /** A tombstone has a null value, so its {@link CheckedValue} is stored in this header. */
    public static final String TOMBSTONE_HEADER = "tombstone";

    private final HistoryRecorder recorder;
    private final WorkloadCounters counters;
    private final AtomicLong processes = new AtomicLong();
    private volatile long firstGeneration;

    WorkloadJournal(HistoryRecorder recorder, WorkloadCounters counters) {
        this.recorder = recorder;
        this.counters = counters;
    }

    public HistoryRecorder recorder() {
        return recorder;
    }

    WorkloadCounters counters() {
        return counters;
    }

    /** The counts of the workload with this name, for the report. */
    public Activity activity(String workload) {
        return counters.activities().computeIfAbsent(workload, name -> new Activity());
    }

    /** Notes that the groups have moved to another cluster, in which their generations begin again. */
    void moved() {
        firstGeneration = 1L << Integer.SIZE;
    }

    /** Returns a member's epoch as a generation that does not go back in a move. Zero means unknown, and stays zero. */
    long generation(int epoch) {
        return epoch == 0 ? 0 : firstGeneration + epoch;
    }

    /** A process number that was never used before. */
    public long newProcess() {
        return processes.incrementAndGet();
    }

    /**
     * Runs an operation, and records its invocation and its completion in the history, both with the given details.
     * Returns false if the outcome is unknown, in which case the client must continue with a new process number.
     */
    boolean call(long process, String function, EventPayload request, Details details, Supplier<EventPayload> call) {
        recorder.invoke(process, function, request, details);
        try {
            recorder.ok(process, function, call.get(), details);
            counters.succeeded(0);
            return true;
        } catch (RaftlogException e) {
            return !failed(process, function, request, details, e);
        }
    }

    /**
     * Records a failed operation. Returns true if its outcome is unknown, in which case the client must continue with a
     * new process number.
     */
    public boolean failed(long process, String function, EventPayload request, Details details, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof RaftlogException known) {
            Details withError = withError(details, known);
            if (known.definite()) {
                recorder.fail(process, function, request, withError);
                counters.refused();
                return false;
            }
            recorder.info(process, function, request, withError);
        } else {
            // The client library does not declare this exception. Record it, so that the checker reports it.
            recorder.info(process, function, request, details.with("err", cause.toString()));
        }
        counters.unknown();
        return true;
    }

    static Details withError(Details details, RaftlogException failure) {
        return details.with("err", failure.code().name()).with("why", String.valueOf(failure.getMessage()));
    }

    /** Returns whether the failure is retriable, which means that the request itself was valid. */
    static boolean isRetriable(Throwable failure) {
        return Futures.cause(failure) instanceof RaftlogException known
                && known.code().retriable();
    }

    public static EventPayload sendRequest(TopicPartition partition, long value) {
        return EventPayload.of(send(partition, value));
    }

    static MicroOp.Send send(TopicPartition partition, long value) {
        return new MicroOp.Send(TopicScan.key(partition), Value.of(value));
    }

    public static EventPayload sent(TopicPartition partition, long offset, long value) {
        return EventPayload.of(new MicroOp.Sent(TopicScan.key(partition), offset, Value.of(value)));
    }

    /** Returns the payload of the history event that records the start of a poll. */
    public static EventPayload polling() {
        return EventPayload.of(new MicroOp.Poll());
    }

    /** Returns the payload of a completed poll. A record with a wrong checksum is recorded as unreadable. */
    public static EventPayload polled(Iterable<ReadRecord> records) {
        return EventPayload.of(new MicroOp.Polled(reads(records)));
    }

    static Map<String, List<Read>> reads(Iterable<ReadRecord> records) {
        Map<String, List<Read>> reads = new LinkedHashMap<>();
        for (ReadRecord record : records) {
            reads.computeIfAbsent(TopicScan.key(record.topicPartition()), key -> new ArrayList<>())
                    .add(new Read(record.offset(), value(record)));
        }
        return reads;
    }

    public static Value value(ReadRecord record) {
        byte[] key = record.key();
        byte[] bytes = record.value();
        Header tombstone = record.headers().stream()
                .filter(header -> header.key().equals(TOMBSTONE_HEADER))
                .findFirst()
                .orElse(null);
        if (tombstone != null) {
            bytes = bytes == null ? tombstone.value() : null;
        }
        if (key == null || bytes == null) {
            return Value.UNREADABLE;
        }
        return CheckedValue.decode(bytes)
                .filter(checked -> checked.hasKey(key))
                .map(checked -> Value.of(checked.value()))
                .orElse(Value.UNREADABLE);
    }

    public static EventPayload offsets(Map<TopicPartition, Long> offsets) {
        Map<String, OptionalLong> byKey = new LinkedHashMap<>();
        offsets.forEach((partition, offset) -> byKey.put(TopicScan.key(partition), OptionalLong.of(offset)));
        return new EventPayload.Offsets(byKey);
    }

    /**
     * Returns the payload of a request for the offsets of these partitions. Each offset is empty, because only the
     * response has it.
     */
    static EventPayload unknownOffsets(Iterable<TopicPartition> partitions) {
        Map<String, OptionalLong> byKey = new LinkedHashMap<>();
        partitions.forEach(partition -> byKey.put(TopicScan.key(partition), OptionalLong.empty()));
        return new EventPayload.Offsets(byKey);
    }
}
