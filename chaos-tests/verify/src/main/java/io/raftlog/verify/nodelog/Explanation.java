package io.raftlog.verify.nodelog;

import io.raftlog.fault.FaultKind;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The known causes of log records that look like defects. An explanation matches a record by logger, message and
 * exception. If its cause is a fault, it matches only on the affected node and during the fault. For example, a halt
 * after a disk error is expected only if a disk error was injected.
 */
enum Explanation {
    /** The node halts after a failed fsync, because the state of the file is unknown. */
    DISK_FAILED(
            "io.raftlog.broker.halt.NotedHalt",
            "this node stops: .+",
            "",
            ".*java\\.io\\.IOException: Input/output error",
            Cause.FAILED_FSYNC),
    /** The node halts because it cannot write an entry to its full disk. */
    DISK_FILLED_UP(
            "io.raftlog.broker.halt.NotedHalt",
            "this node stops: .+",
            "",
            ".*java\\.io\\.IOException: No space left on device",
            Cause.FULL_DISK),
    /** A file was damaged while the node was down. The node quarantines the replica until it is rebuilt. */
    DAMAGE_FOUND_AT_START(
            "io.raftlog.raft.gate.StartGate",
            "Raft group \\S+ is quarantined: (the Raft log in \\S+ ends with .*|\\S+\\.(log|entries) at byte \\d+: .*"
                    + "|\\S+ has a damaged entry that was durable .*"
                    + "|in \\S+, \\S+ at byte \\d+: .*; the damage lies before the end of the checkpoint)",
            "",
            "",
            Cause.DAMAGED_FILE),
    /** A directory was replaced or rolled back, so its replicas are stale or missing. */
    STALE_DIRECTORY(
            "io.raftlog.raft.gate.StartGate",
            "Raft group \\S+ is quarantined: (node \\d+ remembers a later state .*|there is no entry in .*)",
            "",
            "",
            Cause.OTHER_DIRECTORY),

    /**
     * Committed batches were damaged or cut off. The start, the scrub or a read has found that, and the node repairs them.
     */
    DAMAGE_FOUND_BY_READING(
            "io.raftlog.broker.storage.ReplicaRepairer",
            "the replica of \\S+ on this node is damaged: (\\S+\\.log at byte \\d+: .*"
                    + "|the batch at offset \\d+ of \\S+ does not match its Raft entry)",
            "",
            "",
            Cause.DAMAGED_RECORDS),
    /** A sector failed after a fetch had prefetched it. The client reconnects, and its next fetch reports the damage. */
    DAMAGE_FOUND_BY_SENDING(
            "io.raftlog.broker.listener.kafka.KafkaConnection",
            "cannot serialize a \\S+ response .*",
            "",
            ".*java\\.io\\.IOException: Input/output error",
            Cause.FLIPPED_BIT),

    /** The log cleaner found the flipped bit before the scrubber did, and refused to rewrite the damaged batch. */
    DAMAGE_FOUND_BY_COMPACTION(
            "io.raftlog.broker.storage.CompactionScheduler",
            "\\S+ cannot be compacted; .*",
            "",
            ".*CorruptLogException: \\S+\\.log at byte \\d+: .*",
            Cause.DAMAGED_RECORDS),

    /**
     * An fsync failed during compaction. No data is lost, because the old segments are kept until their replacement is
     * on disk.
     */
    COMPACTION_NOT_FORCED(
            "io.raftlog.broker.storage.CompactionScheduler",
            "\\S+ cannot be compacted; .*",
            "",
            ".*java\\.io\\.IOException: Input/output error",
            Cause.FAILED_FSYNC),

    /** An fsync failed in a replica that was closing, as for the deletion of its topic. Its earlier checkpoint stays. */
    LAST_CHECKPOINT_NOT_FORCED(
            "org.apache.ratis.server.impl.StateMachineUpdater",
            "\\S+: Failed to close .*",
            "java\\.lang\\.IllegalStateException: last checkpoint failed",
            ".*java\\.io\\.IOException: Input/output error",
            Cause.FAILED_FSYNC),

    /** Compaction may fail on a full disk, where it cannot even create its files. */
    COMPACTION_ON_A_FULL_DISK(
            "io.raftlog.broker.storage.CompactionScheduler",
            "\\S+ cannot be compacted; .*",
            "",
            ".*: No space left on device",
            Cause.FULL_DISK),

