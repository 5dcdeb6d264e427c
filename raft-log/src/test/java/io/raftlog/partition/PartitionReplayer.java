package io.raftlog.partition;

import com.google.protobuf.ByteString;
import io.raftlog.raft.EntryPosition;
import io.raftlog.replay.RecordedLog;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Applies the entries of a {@link RecordedLog} to a {@link PartitionState}. A partition's commands have no reply, because
 * the leader has decided before it proposes. The offsets that readers see take its place.
 */
final class PartitionReplayer implements RecordedLog.Replica {
    /**
     * An entry of 0.9.0's log that {@link PartitionRecorder} has damaged: the tenth byte of a varint has the continuation
     * bit. Protobuf ignored that bit before 4.37, and now refuses it. No real log has such a varint, because a leader
     * serializes each command itself and accepts no forwarded one.
     */
    private static final byte[] OVERLONG_VARINT = queueChangeWithTenthByte("ff");

    private static final byte[] AS_THE_RELEASE_READ_IT = queueChangeWithTenthByte("01");

    private PartitionState state = new PartitionState();

    private static byte[] queueChangeWithTenthByte(String hex) {
        return HexFormat.of()
                .parseHex("010500000000000000010a280a046a6f62731028220f08ffffffffffffffffff0110011801"
                        + "220d08ffffffffffffffffff" + hex + "1001");
    }

    PartitionState state() {
        return state;
    }

    @Override
    public String apply(byte[] recorded) {
        byte[] command = Arrays.equals(recorded, OVERLONG_VARINT) ? AS_THE_RELEASE_READ_IT : recorded;
        try {
            PartitionLogCommand decoded = PartitionLogCommandCodec.decode(ByteBuffer.wrap(command));
            if (decoded instanceof PartitionLogCommand.AppendBatches append && !EntryValidation.isWritable(append)) {
                return "invalid";
            }
            state.evolve(decoded);
        } catch (IllegalArgumentException e) {
            return "invalid"; // A follower does not append such an entry.
        } catch (IllegalStateException e) {
            return "halted";
        }
        return "start=" + state.logStartOffset() + ",stable=" + state.lastStableOffset() + ",end=" + state.nextOffset();
    }

    @Override
    public byte[] snapshot() {
        return ByteString.copyFrom(PartitionCheckpointCodec.encode(state.checkpoint(new EntryPosition(1, 1))))
                .toByteArray();
    }

    @Override
    public void restore(byte[] snapshot) {
        state = PartitionState.of(PartitionCheckpointCodec.decode(ByteBuffer.wrap(snapshot)));
    }

    @Override
    public String describe(byte[] command) {
        try {
            return PartitionLogCommandCodec.decode(ByteBuffer.wrap(command)).toString();
        } catch (IllegalArgumentException e) {
            return e.toString();
        }
    }
}
