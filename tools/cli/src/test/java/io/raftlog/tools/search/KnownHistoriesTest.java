package io.raftlog.tools.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import net.jqwik.api.Example;

/** Histories that have lost records or shown wrong ones, and two that combine several faults. */
@Slow("runs clusters with faults")
class KnownHistoriesTest {
    private static final long DAILY = 86_400_000;
    private static final Set<Integer> THREE = new TreeSet<>(Set.of(1, 2, 3));

    private static final History FAILED_WRITEBACK_ON_ALL_NODES = new History(
            -1,
            new History.Setup(3, DAILY, 30_000),
            new Step.Write(0, 10, 3_000),
            new Step.FailDisks(THREE, Volume.Fault.FAILING_WRITEBACK),
            new Step.Write(0, 4, 3_000));

    private static final History OTHER_DAMAGE_ON_EACH_REPLICA = new History(
            -2,
            new History.Setup(3, DAILY, 300),
            new Step.Write(0, 10, 3_000),
            new Step.Pause(1_500),
            new Step.DamageRecords(0, new TreeMap<>(Map.of(1, 5, 2, 2, 3, 5)), Step.Moment.STOPPED),
            new Step.Read());

    private static final History CLONED_MACHINES = new History(
            -3,
            new History.Setup(4, DAILY, 300),
            new Step.Write(0, 4, 20),
            new Step.Clone(new TreeSet<>(Set.of(2, 3))));

    private static final History SNAPSHOTS_OF_ALL_VOLUMES = new History(
            -4,
            new History.Setup(4, DAILY, 300),
            new Step.Write(0, 4, 20),
            new Step.Write(1, 4, 20),
            new Step.Snapshot(2_500),
            new Step.Restore(new TreeSet<>(Set.of(1, 2, 3, 4))));

    private static final History DAMAGED_TRANSACTION_INDEX = new History(
            // This seed flips a bit of the producer id.
            -13,
            new History.Setup(1, 0, 300),
            new Step.Transact(History.COMPACTED, true),
            new Step.Transact(History.COMPACTED, false),
            new Step.Pause(1_500),
            new Step.DamageFiles(
                    Set.of(1), Step.FileKind.TRANSACTION_INDEX, false, Step.Harm.FLIP_BIT, Step.Moment.STOPPED),
            new Step.Pause(700),
            new Step.Read(),
            new Step.Compact());

    /** No command can be rebuilt for the damaged batch, which is in a sealed segment. */
    private static final History DAMAGED_CHECKPOINT_AND_BATCH = new History(
            -7,
            new History.Setup(1, 0, 300),
            new Step.Write(1, 4, 3_000),
            new Step.Pause(1_500),
            new Step.Write(1, 4, 3_000),
            new Step.Pause(1_500),
            new Step.DamageRecords(1, Map.of(1, 1), Step.Moment.RUNNING),
            new Step.DamageFiles(Set.of(1), Step.FileKind.CHECKPOINT, true, Step.Harm.FLIP_BIT, Step.Moment.STOPPED));

    /** No intact batch follows the damaged one. Only the empty segment after it shows that it is no torn tail. */
    private static final History DAMAGED_CHECKPOINT_AND_LAST_BATCH = new History(
            -12,
            new History.Setup(1, DAILY, 300),
            new Step.Write(1, 4, 3_000),
            new Step.Pause(2_500),
            new Step.DamageFiles(Set.of(1), Step.FileKind.CHECKPOINT, true, Step.Harm.DELETE, Step.Moment.STOPPED),
            new Step.DamageRecords(1, Map.of(1, 4), Step.Moment.STOPPED));

    /** Only the manifest in the bucket says that the log begins before its first local segment. */
    private static final History TIERED_WITHOUT_ANY_CHECKPOINT = new History(
            -20,
            new History.Setup(3, DAILY, 300).withTiering(),
            new Step.Write(1, 4, 3_000),
            new Step.Transact(1, false),
            new Step.Pause(2_500),
            new Step.Write(1, 4, 3_000),
            new Step.Pause(3_500),
            new Step.Write(1, 1, 20),
            new Step.DamageFiles(THREE, Step.FileKind.CHECKPOINT, true, Step.Harm.DELETE, Step.Moment.STOPPED));

    /** The two empty nodes must not found a new cluster beside the one that has everything. */
    private static final History TWO_WIPED_AND_ONE_QUARANTINED = new History(
            -8,
            new History.Setup(3, DAILY, 300),
            new Step.Write(0, 4, 20),
            new Step.Pause(1_500),
            new Step.Stop(THREE, Step.Ending.CLEAN_STOP, false),
            new Step.DamageFiles(Set.of(2), Step.FileKind.RAFT, true, Step.Harm.TRUNCATE, Step.Moment.STOPPED),
            new Step.Wipe(new TreeSet<>(Set.of(1, 3))));

