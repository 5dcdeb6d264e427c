package io.raftlog.verify;

import io.raftlog.tools.admin.report.VerifyResult;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * Counts the operations of the clients.
 *
 * <p>Thread-safe.
 */
final class WorkloadCounters {
    private final AtomicLongArray acknowledged;
    private final LongAdder refused = new LongAdder();
    private final LongAdder unknown = new LongAdder();
    private final LongAdder deduplicated = new LongAdder();
    private final LongAdder read = new LongAdder();
    private final LongAdder operations = new LongAdder();
    private final Map<String, Activity> activities = new ConcurrentSkipListMap<>();
    private final AckRate ackRate;
    private final Map<String, Long> progress = new ConcurrentHashMap<>();

    /** The number of acknowledged sends of each partition, at the first acknowledgement of each second. */
    private final ConcurrentSkipListMap<Long, long[]> acknowledgedBySecond = new ConcurrentSkipListMap<>();

    private final LastBatches lastBatches;
    private volatile long acknowledgedInRampUp;

    WorkloadCounters(int partitions, long beganNanos) {
        acknowledged = new AtomicLongArray(partitions);
        ackRate = new AckRate(beganNanos);
        lastBatches = new LastBatches(partitions);
    }

    /** The counts of each workload, by its name. */
    Map<String, Activity> activities() {
        return activities;
    }

    /** Returns the acknowledged sends per second, and the longest gap between them. */
    AckRate ackRate() {
        return ackRate;
    }

    void acknowledged(int partition, boolean duplicate) {
        acknowledged.incrementAndGet(partition);
        progressed("writes to partition " + partition);
        acknowledgedBySecond.computeIfAbsent(
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime()),
                second -> IntStream.range(0, acknowledged.length())
                        .mapToLong(acknowledged::get)
                        .toArray());
        ackRate.acknowledged(System.nanoTime());
        operations.increment();
        if (duplicate) {
            deduplicated.increment();
        }
    }

    /**
     * Records that a valid send failed, which extends the current gap between acknowledgements. The caller counts the
     * send separately as refused or unknown.
     */
    void unacknowledged() {
        ackRate.unacknowledged(System.nanoTime());
    }

    void refused() {
        refused.increment();
    }

    void unknown() {
        unknown.increment();
        ackRate.unknownOutcome(System.nanoTime());
    }

    /** Counts a successful operation other than a send. */
    void succeeded(long recordsRead) {
        operations.increment();
        read.add(recordsRead);
    }

    /** Counts a success of the kind of operation that {@code what} names. */
    void progressed(String what) {
        progress.merge(what, 1L, Long::sum);
    }

    /** The successes of each kind of operation that has ever had one. */
    Map<String, Long> progress() {
        return new TreeMap<>(progress);
    }

    /** A lower bound for the sends to a partition that were acknowledged at least this long ago. */
    long acknowledgedBefore(int partition, Duration age) {
        var then = acknowledgedBySecond.lowerEntry(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - age.toNanos()));
        return then == null ? 0 : then.getValue()[partition];
    }

    LastBatches lastBatches() {
        return lastBatches;
    }

    long acknowledged(int partition) {
        return acknowledged.get(partition);
    }

    long acknowledged() {
        long sum = 0;
        for (int partition = 0; partition < acknowledged.length(); partition++) {
            sum += acknowledged.get(partition);
        }
        return sum;
    }

    /** Marks the end of the ramp-up, when all clients are running and faults may begin. */
    void endRampUp() {
        acknowledgedInRampUp = acknowledged();
    }

    long acknowledgedAfterRampUp() {
        return acknowledged() - acknowledgedInRampUp;
    }

    /** @param finalRead the number of records in the final scans, which is added to the records read */
    VerifyResult.Counts counts(long finalRead) {
        return new VerifyResult.Counts(
                acknowledged(),
                deduplicated.sum(),
                operations.sum(),
                refused.sum(),
                unknown.sum(),
                read.sum() + finalRead);
    }
}
