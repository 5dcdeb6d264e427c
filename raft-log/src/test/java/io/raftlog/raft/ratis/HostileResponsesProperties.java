package io.raftlog.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.hostile.Garbled;
import java.nio.ByteBuffer;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Decodes damaged responses to proposals. */
class HostileResponsesProperties {
    @Property
    void aDamagedResponseIsDecodedOrRejected(@ForAll("responses") byte[] bytes) {
        try {
            assertThat(ProposalResponse.decode(ByteString.copyFrom(bytes))).isNotNull();
        } catch (IllegalArgumentException refused) {
            assertThat(refused).hasMessageMatching("(?s).+");
        }
    }

    @Example
    void aLeaderHintWithAnInvalidAddressIsRejected() {
        for (String invalid : List.of("nowhere", "no_where:9501", "10.0.0.4:0")) {
            ByteString response = new ProposalResponse.NotLeader(2, invalid).encode();

            assertThatThrownBy(() -> ProposalResponse.decode(response))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(invalid);
        }
    }

    @Provide
    Arbitrary<byte[]> responses() {
        return Garbled.of(Arbitraries.of(
                        new ProposalResponse.Applied(ByteBuffer.wrap(new byte[] {1, 2, 3})),
                        new ProposalResponse.Rejected("overloaded"),
                        new ProposalResponse.NotLeader(2, "10.0.0.4:9401"),
                        new ProposalResponse.NotLeader(0, ""))
                .map(response -> response.encode().toByteArray()));
    }
}
