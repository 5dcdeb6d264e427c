package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.format.Format;
import io.raftlog.format.NewerCommandException;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Golden tests for the partition command and checkpoint formats of each cluster level, which must stay readable.
 */
class GoldenPartitionTest {
    private static final Map<String, PartitionLogCommand> COMMANDS = Map.of(
            "01010000000000000003000000000000006400000001000003e80000000a0000002a0000018bcfe56800000000"
                    + "0000001267000100000007",
            new AppendBatches(3, 100, List.of(new BatchMeta(1_000, 10, 42, 1_700_000_000_000L, 4_711, (short) 1, 7))),
            "01010000000000000003000000000000006400000001000003e80000000a0000002a0000018bcfe56800000000"
                    + "0000001267000100000007ffffffff0008557365723a616e6e",
            new AppendBatches(
                    3,
                    100,
                    List.of(new BatchMeta(1_000, 10, 42, 1_700_000_000_000L, 4_711, (short) 1, 7).ownedBy("User:ann"))),
            "010200000000000000030000000000000032",
            new AdvanceLogStart(3, 50),
            "01030000000000000004",
            new Barrier(4),
            "01040000000000000004000000000000003c",
            new ForgetProducers(4, 60));

    private static final String APPEND_WITH_TRANSACTIONS =
            "01010000000000000003000000000000006400000002000003e80000000a0000002a0000018bcfe56800000000"
                    + "0000001267000100000007"
                    + "00000080000000010000002b0000018bcfe5680100000000000012680003ffffffff"
                    + "0000000000000000000000060000000000000000000000000000000000"
                    + "00000001000000000000000202000000000000005a0000000000000064";

    private static final String CHECKPOINT_WITH_TRANSACTION =
            "524c435000010000003108031046187320022a0208012a04080310643a1d0a08557365723a616e6e"
                    + "1211e724000d000102000a640a050a0613dd01cfb79032";

    private static final String CHECKPOINT =
            "524c435000010000002d08031046187320022a0208012a04080310643a190a08557365723a616e6e"
                    + "120de7240009000102000a640a050a44be0c02";

    @TempDir
    private Path directory;

    @Test
    void everyCommandIsReadAndWrittenAsBefore() {
        COMMANDS.forEach((bytes, command) -> assertReadAndWritten(bytes, command, 1));
    }

    @Test
    void batchesOfTransactionsAreReadAndWrittenAsBefore() {
        var append = new AppendBatches(
                3,
                100,
                List.of(
                        new BatchMeta(1_000, 10, 42, 1_700_000_000_000L, 4_711, (short) 1, 7)
                                .in(new TransactionPart(6, null)),
                        new BatchMeta(128, 1, 43, 1_700_000_000_001L, 4_712, (short) 3, -1)
                                .in(new TransactionPart(2, new TransactionMarker(false, 90, 100)))));

        assertReadAndWritten(APPEND_WITH_TRANSACTIONS, append, 1);
    }

    private static void assertReadAndWritten(String hex, PartitionLogCommand command, int clusterLevel) {
        ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of().parseHex(hex));

        assertThat(PartitionLogCommandCodec.encode(command, clusterLevel)).isEqualTo(bytes);
        assertThat(PartitionLogCommandCodec.decode(bytes)).isEqualTo(command);
    }

    @Test
    void aCheckpointIsReadAndWrittenAsAtItsLevel() throws Exception {
        assertReadAndWritten(CHECKPOINT, checkpoint(null), 1);

        assertReadAndWritten(CHECKPOINT_WITH_TRANSACTION, checkpoint(new TransactionPart(6, null)), 1);
    }

    private void assertReadAndWritten(String hex, PartitionCheckpoint checkpoint, int clusterLevel) throws Exception {
        var file = new CheckpointFile(new LocalDisk(), directory);
        file.write(checkpoint, clusterLevel);

        assertThat(HexFormat.of().formatHex(Files.readAllBytes(directory.resolve(CheckpointFile.NAME))))
                .isEqualTo(hex);
        assertThat(HexFormat.of().formatHex(CheckpointFile.bytesOf(checkpoint, clusterLevel)))
                .isEqualTo(hex);
        assertThat(file.read()).contains(checkpoint);
    }

    @Test
    void formatsOfALaterLevelAreRefusedAsNewer() throws Exception {
        int level = Format.NEWEST_LEVEL + 1;
        var file = new CheckpointFile(new LocalDisk(), directory);
        file.write(checkpoint(null), level);

        assertThatThrownBy(file::read).isInstanceOf(NewerFormatException.class);
        assertThatThrownBy(
                        () -> PartitionLogCommandCodec.decode(PartitionLogCommandCodec.encode(new Barrier(1), level)))
                .isInstanceOf(NewerCommandException.class)
                .hasMessageContaining("upgrade this node");
    }

    private static PartitionCheckpoint checkpoint(@Nullable TransactionPart part) {
        var producer = new ProducerSequence((short) 0);
        producer.append(new BatchMeta(100, 10, 42, -1, 4_711, (short) 0, 0).in(part), 100);
        producer.append(new BatchMeta(100, 5, 42, -1, 4_711, (short) 0, 10).in(part), 110);
        producer.claim("User:ann");
        var producers = new ProducerTable();
        producers.put(4_711, producer);
        return new PartitionCheckpoint(
                new EntryPosition(3, 70),
                115,
                2,
                List.of(new EpochStart(1, 0), new EpochStart(3, 100)),
                producers,
                StoredQueues.getDefaultInstance());
    }
}