    /**
     * At each start, a node logs the reason for its previous halt. The halt itself has an earlier log record, which is
     * checked separately.
     */
    PREVIOUS_HALT_LOGGED(
            "io.raftlog.broker.storage.HaltHistory",
            "before this start, node \\d+ stopped itself at .*",
            "",
            "",
            Cause.NONE),
    /** At each start, a node also prints the reason for its previous halt to the console. */
    PREVIOUS_HALT_PRINTED("", "node \\d+ of \\S+  pid .*", "  before: node \\d+ stopped itself at .*", "", Cause.NONE),
    /** A leader keeps sending appends to a follower that is closing, and Ratis logs the rejection as an error. */
    APPEND_WHILE_A_REPLICA_CLOSES(
            "org.apache.ratis.server.RaftServer$Division",
            "\\S+: Failed appendEntries\\* .*",
            "org\\.apache\\.ratis\\.protocol\\.exceptions\\.ServerNotReadyException: \\S+ is not in \\[STARTING, RUNNING]:"
                    + " current state is (CLOSING|CLOSED)",
            "",
            Cause.NONE),

    /** A member was removed, and the leader's log appender for it was interrupted while reading an entry. */
    APPENDER_INTERRUPTED(
            "org.apache.ratis.server.raftlog.RaftLog",
            "\\S+: Failed readStateMachineData for .*",
            "java\\.lang\\.InterruptedException",
            "",
            Cause.NONE),
    /**
     * A timer of the group coordinator triggered a write, for example to end a rebalance. The write was not committed
     * in time. The members recover by rejoining.
     */
    GROUP_TIMER_NOT_COMMITTED(
            "org.apache.kafka.coordinator.common.runtime.CoordinatorTimerImpl",
            ".+ The write event .+ for the timer .+ failed due to .+\\. Ignoring it\\. ?",
            "org\\.apache\\.kafka\\.common\\.errors\\.(Timeout|CoordinatorNotAvailable)Exception: .+",
            "",
            Cause.NONE),

    /**
     * The coordinator refused offsets or a marker because their transaction had already ended, for example by a
     * timeout.
     */
    OFFSETS_AFTER_THEIR_TRANSACTION(
            "org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime",
            "consumer groups: Failed to write records to .+ due to an unexpected error: .+",
            "org\\.apache\\.kafka\\.common\\.errors\\.InvalidTxnStateException: .+",
            "",
            Cause.NONE);

    /** The fault that must have been injected for an explanation to apply. */
    private enum Cause {
        NONE,
        FAILED_FSYNC,
        FULL_DISK,
        OTHER_DIRECTORY,
        DAMAGED_FILE,
        DAMAGED_RECORDS,
        FLIPPED_BIT;

        boolean matches(FaultPeriod fault, Instant time) {
            FaultKind kind = fault.kind();
            return switch (this) {
                case NONE -> true;
                case FAILED_FSYNC -> (kind == FaultKind.FSYNC || kind == FaultKind.BAD_SECTOR) && fault.covers(time);
                case FULL_DISK -> kind == FaultKind.DISK_FULL && fault.covers(time);
                case DAMAGED_FILE -> (kind == FaultKind.BIT_ROT || kind == FaultKind.TRUNCATE) && fault.covers(time);
                case DAMAGED_RECORDS -> DAMAGED_FILE.matches(fault, time) || FLIPPED_BIT.matches(fault, time);
                case OTHER_DIRECTORY -> (kind == FaultKind.ROLLBACK || kind == FaultKind.WIPE) && fault.covers(time);
                case FLIPPED_BIT -> (kind == FaultKind.BIT_ROT || kind == FaultKind.BAD_SECTOR) && fault.covers(time);
            };
        }
    }

    private final String logger;
    private final Pattern message;
    private final Pattern thrown;
    private final Pattern root;
    private final Cause cause;

    /**
     * @param thrown a pattern for the exception's first line; if empty, the record must have no exception, unless
     *     {@code root} is given
     * @param root a pattern for the root cause; if empty, any root cause matches
     */
    Explanation(String logger, String message, String thrown, String root, Cause cause) {
        this.logger = logger;
        this.message = Pattern.compile(message);
        this.thrown = Pattern.compile(thrown.isEmpty() && !root.isEmpty() ? ".*" : thrown);
        this.root = Pattern.compile(root.isEmpty() ? ".*" : root);
        this.cause = cause;
    }

    /** The full name of the logger; empty for console output. */
    String logger() {
        return logger;
    }

    Pattern message() {
        return message;
    }

    /** @param nodeFaults the faults that affected the node which logged the record */
    boolean explains(LogRecord record, List<FaultPeriod> nodeFaults) {
        return record.isFrom(logger)
                && message.matcher(record.message()).matches()
                && thrown.matcher(record.thrown()).matches()
                && root.matcher(record.root()).matches()
                && (cause == Cause.NONE || nodeFaults.stream().anyMatch(fault -> matches(fault, record)));
    }

    private boolean matches(FaultPeriod fault, LogRecord record) {
        return record.time().filter(time -> cause.matches(fault, time)).isPresent();
    }
}