    /** Their directories are left, but empty. The two must not found the metadata group again. */
    private static final History TWO_VOTERS_WITHOUT_METADATA = new History(
            -14,
            new History.Setup(3, DAILY, 5_000),
            new Step.Write(0, 4, 20),
            new Step.Stop(THREE, Step.Ending.KILL, false),
            new Step.DamageFiles(Set.of(1, 2), Step.FileKind.METADATA, true, Step.Harm.DELETE, Step.Moment.KILLED),
            new Step.Pause(3_000));

    /** Without its Raft log, the damaged batch looks like the start of a torn tail. */
    private static final History DAMAGED_BATCH_AND_LOST_RAFT_LOG = new History(
            -9,
            new History.Setup(1, DAILY, 30_000),
            new Step.Write(0, 4, 3_000),
            new Step.Stop(Set.of(1), Step.Ending.KILL, true),
            new Step.Write(1, 1, 20),
            new Step.DamageRecords(0, Map.of(1, 0), Step.Moment.RUNNING),
            new Step.DamageFiles(Set.of(1), Step.FileKind.SAVED_LOG, true, Step.Harm.DELETE, Step.Moment.KILLED));

    /** The replica is quarantined while its last records are in dirty pages, and then the journal that it has kept is damaged too. */
    private static final History POWER_CUT_IN_QUARANTINE = new History(
            -11,
            new History.Setup(1, 0, 30_000),
            new Step.Write(0, 10, 3_000),
            new Step.DamageFiles(Set.of(1), Step.FileKind.CHECKPOINT, true, Step.Harm.TRUNCATE, Step.Moment.KILLED),
            new Step.DamageFiles(Set.of(1), Step.FileKind.JOURNAL, true, Step.Harm.FLIP_BIT, Step.Moment.KILLED),
            new Step.Stop(Set.of(1), Step.Ending.POWER_CUT, true));

    private static final History FAILING_DISKS_AND_POWER_CUT = new History(
            28,
            new History.Setup(4, 1_000, 30_000),
            new Step.Write(0, 4, 3_000),
            new Step.Transact(0, true),
            new Step.Transact(0, false),
            new Step.FailDisks(THREE, Volume.Fault.FAILING_WRITEBACK),
            new Step.Transact(1, false),
            new Step.Transact(History.COMPACTED, false),
            new Step.FailDisks(new TreeSet<>(Set.of(3, 4)), Volume.Fault.FAILING_WRITEBACK),
            new Step.Write(0, 4, 20),
            new Step.Write(0, 4, 20),
            new Step.FailDisks(new TreeSet<>(Set.of(1, 3, 4)), Volume.Fault.FULL),
            new Step.Stop(new TreeSet<>(Set.of(1, 2, 3, 4)), Step.Ending.POWER_CUT, true));

    private static final History DAMAGE_ON_A_SINGLE_NODE = new History(
            35,
            new History.Setup(1, 1_000, 30_000),
            new Step.Write(1, 4, 3_000),
            new Step.Transact(1, true),
            new Step.Transact(1, false),
            new Step.Write(1, 4, 3_000),
            new Step.DropCaches(),
            new Step.DamageFiles(Set.of(1), Step.FileKind.METADATA, false, Step.Harm.FLIP_BIT, Step.Moment.KILLED),
            new Step.Write(History.COMPACTED, 4, 3_000),
            new Step.DamageFiles(Set.of(1), Step.FileKind.JOURNAL, true, Step.Harm.FLIP_BIT, Step.Moment.RUNNING),
            new Step.Transact(1, false),
            new Step.Write(1, 4, 3_000),
            new Step.DamageFiles(Set.of(1), Step.FileKind.TOP_LEVEL, true, Step.Harm.TRUNCATE, Step.Moment.STOPPED),
            new Step.Stop(Set.of(1), Step.Ending.POWER_CUT, true));

    /** Empty nodes found a second cluster, which must neither delete nor outvote the metadata of the volumes that return. */
    private static final History ONE_START_WITHOUT_VOLUMES = new History(
            -21,
            new History.Setup(3, DAILY, 30_000),
            new Step.Write(0, 10, 20),
            new Step.Transact(0, true),
            new Step.StartWithoutVolumes(List.of(3, 1, 2)));

    /** The new machine knows no other node, and must not found a second cluster. */
    private static final History FIRST_MACHINE_OF_A_GROWN_CLUSTER_LOST = new History(
            -22,
            new History.Setup(3, DAILY, 30_000).with(History.Origin.GROWN),
            new Step.Write(0, 4, 20),
            new Step.Wipe(Set.of(1)));

    /** Nobody can keep node 1 from founding a second cluster. That must give way when the others return. */
    private static final History FIRST_MACHINE_LOST_WHILE_THE_OTHERS_ARE_DOWN = new History(
            -27,
            new History.Setup(3, DAILY, 30_000).with(History.Origin.GROWN),
            new Step.Write(0, 4, 20),
            new Step.Stop(THREE, Step.Ending.CLEAN_STOP, false),
            new Step.Wipe(Set.of(1)),
            new Step.Pause(5_000),
            new Step.StartAll());

