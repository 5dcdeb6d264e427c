package io.raftlog.demo;

import io.raftlog.checker.Anomaly;
import io.raftlog.checker.Checker;
import io.raftlog.checker.Settings;
import io.raftlog.checker.Verdict;
import io.raftlog.client.Header;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.history.Details;
import io.raftlog.history.Event;
import io.raftlog.history.EventPayload;
import io.raftlog.history.EventType;
import io.raftlog.history.History;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Read;
import io.raftlog.history.Value;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.KeyPartitioner;
import io.raftlog.tools.admin.report.DemoVerdict;
import io.raftlog.verify.ClientLibrary;
import io.raftlog.verify.ReadRecord;
import io.raftlog.verify.TopicScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Records the history of a topic's sends and reads in memory, at a few hundred bytes per record. Each record carries a
 * header with its id and a checksum. A record whose checksum does not match is recorded as unreadable.
 *
 * <p>Thread-safe.
 */
final class DemoHistory {
    private static final String HEADER = "demo-id";
    /**
     * The reader's process number in the history. Each send uses its record id as its process number, and no record id
     * is this high.
     */
    private static final long READER = Long.MAX_VALUE;

    private static final int MAX_EXAMPLES = 5;
    private static final Details PRODUCER = Details.of("pid", 0L);

    private final String topic;
    private final int partitions;
    private final List<Event> events = new ArrayList<>();
    private long index;

    DemoHistory(String topic, int partitions) {
        this.topic = topic;
        this.partitions = partitions;
    }

    /** Records the start of a send. Must be called before the record is sent, and in send order. */
    void sending(DemoRecord record) {
        EventPayload request = EventPayload.of(new MicroOp.Send(partition(record), Value.of(record.id())));
        add(record.id(), EventType.INVOKE, "send", request, PRODUCER.with("prog", record.id()));
    }

    void sent(DemoRecord record, long offset) {
        EventPayload response = EventPayload.of(new MicroOp.Sent(partition(record), offset, Value.of(record.id())));
        add(record.id(), EventType.OK, "send", response, Details.NONE);
    }

    void failed(DemoRecord record, Throwable failure) {
        boolean definite = Futures.cause(failure) instanceof RaftlogException known && known.definite();
        add(record.id(), definite ? EventType.FAIL : EventType.INFO, "send", EventPayload.NOTHING, Details.NONE);
    }

    /** Reads the whole topic, and returns the number of records. */
    long readBack(ClientLibrary clients) throws IOException {
        reading();
        return read(TopicScan.read(clients, topic, partitions, DemoHistory::value));
    }

    /** Records the start of a read. It replaces the earlier read, so that repeated reads take no more memory. */
    synchronized void reading() {
        events.removeIf(event -> event.process() == READER);
        add(READER, EventType.INVOKE, "final", EventPayload.of(new MicroOp.Poll()), Details.NONE);
    }

    long read(Map<String, List<Read>> all) {
        add(READER, EventType.OK, "final", EventPayload.of(new MicroOp.Polled(all)), Details.NONE);
        return all.values().stream().mapToLong(List::size).sum();
    }

    /** Checks the sends so far against the last read. Sends may continue meanwhile. */
    DemoVerdict verdict() {
        return summary(Checker.check(History.of(snapshot()), Settings.DEFAULT));
    }

    private synchronized List<Event> snapshot() {
        return List.copyOf(events);
    }

    private static DemoVerdict summary(Verdict verdict) {
        return new DemoVerdict(
                verdict.outcome() == Verdict.Outcome.VALID,
                count(verdict, Anomaly.LOST_ACKED),
                count(verdict, Anomaly.DUPLICATE),
                count(verdict, Anomaly.NONMONOTONIC_SEND),
                count(verdict, Anomaly.PHANTOM),
                verdict.cases().stream()
                        .flatMap(found -> found.examples().stream())
                        .map(example -> example.place() + ": " + example.what())
                        .limit(MAX_EXAMPLES)
                        .toList());
    }

    private static long count(Verdict verdict, Anomaly anomaly) {
        return verdict.cases().stream()
                .filter(found -> found.anomaly() == anomaly)
                .mapToLong(Verdict.Case::count)
                .sum();
    }

    private synchronized void add(
            long process, EventType type, String function, EventPayload payload, Details details) {
        events.add(new Event(index++, System.nanoTime(), process, type, function, payload, details));
    }

    private String partition(DemoRecord record) {
        return TopicScan.key(new TopicPartition(topic, KeyPartitioner.partitionFor(record.key(), partitions)));
    }

    static Header header(DemoRecord record) {
        return Header.of(HEADER, stamp(record.id(), record.key(), record.value()));
    }

    private static byte[] stamp(long id, byte[] key, byte[] value) {
        CRC32C crc = new CRC32C();
        crc.update(key);
        crc.update(value);
        return ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(id)
                .putInt((int) crc.getValue())
                .array();
    }

    private static Value value(ReadRecord record) {
        byte[] key = record.key();
        byte[] value = record.value();
        byte[] stamp = record.headers().stream()
                .filter(header -> header.key().equals(HEADER))
                .map(Header::value)
                .findFirst()
                .orElse(null);
        return idOf(stamp, key, value);
    }

    static Value idOf(byte @Nullable [] stamp, byte @Nullable [] key, byte @Nullable [] value) {
        if (stamp == null || stamp.length < Long.BYTES || key == null || value == null) {
            return Value.UNREADABLE;
        }
        long id = ByteBuffer.wrap(stamp).getLong();
        return Arrays.equals(stamp, stamp(id, key, value)) ? Value.of(id) : Value.UNREADABLE;
    }
}
