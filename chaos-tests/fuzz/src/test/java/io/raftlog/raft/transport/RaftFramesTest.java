package io.raftlog.raft.transport;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.fault.hostile.Bytes;
import io.raftlog.fault.hostile.RaftFrames;
import io.raftlog.raft.DirectoryEpoch;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;

/**
 * Checks that the frames for attack tests use the current encoding. A node would refuse outdated frames, and the attack
 * tests would pass without testing anything.
 */
class RaftFramesTest {
    @Test
    void theTransportReadsForgedFrames() throws IOException {
        UUID group = RaftFrames.metadataGroup("c");
        byte[] forged = Bytes.concat(RaftFrames.open("c", 2), RaftFrames.append(group, 2, 1, 7));
        ByteBuf in = Unpooled.wrappedBuffer(forged).skipBytes(Long.BYTES);
        var decoder = new FrameDecoder();

        Frame handshake = requireNonNull(decoder.next(in, FrameDecoder.Memory.UNLIMITED));
        Frame frame = requireNonNull(decoder.next(in, FrameDecoder.Memory.UNLIMITED));

        assertThat(handshake.kind()).isEqualTo(FrameKind.IDENTIFY);
        assertThat(Handshake.read(handshake.bytes()))
                .isEqualTo(new Handshake("c", Optional.empty(), 2, 0, DirectoryEpoch.NONE));
        assertThat(frame.kind()).isEqualTo(FrameKind.APPEND);
        var append = AppendEntriesRequestProto.parseFrom(frame.bytes());
        RaftMessages.checkEnvelope(append.getServerRequest(), 2, 1);
        assertThat(append.getLeaderTerm()).isEqualTo(7);
        assertThat(ProtoUtils.toRaftGroupId(append.getServerRequest().getRaftGroupId())
                        .getUuid())
                .isEqualTo(HostedMetadataGroup.groupIdOf("c"));
    }
}
