package io.raftlog.partition;

import com.google.protobuf.ByteString;
import io.raftlog.raft.EntryPosition;
import io.raftlog.replay.RecordedLog;
import java.nio.ByteBuffer;

/**
 * Applies the entries of a {@link RecordedLog} to a {@link PartitionState}. A partition's commands have no reply, because
 * the leader has decided before it proposes. The offsets that readers see take its place.
 */
final class PartitionReplayer implements RecordedLog.Replica {
    private PartitionState state = new PartitionState();

    PartitionState state() {
        return state;
    }

    @Override
    public String apply(byte[] command) {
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
