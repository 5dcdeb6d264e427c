package io.raftlog.partition;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftlog.format.Format;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.PartitionLogCommand.ChangeQueues;
import io.raftlog.partition.PartitionLogCommand.ChangeRemote;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.partition.PartitionLogCommand.LimitCompaction;
import io.raftlog.partition.PartitionLogCommand.Truncate;
import io.raftlog.partition.v1.QueueChanges;
import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.record.TransactionMarker;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the commands of a partition's Raft log, big endian. Each field is followed by its size in bytes. A plural
 * such as {@code batches} is the length of the list that follows:
 *
 * <pre>
 *   version 1 | kind 1 | term 8 | append:  base offset 8 | batches 4 | batch… | part… | owner…
 *                               | advance: offset 8
 *                               | barrier: nothing
 *                               | forget:  offset 8
 *                               | queues:  QueueChanges in Protocol Buffers
 *                               | truncate, limit compaction: offset 8
 *                               | remote:  RemoteChange in Protocol Buffers
 *   batch:  size 4 | count 4 | crc 4 | max timestamp 8 | producer id 8 | producer epoch 2 | base sequence 4
 *   part:   index of the batch in the list above 4 | number 8 | kind 1 | first offset 8 | last stable offset 8
 *           kind: 0 records, 1 commit, 2 abort; the two offsets are 0 for records
 *   owner:  complement of the batch's index 4 | length 2 | principal in UTF-8
 * </pre>
 *
 * Each batch of a transaction has a part. An owner begins with a negative number, unlike a part. The versions are
 * those of {@link Format#PARTITION_COMMAND}.
 */
final class PartitionLogCommandCodec {

    private static final byte APPEND = 1;
    private static final byte ADVANCE_LOG_START = 2;
    private static final byte BARRIER = 3;
    private static final byte FORGET_PRODUCERS = 4;
    private static final byte CHANGE_QUEUES = 5;
    private static final byte TRUNCATE = 6;
    private static final byte LIMIT_COMPACTION = 7;
    private static final byte CHANGE_REMOTE = 8;
    private static final byte RECORDS = 0;
    private static final byte COMMIT = 1;
    private static final byte ABORT = 2;
    private static final int PREFIX_BYTES = 1 + 1 + Long.BYTES;
    private static final int BATCH_BYTES = 4 + 4 + 4 + 8 + 8 + 2 + 4;
    private static final int PART_BYTES = 4 + 8 + 1 + 8 + 8;
    private static final int OWNER_BYTES = 4 + 2;
    static final int MAX_COMMAND_BYTES = 128 << 10;
    /** The maximum number of bytes that the metadata of all batches may take in one command; see {@link #sizeOf}. */
    static final int MAX_BATCHES_BYTES = MAX_COMMAND_BYTES - PREFIX_BYTES - Long.BYTES - Integer.BYTES;
    /** Largest number of batches in one command, if none has a transaction or an owner. */
    static final int MAX_BATCHES = MAX_BATCHES_BYTES / BATCH_BYTES;

    private PartitionLogCommandCodec() {}

    /** Bytes that a batch takes in a command. */
    static int sizeOf(BatchMeta batch) {
        return BATCH_BYTES
                + (batch.transaction() == null ? 0 : PART_BYTES)
                + (batch.owner().isEmpty() ? 0 : OWNER_BYTES + batch.owner().getBytes(UTF_8).length);
    }

    /** @param clusterLevel the current cluster level, which selects a format that all replicas can read */
    static ByteBuffer encode(PartitionLogCommand command, int clusterLevel) {
        byte version = (byte) Format.PARTITION_COMMAND.at(clusterLevel);
        return command.match(new PartitionLogCommand.Cases<>() {
            @Override
            public ByteBuffer appendBatches(AppendBatches append) {
                var out = begin(
                        version,
                        APPEND,
                        append.term(),
                        Long.BYTES
                                + Integer.BYTES
                                + append.batches().stream()
                                        .mapToInt(PartitionLogCommandCodec::sizeOf)
                                        .sum());
                out.putLong(append.baseOffset()).putInt(append.batches().size());
                append.batches().forEach(batch -> put(out, batch));
                putParts(out, append.batches());
                putOwners(out, append.batches());
                return out.flip();
            }

            @Override
            public ByteBuffer advanceLogStart(AdvanceLogStart advance) {
                return begin(version, ADVANCE_LOG_START, advance.term(), Long.BYTES)
                        .putLong(advance.offset())
                        .flip();
            }

            @Override
            public ByteBuffer barrier(Barrier barrier) {
                return begin(version, BARRIER, barrier.term(), 0).flip();
            }

            @Override
            public ByteBuffer forgetProducers(ForgetProducers forget) {
                return begin(version, FORGET_PRODUCERS, forget.term(), Long.BYTES)
                        .putLong(forget.belowOffset())
                        .flip();
            }

            @Override
            public ByteBuffer changeQueues(ChangeQueues change) {
                byte[] changes = change.changes().toByteArray();
                return begin(version, CHANGE_QUEUES, change.term(), changes.length)
                        .put(changes)
                        .flip();
            }

            @Override
            public ByteBuffer truncate(Truncate truncate) {
                return begin(version, TRUNCATE, truncate.term(), Long.BYTES)
                        .putLong(truncate.offset())
                        .flip();
            }

            @Override
            public ByteBuffer limitCompaction(LimitCompaction limit) {
                return begin(version, LIMIT_COMPACTION, limit.term(), Long.BYTES)
                        .putLong(limit.offset())
                        .flip();
            }

            @Override
            public ByteBuffer changeRemote(ChangeRemote remote) {
                byte[] change = remote.change().toByteArray();
                return begin(version, CHANGE_REMOTE, remote.term(), change.length)
                        .put(change)
                        .flip();
            }
        });
    }

    private static ByteBuffer begin(byte version, byte kind, long term, int bodyBytes) {
        return ByteBuffer.allocate(PREFIX_BYTES + bodyBytes)
                .put(version)
                .put(kind)
                .putLong(term);
    }

    private static void put(ByteBuffer out, BatchMeta batch) {
        out.putInt(batch.sizeBytes())
                .putInt(batch.count())
                .putInt(batch.crc())
                .putLong(batch.maxTimestamp())
                .putLong(batch.producerId())
                .putShort(batch.producerEpoch())
                .putInt(batch.baseSequence());
    }

    private static void putParts(ByteBuffer out, List<BatchMeta> batches) {
        for (int i = 0; i < batches.size(); i++) {
            TransactionPart part = batches.get(i).transaction();
            if (part != null) {
                TransactionMarker marker = part.marker();
                out.putInt(i)
                        .putLong(part.number())
                        .put(marker == null ? RECORDS : marker.committed() ? COMMIT : ABORT)
                        .putLong(marker == null ? 0 : marker.firstOffset())
                        .putLong(marker == null ? 0 : marker.lastStableOffset());
            }
        }
    }

    private static void putOwners(ByteBuffer out, List<BatchMeta> batches) {
        for (int i = 0; i < batches.size(); i++) {
            if (!batches.get(i).owner().isEmpty()) {
                byte[] owner = batches.get(i).owner().getBytes(UTF_8);
                out.putInt(~i).putShort((short) owner.length).put(owner);
            }
        }
    }

    /**
     * Decodes a command.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     * @throws io.raftlog.format.NewerCommandException if a later version of raftlog wrote them
     */
    static PartitionLogCommand decode(ByteBuffer bytes) {
        var in = bytes.duplicate();
        try {
            byte version = in.get();
            if (version < 1) {
                throw new IllegalArgumentException("partition command of version " + version);
            }
            Format.PARTITION_COMMAND.requireKnown(version);
            byte kind = in.get();
            long term = in.getLong();
            PartitionLogCommand command = switch (kind) {
                case APPEND -> append(term, in);
                case ADVANCE_LOG_START -> new AdvanceLogStart(term, in.getLong());
                case BARRIER -> new Barrier(term);
                case FORGET_PRODUCERS -> new ForgetProducers(term, in.getLong());
                case CHANGE_QUEUES ->
                    new ChangeQueues(term, version == 1 ? withoutLevel2(queueChanges(in)) : queueChanges(in));
                case TRUNCATE -> new Truncate(term, level2Offset(version, in));
                case LIMIT_COMPACTION -> new LimitCompaction(term, level2Offset(version, in));
                case CHANGE_REMOTE -> new ChangeRemote(term, remoteChange(version, in));
                default -> throw new IllegalArgumentException("partition command of unknown kind " + kind);
            };
            if (in.hasRemaining()) {
                throw new IllegalArgumentException("partition command with " + in.remaining() + " bytes too many");
            }

            return command;
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("partition command of " + bytes.remaining() + " bytes is cut short", e);
        }
    }

    private static long level2Offset(byte version, ByteBuffer in) {
        long offset = in.getLong();
        if (version < 2 || offset < 0) {
            throw new IllegalArgumentException("partition command of version " + version + " with offset " + offset);
        }
        return offset;
    }

    private static RemoteChange remoteChange(byte version, ByteBuffer in) {
        try {
            RemoteChange change = RemoteChange.parseFrom(in.slice());
            in.position(in.limit());
            if (version < 2 || !(change.hasAdded() || change.hasRestored())) {
                throw new IllegalArgumentException(
                        "partition command of version " + version + " with an unknown change of remote segments");
            }
            // A follower must refuse what it could not apply. The constructors check the offsets.
            if (change.hasAdded()) {
                RemoteSegment.of(change.getAdded());
            } else {
                RemoteSegments.of(change.getRestored().getOlder());
                if (change.getRestored().getLogStartOffset() < 0) {
                    throw new IllegalArgumentException("partition command with a negative log start offset");
                }
            }
            return change;
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("partition command with a malformed change of remote segments", e);
        }
    }

    private static QueueChanges queueChanges(ByteBuffer in) {
        try {
            QueueChanges changes = QueueChanges.parseFrom(in.slice());
            in.position(in.limit());
            return changes;
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("partition command with malformed changes of queues", e);
        }
    }

    /** Every release ignores the fields of level 2 in a command of version 1, so replicas would diverge if one read them. */
    private static QueueChanges withoutLevel2(QueueChanges changes) {
        QueueChanges.Builder known = changes.toBuilder();
        known.getChangesBuilderList()
                .forEach(change -> change.clearLevel()
                        .clearCopied()
                        .getRangesBuilderList()
                        .forEach(range -> range.clearExcused().clearSessionBound()));
        return known.build();
    }

    private static AppendBatches append(long term, ByteBuffer in) {
        long baseOffset = in.getLong();
        int count = in.getInt();
        if (count < 0 || count > in.remaining() / BATCH_BYTES) {
            throw new IllegalArgumentException("partition command with " + count + " batches is cut short");
        }
        var batches = new ArrayList<BatchMeta>(count);
        for (int i = 0; i < count; i++) {
            batches.add(new BatchMeta(
                    in.getInt(), in.getInt(), in.getInt(), in.getLong(), in.getLong(), in.getShort(), in.getInt()));
        }
        readParts(in, batches);
        readOwners(in, batches);
        return new AppendBatches(term, baseOffset, batches);
    }

    private static void readParts(ByteBuffer in, List<BatchMeta> batches) {
        int previous = -1;
        while (in.remaining() >= PART_BYTES && in.getInt(in.position()) >= 0) {
            int index = in.getInt();
            if (index <= previous || index >= batches.size()) {
                throw new IllegalArgumentException(
                        "partition command with a transaction of batch " + index + ", of " + batches.size());
            }
            previous = index;
            long number = in.getLong();
            byte kind = in.get();
            long firstOffset = in.getLong();
            long lastStableOffset = in.getLong();
            if (kind == RECORDS && (firstOffset != 0 || lastStableOffset != 0)) {
                throw new IllegalArgumentException("batch of records with the offsets of a transaction marker");
            }
            TransactionMarker marker = switch (kind) {
                case RECORDS -> null;
                case COMMIT, ABORT -> new TransactionMarker(kind == COMMIT, firstOffset, lastStableOffset);
                default -> throw new IllegalArgumentException("batch of unknown kind " + kind + " in a transaction");
            };
            batches.set(index, batches.get(index).in(new TransactionPart(number, marker)));
        }
    }

    private static void readOwners(ByteBuffer in, List<BatchMeta> batches) {
        while (in.remaining() >= OWNER_BYTES) {
            int index = ~in.getInt();
            byte[] owner = new byte[Short.toUnsignedInt(in.getShort())];
            if (index < 0 || index >= batches.size() || owner.length == 0) {
                throw new IllegalArgumentException(
                        "partition command with a malformed owner of batch " + index + ", of " + batches.size());
            }
            in.get(owner);
            batches.set(index, batches.get(index).ownedBy(new String(owner, UTF_8)));
        }
    }

    /** Whether an encoded command is a {@link Truncate}. */
    static boolean isTruncation(ByteBuffer bytes) {
        return bytes.remaining() > 1 && bytes.get(bytes.position() + 1) == TRUNCATE;
    }
}
