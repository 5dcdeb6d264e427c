package io.raftlog.raft.ratis;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A proposal made in this process. Only {@code command} is written to the Raft log. The state machine stores
 * {@code data}, such as record batches, in its own files.
 *
 * <p>Immutable.
 */
public record Proposal(ByteString command, ByteString data) implements Message {
    static Proposal of(ByteBuffer command, List<ByteBuffer> data) {
        return new Proposal(Bytes.share(command), Bytes.share(data));
    }

    /** Converts a Ratis message. A proposal forwarded by another node has a command but no data. */
    public static Proposal of(Message message) {
        return message instanceof Proposal p ? p : new Proposal(message.getContent(), ByteString.EMPTY);
    }

    @Override
    public ByteString getContent() {
        return command.concat(data);
    }

    @Override
    public int size() {
        return command.size() + data.size();
    }
}
