package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.raft.transport.CoalescedHeartbeat.Led;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Positive;
import net.jqwik.api.constraints.Size;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

class CoalescedHeartbeatProperties {
    @Property
    void aHeartbeatIsReadAsItWasWritten(@ForAll @Positive int leader, @ForAll @Size(max = 20) List<Long> terms)
            throws IOException {
        List<Led> groups = IntStream.range(0, terms.size())
                .mapToObj(i -> new Led(RaftGroupId.valueOf(new UUID(17, i + 1L)), terms.get(i)))
                .toList();
        var heartbeat = new CoalescedHeartbeat(PeerIds.of(leader), groups);

        assertThat(CoalescedHeartbeat.read(heartbeat.toBytes(), leader)).isEqualTo(heartbeat);
        assertThatThrownBy(() -> CoalescedHeartbeat.read(heartbeat.toBytes(), leader == 1 ? 2 : 1))
                .hasMessageContaining("another sender");
    }

    @Property
    void aResponseIsReadAsItWasWritten(@ForAll @Size(max = 100) List<Boolean> followed) {
        var bits = new BitSet();
        IntStream.range(0, followed.size()).forEach(i -> bits.set(i, followed.get(i)));

        assertThat(CoalescedHeartbeat.readResponse(CoalescedHeartbeat.response(bits)))
                .isEqualTo(bits);
    }

    @Property
    void arbitraryBytesAreDecodedOrRejected(@ForAll @Size(max = 64) byte[] bytes) {
        ByteString hostile = ByteString.copyFrom(bytes);
        try {
            assertThat(CoalescedHeartbeat.read(hostile, 1).toBytes()).isEqualTo(hostile);
        } catch (IOException refused) {
            assertThat(refused).hasMessageContaining(bytes.length + " bytes");
        }
    }
}
