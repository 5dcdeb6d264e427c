package io.raftlog.verify;

import io.raftlog.client.ProducerRecord;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** A client that consumes a topic, and writes its output in transactions. */
public interface Processor {
    /**
     * Reads a topic as a member of a group, and writes the function's output for each record exactly once. Returns when
     * {@code running} becomes false.
     *
     * @param member a name that is unique in the group. A later member with the same name replaces this one
     * @param pause the time that is added between two commits
     * @param function maps a record to its output. It may be called from several threads, and is called again for a
     *     record whose output was not committed
     */
    void process(
            String group,
            String member,
            String topic,
            Duration pause,
            Function<ReadRecord, List<ProducerRecord<byte[], byte[]>>> function,
            BooleanSupplier running)
            throws InterruptedException;
}
