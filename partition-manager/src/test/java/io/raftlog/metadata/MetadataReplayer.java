package io.raftlog.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.Command;
import io.raftlog.raft.EntryPosition;
import io.raftlog.replay.RecordedLog;
import java.nio.ByteBuffer;
import java.util.stream.Collectors;

/** Applies the entries of a {@link RecordedLog} to a {@link MetadataState}. */
final class MetadataReplayer implements RecordedLog.Replica {
    private MetadataState state = new MetadataState();

    MetadataState state() {
        return state;
    }

    @Override
    public String apply(byte[] command) {
        Command decoded;
        try {
            decoded = MetadataCodec.decodeCommand(ByteBuffer.wrap(command));
        } catch (RuntimeException e) {
            return "invalid"; // A follower does not append such an entry.
        }
        MetadataReply reply = state.apply(decoded);
        return switch (reply) {
            case MetadataReply.Done done -> "version=" + done.version();
            case MetadataReply.ProducerIds ids -> "ids=" + ids.first() + ".." + ids.end();
            case MetadataReply.GroupLogEnd end -> "end=" + end.offset();
            case MetadataReply.Transactions all ->
                all.replies().stream().map(MetadataReplayer::text).collect(Collectors.joining(",", "[", "]"));
            default -> ((MetadataReply.Refused) reply).refusal().code().label();
        };
    }

    private static String text(TransactionReply reply) {
        if (reply instanceof TransactionReply.Begun begun) {
            return begun.producerId() + "/" + begun.epoch();
        }
        return reply instanceof TransactionReply.Refused refused
                ? refused.refusal().code().label()
                : "done";
    }

    @Override
    public byte[] snapshot() {
        return snapshot(state);
    }

    static byte[] snapshot(MetadataState of) {
        GroupLogImage groups = of.groupLog();
        return ByteString.copyFrom(MetadataSnapshotCodec.encode(new MetadataSnapshot(
                        new EntryPosition(1, 1),
                        of.image(),
                        new GroupLogImage(groups.epoch(), groups.endOffset(), groups.inOrder()),
                        of.transactions().all(),
                        of.transactionSenders())))
                .toByteArray();
    }

    @Override
    public void restore(byte[] snapshot) {
        state = new MetadataState(MetadataSnapshotCodec.decode(ByteBuffer.wrap(snapshot)));
    }

    @Override
    public String describe(byte[] command) {
        try {
            return Command.parseFrom(command).toString();
        } catch (InvalidProtocolBufferException e) {
            return e.toString();
        }
    }
}
