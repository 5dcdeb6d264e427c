package io.raftlog.tools.search;

import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.raft.journal.SavedLog;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** One event of a {@link History}. A step that the cluster refuses, or that finds nothing to act on, has no effect. */
sealed interface Step {
    /** Writes batches of one to three records. */
    record Write(int partition, int batches, int valueBytes) implements Step {
        /** About 24 MB, which is enough for a file that backups share. */
        static Write large(int partition) {
            return new Write(partition, 40, 300_000);
        }
    }

    /** Writes a new value for every key in one transaction. */
    record Transact(int partition, boolean commit) implements Step {}

    /** Deletes the oldest records of a partition on purpose. */
    record Trim(int partition, int records) implements Step {}

    record Compact() implements Step {}

    /** Reads every partition from every replica. */
    record Read() implements Step {}

    record Pause(int millis) implements Step {}

    enum Ending {
        CLEAN_STOP,
        KILL,
        POWER_CUT
    }

    /** Ends the nodes while a write is in flight. */
    record Stop(Set<Integer> nodes, Ending ending, boolean restart) implements Step {}

    record StartAll() implements Step {}

    /** The volumes have a fault for a second, during which a client writes. */
    record FailDisks(Set<Integer> nodes, Volume.Fault fault) implements Step {}

    record DropCaches() implements Step {}

    record SetBucket(boolean available) implements Step {}

    record SetNetwork(boolean flaky, Set<Integer> isolated) implements Step {}

    /** Flips a bit in a record of a partition. The map has each node's record, counted modulo those that the node has. */
    record DamageRecords(int partition, Map<Integer, Integer> records, Moment moment) implements Step {}

    /** Damages one file of this kind on each node, or all of them. */
    record DamageFiles(Set<Integer> nodes, FileKind kind, boolean all, Harm harm, Moment moment) implements Step {}

    /** When a file is damaged. */
    enum Moment {
        RUNNING,
        /** While the node runs, and only on the device. */
        BEHIND_CACHE,
        STOPPED,
        KILLED
    }

    enum Harm {
        FLIP_BIT,
        ZERO_PAGE,
        TRUNCATE,
        DELETE
    }

    enum FileKind {
        SEGMENT("partitions/.*\\.log"),
        TRANSACTION_INDEX("partitions/.*\\.txnindex"),
        BESIDE_SEGMENTS("partitions/.*(?<!\\.log)"),
        JOURNAL("raft/(.*/)?journal/.*"),
        CHECKPOINT("partitions/.*/checkpoint"),
        SAVED_LOG("raft/(?!" + HostedMetadataGroup.groupIdOf(History.CLUSTER_ID) + ").*/" + SavedLog.FILE),
        RAFT("raft/(?!journal/).*"),
        /** The snapshot, the journal and the Raft log of the metadata group. */
        METADATA("metadata/.*|raft/journal/metadata.*|raft/" + HostedMetadataGroup.groupIdOf(History.CLUSTER_ID)
                + "/.*"),
        TOP_LEVEL("[^/]*"),
        ANY(".*");

        private final Pattern paths;

        FileKind(String paths) {
            this.paths = Pattern.compile(paths);
        }

        boolean includes(Path file) {
            return paths.matcher(file.toString()).matches();
        }
    }

    /** Takes a snapshot of each volume, one after the other. */
    record Snapshot(int gapMillis) implements Step {}

    /** Replaces the volumes with their last snapshots, and starts the nodes. */
    record Restore(Set<Integer> nodes) implements Step {}

    /** Runs copies of the machines at other addresses of the same network for a while. */
    record Clone(Set<Integer> nodes) implements Step {}

    /**
     * Runs a clone of the cluster for a while, from the last snapshots, in a network of its own and with the same bucket.
     *
     * @param trims whether the clone deletes all its records
     */
    record Drill(boolean trims) implements Step {}

    /** Starts all nodes once on empty volumes. Then their own volumes return, one at a time and in this order. */
    record StartWithoutVolumes(List<Integer> order) implements Step {}

    enum Store {
        FOLDER,
        BUCKET
    }

    /** Runs {@code backup --keep}. */
    record Backup(Store store, int keep) implements Step {}

    /** Restores each backup that is left to another cluster. Every history ends with this. */
    record RestoreBackups() implements Step {}

    /** Runs {@code restore --tiered} to another cluster. */
    record RestoreTiered() implements Step {}

    /** Starts the nodes with empty volumes. */
    record Wipe(Set<Integer> nodes) implements Step {}

    /** Moves a partition. The cluster refuses a number of nodes that is not its replication factor. */
    record Move(int partition, List<Integer> nodes) implements Step {}

    record SetReplicationFactor(int partition, int factor) implements Step {}

    record Drain(int node) implements Step {}

    /** Runs {@code cluster recover}, even if the missing nodes are only stopped. */
    record Recover() implements Step {}
}
