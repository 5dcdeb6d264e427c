package io.raftlog.verify;

import io.raftlog.client.ProducerRecord;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Processes a topic in transactions. */
public interface Processor {
    /**
     * Reads a topic as a member of a group, and writes what the function makes of each record, exactly once. Works until it is told to
     * stop.
     *
     * @param member unique in the group; the next one with this name continues
     * @param function called by several threads, and again for records whose output was not committed
     */
    void process(
            String group,
            String member,
            String topic,
            Function<ReadRecord, List<ProducerRecord<byte[], byte[]>>> function,
            BooleanSupplier running)
            throws InterruptedException;
}
