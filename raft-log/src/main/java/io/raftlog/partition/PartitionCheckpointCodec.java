package io.raftlog.partition;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.partition.v1.StoredCheckpoint;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;

/** Serializes the content of a checkpoint file; see {@code checkpoint.proto}. */
public final class PartitionCheckpointCodec {

    private PartitionCheckpointCodec() {}

    public static ByteBuffer encode(PartitionCheckpoint checkpoint) {
        StoredCheckpoint.Builder stored = StoredCheckpoint.newBuilder()
                .setTerm(checkpoint.applied().term())
                .setIndex(checkpoint.applied().index())
                .setNextOffset(checkpoint.nextOffset())
                .setLogStartOffset(checkpoint.logStartOffset())
                .setTruncatedTerm(checkpoint.truncatedTerm());
        if (checkpoint.compactionLimit() != PartitionCheckpoint.NO_COMPACTION_LIMIT) {
            stored.setCompactionLimit(checkpoint.compactionLimit());
        }
        for (EpochStart epoch : checkpoint.epochs()) {
            stored.addEpochsBuilder().setEpoch(epoch.epoch()).setStartOffset(epoch.startOffset());
        }
        stored.setProducers(checkpoint.producers().toProto());
        if (checkpoint.queues().getSerializedSize() > 0) {
            stored.setQueues(checkpoint.queues());
        }
        if (!checkpoint.remote().equals(RemoteSegments.NONE)) {
            stored.setRemote(checkpoint.remote().toProto());
        }
        return ByteBuffer.wrap(stored.build().toByteArray());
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
                    ProducerTable.of(stored.getProducers()),
                    stored.getQueues(),
                    stored.getTruncatedTerm(),
                    stored.hasCompactionLimit() ? stored.getCompactionLimit() : PartitionCheckpoint.NO_COMPACTION_LIMIT,
                    RemoteSegments.of(stored.getRemote()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not a checkpoint: " + e.getMessage(), e);
        }
    }
}
