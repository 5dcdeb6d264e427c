package io.raftlog.partition;

import io.raftlog.partition.PartitionCheckpoint.Producer;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.RecordBatch;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The content of a checkpoint file, big endian. Each field is followed by its size in bytes. A plural such as
 * {@code epochs} is the length of the list that follows, and -2 and -3 are literal values that identify the layout:
 *
 * <pre>
 *   term 8 | index 8 | next offset 8 | log start offset 8 | epochs 4 | epoch… | producers 4 | producer…
 *   epoch:     epoch 4 | start offset 8
 *   producer:  id 8 | epoch 2 | batches 4 | batch…
 *   batch:     base sequence 4 | count 4 | base offset 8
 *
 *   format 2:  -2 8 | all of format 1 | transactions 4 | transaction…
 *   transaction:  index of its producer in the list above 4 | number 8 | first offset 8 | marker offset 8
 *
 *   if a producer has a timestamp:  -3 8 | all of the above | last timestamp 8 of each producer
 * </pre>
 *
 * Format 2 is written only if a producer had a transaction, which requires cluster level 2.
 */
public final class PartitionCheckpointCodec {
    private static final int FORMAT_WITHOUT_TRANSACTIONS = 1;
    private static final int FORMAT_WITH_TRANSACTIONS = 2;
    /**
     * The first value of a checkpoint that includes transactions. Format 1 begins with a term, which is never negative,
     * so the two formats cannot be confused.
     */
    private static final long HAS_TRANSACTIONS = -2;

    private static final long HAS_TIMESTAMPS = -3;

    private static final int PREFIX_BYTES = 4 * Long.BYTES;
    private static final int EPOCH_BYTES = Integer.BYTES + Long.BYTES;
    private static final int PRODUCER_BYTES = Long.BYTES + Short.BYTES + Integer.BYTES;
    private static final int BATCH_BYTES = Integer.BYTES + Integer.BYTES + Long.BYTES;
    private static final int TRANSACTION_BYTES = Integer.BYTES + 3 * Long.BYTES;

    private PartitionCheckpointCodec() {}

    /** The oldest format that can represent the checkpoint. */
    static int formatOf(PartitionCheckpoint checkpoint) {
        return transactionsIn(checkpoint) == 0 ? FORMAT_WITHOUT_TRANSACTIONS : FORMAT_WITH_TRANSACTIONS;
    }

    private static int transactionsIn(PartitionCheckpoint checkpoint) {
        return (int) checkpoint.producers().stream()
                .filter(producer -> producer.transaction() != null)
                .count();
    }

    public static ByteBuffer encode(PartitionCheckpoint checkpoint) {
        ByteBuffer out = ByteBuffer.allocate(sizeOf(checkpoint));
        if (hasTimestamps(checkpoint.producers())) {
            out.putLong(HAS_TIMESTAMPS);
        }
        boolean hasTransactions = transactionsIn(checkpoint) > 0;
        if (hasTransactions) {
            out.putLong(HAS_TRANSACTIONS);
        }
        out.putLong(checkpoint.applied().term())
                .putLong(checkpoint.applied().index())
                .putLong(checkpoint.nextOffset())
                .putLong(checkpoint.logStartOffset())
                .putInt(checkpoint.epochs().size());
        for (EpochStart epoch : checkpoint.epochs()) {
            out.putInt(epoch.epoch()).putLong(epoch.startOffset());
        }
        out.putInt(checkpoint.producers().size());
        for (Producer producer : checkpoint.producers()) {
            out.putLong(producer.id())
                    .putShort(producer.epoch())
                    .putInt(producer.newest().size());
            for (RecentBatch batch : producer.newest()) {
                out.putInt(batch.baseSequence()).putInt(batch.count()).putLong(batch.baseOffset());
            }
        }
        if (hasTransactions) {
            putTransactions(out, checkpoint);
        }
        if (hasTimestamps(checkpoint.producers())) {
            checkpoint.producers().forEach(producer -> out.putLong(producer.lastTimestamp()));
        }
        return out.flip();
    }

    private static boolean hasTimestamps(List<Producer> producers) {
        return producers.stream().anyMatch(producer -> producer.lastTimestamp() != RecordBatch.NO_TIMESTAMP);
    }

    private static void putTransactions(ByteBuffer out, PartitionCheckpoint checkpoint) {
        out.putInt(transactionsIn(checkpoint));
        for (int i = 0; i < checkpoint.producers().size(); i++) {
            LatestTransaction latest = checkpoint.producers().get(i).transaction();
            if (latest != null) {
                out.putInt(i)
                        .putLong(latest.number())
                        .putLong(latest.firstOffset())
                        .putLong(latest.markerOffset());
            }
        }
    }

