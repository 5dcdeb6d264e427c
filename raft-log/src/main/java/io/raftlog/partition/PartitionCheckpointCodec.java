package io.raftlog.partition;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftlog.partition.PartitionCheckpoint.Producer;
import io.raftlog.partition.v1.StoredCheckpoint;
import io.raftlog.raft.EntryPosition;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/** Serializes the content of a checkpoint file; see {@code checkpoint.proto}. */
public final class PartitionCheckpointCodec {

    private PartitionCheckpointCodec() {}

    public static ByteBuffer encode(PartitionCheckpoint checkpoint) {
        StoredCheckpoint.Builder stored = StoredCheckpoint.newBuilder()
                .setTerm(checkpoint.applied().term())
                .setIndex(checkpoint.applied().index())
                .setNextOffset(checkpoint.nextOffset())
                .setLogStartOffset(checkpoint.logStartOffset());
        for (EpochStart epoch : checkpoint.epochs()) {
            stored.addEpochsBuilder().setEpoch(epoch.epoch()).setStartOffset(epoch.startOffset());
        }
        var bytes = new ByteArrayOutputStream();
        bytes.writeBytes(stored.build().toByteArray());
        // Concatenated messages are parsed as one. So only one producer at a time takes heap as a message.
        for (Producer producer : checkpoint.producers()) {
            bytes.writeBytes(
                    stored.clear().addProducers(toProto(producer)).build().toByteArray());
        }
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    private static StoredCheckpoint.Producer toProto(Producer producer) {
        StoredCheckpoint.Producer.Builder stored = StoredCheckpoint.Producer.newBuilder()
                .setId(producer.id())
                .setEpoch(producer.epoch())
                .setLastTimestamp(producer.lastTimestamp());
        for (RecentBatch batch : producer.newest()) {
            stored.addBatchesBuilder()
                    .setBaseSequence(batch.baseSequence())
                    .setCount(batch.count())
                    .setBaseOffset(batch.baseOffset());
        }
        LatestTransaction latest = producer.transaction();
        if (latest != null) {
            stored.getTransactionBuilder()
                    .setNumber(latest.number())
                    .setFirstOffset(latest.firstOffset())
                    .setMarkerOffset(latest.markerOffset());
        }
        return stored.build();
    }

    /**
     * Decodes a checkpoint. Only the file's length and CRC show that the content is complete.
     *
     * @throws IllegalArgumentException if the content is malformed
     */
    public static PartitionCheckpoint decode(ByteBuffer content) {
        try {
            StoredCheckpoint stored =
                    DiscardUnknownFieldsParser.wrap(StoredCheckpoint.parser()).parseFrom(content.duplicate());
            return new PartitionCheckpoint(
                    new EntryPosition(stored.getTerm(), stored.getIndex()),
                    stored.getNextOffset(),
                    stored.getLogStartOffset(),
                    stored.getEpochsList().stream()
                            .map(epoch -> new EpochStart(epoch.getEpoch(), epoch.getStartOffset()))
                            .toList(),
                    stored.getProducersList().stream()
                            .map(PartitionCheckpointCodec::fromProto)
                            .toList());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not a checkpoint: " + e.getMessage(), e);
        }
    }

    private static Producer fromProto(StoredCheckpoint.Producer stored) {
        StoredCheckpoint.Transaction latest = stored.getTransaction();
        return new Producer(
                stored.getId(),
                (short) stored.getEpoch(),
                stored.getBatchesList().stream()
                        .map(batch -> new RecentBatch(batch.getBaseSequence(), batch.getCount(), batch.getBaseOffset()))
                        .toList(),
                stored.hasTransaction()
                        ? new LatestTransaction(latest.getNumber(), latest.getFirstOffset(), latest.getMarkerOffset())
                        : null,
                stored.getLastTimestamp());
    }
}
