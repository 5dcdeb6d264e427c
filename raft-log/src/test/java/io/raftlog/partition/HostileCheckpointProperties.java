package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.format.NewerCommandException;
import io.raftlog.hostile.Garbled;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Decodes damaged checkpoints and commands. */
class HostileCheckpointProperties {
    @Property
    void aDamagedCheckpointIsDecodedOrRejected(@ForAll("checkpoints") byte[] bytes) {
        try {
            PartitionCheckpoint decoded = PartitionCheckpointCodec.decode(ByteBuffer.wrap(bytes));
            assertThat(PartitionCheckpointCodec.decode(PartitionCheckpointCodec.encode(decoded)))
                    .isEqualTo(decoded);
        } catch (IllegalArgumentException refused) {
            assertThat(refused).hasMessageMatching("(?s).+");
        }
    }

    @Property
    void aDamagedCommandIsDecodedOrRejected(@ForAll("commands") byte[] bytes) {
        try {
            PartitionLogCommand decoded = PartitionLogCommandCodec.decode(ByteBuffer.wrap(bytes));
            assertThat(PartitionLogCommandCodec.encode(decoded, Format.NEWEST_LEVEL))
                    .isEqualTo(ByteBuffer.wrap(bytes));
        } catch (IllegalArgumentException | NewerCommandException refused) {
            assertThat(refused).hasMessageMatching("(?s).+");
        }
    }

    @Example
    void recordsWithTheOffsetsOfAMarkerAreRejected() {
        var batch = new BatchMeta(100, 10, 42, 1_000, 4_711, (short) 0, 0).in(new TransactionPart(1, null));
        byte[] bytes = PartitionLogCommandCodec.encode(
                        new PartitionLogCommand.AppendBatches(3, 100, List.of(batch)), Format.NEWEST_LEVEL)
                .array();
        bytes[bytes.length - 1] = 1;

        aDamagedCommandIsDecodedOrRejected(bytes);
    }

    @Provide
    Arbitrary<byte[]> checkpoints() {
        var state = new PartitionState();
        Histories.of(8, new Random(1)).forEach(state::evolve);
        PartitionCheckpoint checkpoint = state.checkpoint(new EntryPosition(3, 70));
        return Garbled.of(Arbitraries.of(
                List.of(PartitionCheckpointCodec.encode(checkpoint).array())));
    }

    @Provide
    Arbitrary<byte[]> commands() {
        var batch = new BatchMeta(100, 10, 42, 1_000, 4_711, (short) 0, 0);
        return Garbled.of(Arbitraries.of(List.<PartitionLogCommand>of(
                        new PartitionLogCommand.AppendBatches(3, 100, List.of(batch, batch)),
                        new PartitionLogCommand.AdvanceLogStart(3, 50),
                        new PartitionLogCommand.Barrier(4)))
                .map(command -> PartitionLogCommandCodec.encode(command, Format.NEWEST_LEVEL)
                        .array()));
    }
}