    private static int sizeOf(PartitionCheckpoint checkpoint) {
        int batches = checkpoint.producers().stream()
                .mapToInt(producer -> producer.newest().size())
                .sum();
        int transactions = transactionsIn(checkpoint);
        return PREFIX_BYTES
                + Integer.BYTES
                + checkpoint.epochs().size() * EPOCH_BYTES
                + Integer.BYTES
                + checkpoint.producers().size() * PRODUCER_BYTES
                + batches * BATCH_BYTES
                + (hasTimestamps(checkpoint.producers())
                        ? (1 + checkpoint.producers().size()) * Long.BYTES
                        : 0)
                + (transactions == 0 ? 0 : Long.BYTES + Integer.BYTES + transactions * TRANSACTION_BYTES);
    }

    /**
     * Decodes a checkpoint.
     *
     * @throws IllegalArgumentException if the content is malformed
     */
    public static PartitionCheckpoint decode(ByteBuffer content) {
        ByteBuffer in = content.duplicate();
        try {
            boolean hasTimestamps = skip(in, HAS_TIMESTAMPS);
            boolean hasTransactions = skip(in, HAS_TRANSACTIONS);
            var applied = new EntryPosition(in.getLong(), in.getLong());
            long nextOffset = in.getLong();
            long logStartOffset = in.getLong();
            List<EpochStart> epochs = epochs(in);
            List<Producer> producers = producers(in);
            if (hasTransactions) {
                readTransactions(in, producers);
            }
            if (hasTimestamps) {
                readTimestamps(in, producers);
            }
            var checkpoint = new PartitionCheckpoint(applied, nextOffset, logStartOffset, epochs, producers);
            if (in.hasRemaining()) {
                throw new IllegalArgumentException("checkpoint with " + in.remaining() + " bytes too many");
            }
            return checkpoint;
        } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("checkpoint of " + content.remaining() + " bytes is cut short", e);
        }
    }

    /** Consumes the next long if it equals {@code mark}, and returns whether it did. */
    private static boolean skip(ByteBuffer in, long mark) {
        boolean found = in.getLong(in.position()) == mark;
        if (found) {
            in.getLong();
        }
        return found;
    }

    private static List<EpochStart> epochs(ByteBuffer in) {
        var epochs = new ArrayList<EpochStart>();
        for (int left = count(in, EPOCH_BYTES); left > 0; left--) {
            epochs.add(new EpochStart(in.getInt(), in.getLong()));
        }
        return epochs;
    }

    private static List<Producer> producers(ByteBuffer in) {
        var producers = new ArrayList<Producer>();
        for (int left = count(in, PRODUCER_BYTES); left > 0; left--) {
            long id = in.getLong();
            short epoch = in.getShort();
            var newest = new ArrayList<RecentBatch>();
            for (int batches = count(in, BATCH_BYTES); batches > 0; batches--) {
                newest.add(new RecentBatch(in.getInt(), in.getInt(), in.getLong()));
            }
            producers.add(new Producer(id, epoch, newest));
        }
        return producers;
    }

    private static void readTransactions(ByteBuffer in, List<Producer> producers) {
        int count = count(in, TRANSACTION_BYTES);
        int last = -1;
        for (int left = count; left > 0; left--) {
            int index = in.getInt();
            if (index <= last || index >= producers.size()) {
                throw new IllegalArgumentException("checkpoint with a transaction of producer " + index + " after "
                        + last + ", of " + producers.size());
            }
            last = index;
            Producer producer = producers.get(index);
            producers.set(
                    index,
                    new Producer(
                            producer.id(),
                            producer.epoch(),
                            producer.newest(),
                            new LatestTransaction(in.getLong(), in.getLong(), in.getLong())));
        }
        if (count == 0) {
            throw new IllegalArgumentException("checkpoint with an empty list of transactions");
        }
    }

    private static void readTimestamps(ByteBuffer in, List<Producer> producers) {
        producers.replaceAll(
                each -> new Producer(each.id(), each.epoch(), each.newest(), each.transaction(), in.getLong()));
        if (!hasTimestamps(producers)) {
            throw new IllegalArgumentException("checkpoint with an empty list of timestamps");
        }
    }

    private static int count(ByteBuffer in, int bytesEach) {
        int count = in.getInt();
        if (count < 0 || count > in.remaining() / bytesEach) {
            throw new IllegalArgumentException("checkpoint with a list of " + count + " is cut short");
        }
        return count;
    }
}
