package io.raftlog.tools.backup;

import static io.raftlog.tools.backup.Archive.recordsOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Archive.Kind;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a backup has what was readable, whatever the earlier backups have. */
@SuppressWarnings("NullAway.Init")
class BackupTest {
    @TempDir
    private Path folder;

    private final ModelCluster cluster = new ModelCluster();
    private Archive archive;

    @BeforeEach
    void useABucket() {
        archive = new Archive(Kind.BUCKET, folder);
    }

    @ParameterizedTest
    @EnumSource
    void onlySmallFilesAndNewRecordsAreCopiedAgain(Kind kind) throws Exception {
        archive = new Archive(kind, folder);
        archive.backUp(cluster.write(17));
        cluster.write(3).start = 9;

        assertCovers(archive.backUp(cluster));
        assertThat(archive.copied()).isEqualTo(1 + 3);
        assertThat(archive.log).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void recordsThatARollbackBringsBackAreBackedUpAgain(Kind kind) throws Exception {
        archive = new Archive(kind, folder);
        archive.backUp(cluster.write(1));
        ModelCluster snapshot = cluster.write(8).snapshot();
        cluster.start = 1;
        archive.backUp(cluster);
        cluster.returnTo(snapshot);

        archive.backUp(cluster);
        archive.prune(2);

        assertCovers(archive.open().find());
        assertThat(archive.locations()).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 16", "7, 16", "15, 15", "15, 16", "15, 20"})
    void filesOfAnotherHistoryAreNotShared(int common, int end) throws Exception {
        ModelCluster snapshot = cluster.write(common).snapshot();
        StoredBackup abandoned = archive.backUp(cluster.write(16 - common));
        cluster.returnTo(snapshot);

        StoredBackup backup = archive.backUp(cluster.write(end - common));

        assertCovers(backup);
        assertThat(archive.open().otherHistoriesOf(backup)).containsExactly(abandoned.location());
    }

    @Test
    void aCloneInTheSamePlaceDoesNotMakeItsOriginalCopyEverything() throws Exception {
        ModelCluster clone = cluster.write(8).snapshot();
        archive.backUp(cluster.write(8));
        archive.backUp(clone.write(8));

        assertCovers(archive.backUp(cluster));
        assertThat(archive.copied()).isZero();
    }

    @Test
    void filesOfADeletedTopicWithTheSameNameAreNotShared() throws Exception {
        archive.backUp(cluster.write(8));
        cluster.recreateTopic();

        assertCovers(archive.backUp(cluster.write(8)));
    }

    @Test
    void recordsThatARollbackBringsBackFromACompactionAreBackedUpAgain() throws Exception {
        ModelCluster snapshot = cluster.write(10).snapshot();
        cluster.compact(offset -> offset == 3 || offset == 4);
        archive.backUp(cluster);
        cluster.returnTo(snapshot);

        assertCovers(archive.backUp(cluster));
    }

    @Test
    void aKeyThatCompactionHasDeletedDoesNotReturn() throws Exception {
        cluster.compacted = true;
        archive.backUp(cluster.write(8));
        cluster.compact(offset -> offset == 3);

        assertCovers(archive.backUp(cluster));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTransactionHasTheOutcomeOfTheCurrentHistory(boolean committedAtFirst) throws Exception {
        cluster.writeInTransaction(1);
        cluster.writeInTransaction(2);
        ModelCluster snapshot = cluster.write(4).snapshot();
        cluster.endTransactions(producer -> producer == 1 || committedAtFirst);
        archive.backUp(cluster);
        cluster.returnTo(snapshot);
        cluster.endTransactions(producer -> producer == 1 || !committedAtFirst);

        assertCovers(archive.backUp(cluster));
    }

    @ParameterizedTest
    @EnumSource
    void aHoleInABackupWithoutAChecksumIsNamedAndNotInherited(Kind kind) throws Exception {
        archive = new Archive(kind, folder);
        cluster.write(16).start = 8;
        archive.downgrade(archive.backUp(cluster), partition -> partition.put("first", 0));
        cluster.start = 0;

        assertThat(archive.open().find().manifest().doubts())
                .satisfiesExactly(
                        doubt -> assertThat(doubt).contains("no checksum"),
                        doubt -> assertThat(doubt).startsWith("orders/0 has no records at the offsets 0 to 7"));
        assertCovers(archive.backUp(cluster));
    }

    @Test
    void recordsThatATrimDuringABackupHasSkippedAreNoHoleInALaterOne() throws Exception {
        ModelCluster snapshot = cluster.write(24).snapshot();
        atRead(10, () -> cluster.start = 16);
        assertCovers(archive.backUp(cluster));
        cluster.returnTo(snapshot);

        assertCovers(archive.backUp(cluster));
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 20})
    void aRollbackDuringABackupFailsIt(int end) throws Exception {
        ModelCluster snapshot = cluster.write(4).snapshot();
        snapshot.leaderEpoch++;
        snapshot.write(end - 4);
        cluster.write(16);
        atRead(10, () -> cluster.returnTo(snapshot));

        assertThatThrownBy(() -> archive.backUp(cluster)).hasMessageContaining("was rolled back or cut meanwhile");

        assertThat(archive.locations()).isEmpty();
        assertCovers(archive.backUp(cluster));
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 1", "true, 100", "false, 100"})
    void aMomentThatLosesRecordsIsTakenAgainOrTheBackupIsKnownToBeShort(boolean compacted, int disturbedMoments)
            throws Exception {
        cluster.compacted = compacted;
        StoredBackup good = archive.backUp(cluster.write(2));
        var moments = new AtomicInteger();
        cluster.beforeRead = () -> {
            cluster.beforeRead = () -> {};
            cluster.write(2);
        };
        cluster.afterMoment = () -> {
            if (moments.incrementAndGet() <= disturbedMoments) {
                long last = cluster.end - 1;
                cluster.write(2).compact(offset -> compacted && offset == last);
                cluster.start = compacted ? 0 : last + 1;
            }
        };

        StoredBackup backup = archive.backUp(cluster);
        archive.prune(1);

        if (disturbedMoments == 1) {
            assertThat(moments).hasValue(2);
            assertThat(recordsOf(backup)).containsAllEntriesOf(cluster.readable());
            assertThat(archive.locations()).containsExactly(backup.location());
        } else {
            assertThatThrownBy(() -> Backup.verify(backup, _ -> {})).hasMessageContaining("may lack records: orders");
            assertThat(archive.locations()).contains(good.location());
        }
    }

    @ParameterizedTest
    @CsvSource({"true, .json", "false, .json", "true, .log"})
    void aBackupThatTheBucketHasNotStoredFailsAndLeavesTheEarlierOne(boolean lost, String suffix) throws Exception {
        StoredBackup earlier = archive.backUp(cluster.write(1));
        archive.bucket.loses = key -> lost && key.endsWith(suffix);
        archive.bucket.garbles = key -> key.endsWith(suffix);

        assertThatThrownBy(() -> archive.backUp(cluster)).hasMessageStartingWith("no backup was made");

        assertThat(archive.locations()).containsExactly(earlier.location());
        assertCovers(earlier);
    }

    @ParameterizedTest
    @EnumSource
    void anInterruptedBackupIsResumedAndThenDeleted(Kind kind) throws Exception {
        archive = new Archive(kind, folder);
        atRead(12, () -> {
            throw new IllegalStateException("interrupted");
        });
        assertThatThrownBy(() -> archive.backUp(cluster.write(20))).hasMessage("interrupted");
        assertThat(archive.locations()).isEmpty();

        assertCovers(archive.backUp(cluster));

        assertThat(archive.copied()).isEqualTo(20 - 8);
        assertThat(archive.open().storage().list()).hasSize(1);
    }

    @Test
    void noFlippedBitOfAManifestGoesUnnoticed() throws Exception {
        Manifest manifest = archive.backUp(cluster.write(1)).manifest();
        byte[] bytes = manifest.toBytes();
        assertThat(Manifest.parse(bytes, "backup.json")).isEqualTo(manifest);

        for (int bit = 0; bit < 8 * bytes.length; bit++) {
            byte[] damaged = bytes.clone();
            damaged[bit / 8] ^= (byte) (1 << (bit % 8));

            assertThatThrownBy(() -> Manifest.parse(damaged, "backup.json"), "bit %d", bit)
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageStartingWith("backup.json is damaged");
        }
    }

    private void atRead(int number, Runnable action) {
        var reads = new AtomicInteger();
        cluster.beforeRead = () -> {
            if (reads.incrementAndGet() == number) {
                action.run();
            }
        };
    }

    private void assertCovers(StoredBackup backup) throws Exception {
        Backup.verify(backup, _ -> {});
        assertThat(recordsOf(backup)).isEqualTo(cluster.readable());
    }
}
