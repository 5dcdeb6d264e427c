package io.raftlog.tools.backup;

import io.raftlog.client.RaftlogClient;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.Sequences;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Partition;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * Writes the records of one backed-up partition to a new partition, at their original offsets. Gaps in the offsets are
 * filled with empty batches.
 *
 * <p>Confined to one thread.
 */
final class PartitionRestore {
    private static final int MAX_REQUEST_BATCHES = 1000;
    private static final int MAX_REQUEST_BYTES = 1 << 20;

    private final RaftlogClient client;
    private final PartitionId id;
    private final TopicPartition name;
    private final long producerId;
    private final IntConsumer onWritten;
    private final List<ByteBuffer> request = new ArrayList<>();
    private int requestBytes;
    private int sequence;
    private boolean stopped;
    /** The offset after the last batch that was sent or added to the pending request. */
    private long next;

    /**
     * Prepares the restore of one partition.
     *
     * @param producerId a producer id that was never used for this partition
     * @param onWritten called with the number of bytes of each append
     */
    PartitionRestore(
            RaftlogClient client, PartitionId id, TopicPartition name, long producerId, IntConsumer onWritten) {
        this.client = client;
        this.id = id;
        this.name = name;
        this.producerId = producerId;
        this.onWritten = onWritten;
    }

    /**
     * Restores the partition. If an earlier restore was interrupted, this one resumes at the partition's end offset.
     *
     * @param shouldSkip decides whether to skip an invalid batch, which leaves a gap in the offsets. If it returns
     *     false, the restore stops before that batch and can be resumed later
     */
    void run(Partition source, Path folder, Predicate<String> shouldSkip) throws Exception {
        next = Workers.await(client.admin().copies().endOffset(id));
        if (next > source.end()) {
            throw CommandFailure.failed(
                    name + " ends at offset " + next + ", and at " + source.end() + " in the backup",
                    "delete the topic, and restore it again:  " + ShellCommand.of("topic delete", name.topic()));
        }
        for (RecordFile file : source.files()) {
            if (file.end() > next) {
                file.read(folder, batch -> {
                    if (!stopped && batch.nextOffset() > next) {
                        add(batch, file.invalid(folder, batch), shouldSkip);
                    }
                });
            }
            if (stopped) {
                send();
                return;
            }
        }
        skipTo(source.end());
        send();
        if (source.first() > 0) {
            Workers.await(client.admin().trim(name, source.first()));
        }
    }

    private void add(RecordBatch batch, Optional<String> invalid, Predicate<String> shouldSkip) throws Exception {
        if (invalid.isPresent()) {
            stopped = !shouldSkip.test(invalid.get());
        } else {
            skipTo(batch.baseOffset());
            put(batch);
        }
    }

    private void skipTo(long offset) throws Exception {
        while (next < offset) {
            long end = Math.min(offset, next + Integer.MAX_VALUE);
            put(RecordBatch.of(EmptyBatch.spanning(next, end, RecordBatch.NO_LEADER_EPOCH)));
        }
    }

    private void put(RecordBatch batch) throws Exception {
        if (request.size() == MAX_REQUEST_BATCHES || requestBytes + batch.sizeInBytes() > MAX_REQUEST_BYTES) {
            send();
        }
        request.add(batch.writtenBy(producerId, (short) 0, sequence));
        requestBytes += batch.sizeInBytes();
        sequence = Sequences.plus(sequence, batch.offsets());
        next = batch.nextOffset();
    }

    private void send() throws Exception {
        if (request.isEmpty()) {
            return;
        }
        long end = Workers.await(client.admin().copies().append(id, List.copyOf(request)));
        if (end != next) {
            throw CommandFailure.failed(
                    "another producer writes to " + name + ": its end is offset " + end + " instead of " + next,
                    "stop the writers, delete the topic, and restore it again:  "
                            + ShellCommand.of("topic delete", name.topic()));
        }
        onWritten.accept(requestBytes);
        request.clear();
        requestBytes = 0;
    }
}