    /** The clone's election gives its manifest the highest term, but only the original has the later records. */
    private static History drillAndTieredRestore(long seed, boolean trims) {
        return new History(
                seed,
                new History.Setup(1, DAILY, 300).withTiering(),
                new Step.Write(1, 4, 3_000),
                new Step.Pause(2_500),
                new Step.Snapshot(0),
                new Step.Drill(trims),
                new Step.Write(1, 4, 3_000),
                new Step.Pause(2_500),
                new Step.Write(1, 1, 20),
                new Step.Pause(2_500),
                new Step.RestoreTiered());
    }

    /** The rollback brings back records that precede the large file of the first backup. */
    private static History backupsAroundARollback(long seed, Step.Store store) {
        return new History(
                seed,
                new History.Setup(1, DAILY, 300),
                new Step.Write(0, 4, 3_000),
                Step.Write.large(0),
                new Step.Snapshot(0),
                new Step.Trim(0, 10),
                new Step.Backup(store, 2),
                new Step.Restore(Set.of(1)),
                new Step.Backup(store, 1));
    }

    /** Only the journal has the records behind the damaged one. The seed decides where the bit is. */
    private static History powerCutWithDamagedJournal(long seed) {
        return new History(
                seed,
                new History.Setup(1, DAILY, 30_000),
                new Step.Write(0, 10, 3_000),
                new Step.Pause(2_500),
                new Step.DamageFiles(
                        Set.of(1), Step.FileKind.JOURNAL, true, Step.Harm.FLIP_BIT, Step.Moment.BEHIND_CACHE),
                new Step.Stop(Set.of(1), Step.Ending.POWER_CUT, true));
    }

    /** The journal has the only durable copy of the last records, and the start cannot replay it. */
    private static History powerCutWithDamaged(long seed, Step.FileKind kind) {
        return new History(
                seed,
                new History.Setup(1, 0, 30_000),
                new Step.Write(0, 4, 3_000),
                new Step.Stop(Set.of(1), Step.Ending.CLEAN_STOP, true),
                new Step.Write(0, 10, 3_000),
                new Step.DamageFiles(Set.of(1), kind, true, Step.Harm.FLIP_BIT, Step.Moment.BEHIND_CACHE),
                new Step.Stop(Set.of(1), Step.Ending.POWER_CUT, true));
    }

    @Example
    void everyFaultHitsAndNoHistoryBreaksALaw() throws Exception {
        assertHitsWithoutFinding(
                FAILED_WRITEBACK_ON_ALL_NODES,
                OTHER_DAMAGE_ON_EACH_REPLICA,
                CLONED_MACHINES,
                SNAPSHOTS_OF_ALL_VOLUMES,
                DAMAGED_TRANSACTION_INDEX,
                DAMAGED_CHECKPOINT_AND_BATCH,
                TWO_WIPED_AND_ONE_QUARANTINED,
                DAMAGED_BATCH_AND_LOST_RAFT_LOG,
                powerCutWithDamaged(-5, Step.FileKind.CHECKPOINT),
                powerCutWithDamaged(-6, Step.FileKind.SAVED_LOG),
                TIERED_WITHOUT_ANY_CHECKPOINT,
                POWER_CUT_IN_QUARANTINE,
                powerCutWithDamagedJournal(-17),
                TWO_VOTERS_WITHOUT_METADATA,
                DAMAGED_CHECKPOINT_AND_LAST_BATCH,
                FAILING_DISKS_AND_POWER_CUT,
                DAMAGE_ON_A_SINGLE_NODE,
                FIRST_MACHINE_OF_A_GROWN_CLUSTER_LOST);
    }

    @LongRunning("runs clones, second clusters and restores")
    @Example
    void noClusterIsFoundedTwiceAndNoRestoreIsShort() throws Exception {
        assertHitsWithoutFinding(
                ONE_START_WITHOUT_VOLUMES,
                FIRST_MACHINE_LOST_WHILE_THE_OTHERS_ARE_DOWN,
                drillAndTieredRestore(-23, false),
                drillAndTieredRestore(-24, true),
                backupsAroundARollback(-25, Step.Store.FOLDER),
                backupsAroundARollback(-26, Step.Store.BUCKET));
    }

    private static void assertHitsWithoutFinding(History... histories) throws Exception {
        var results = ClusterSearchTest.assertNoFinding(
                Stream.of(histories), Integer.getInteger("raftlog.search.clusters", 5));

        assertThat(results)
                .as("histories with a step that has hit nothing")
                .filteredOn(result -> !result.misses().isEmpty())
                .isEmpty();
    }
}
