package io.raftlog.verify.nodelog;

import io.raftlog.fault.FaultKind;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Log records that look like defects but are expected. Each is matched by its logger, message and exception and, if a
 * fault is the cause, only on a node that was affected by the fault at that time. A node that stops because of a disk
 * error is right if a disk error was injected; without one, it is a finding.
 */
enum Explanation {
    /** After a failed fsync it is unknown what is on the disk: the node must stop. */
    DISK_FAILED(
            "i.r.broker.halt.NotedHalt",
            "this node stops: .+",
            "",
            ".*java\\.io\\.IOException: Input/output error",
            Cause.FAILED_FORCE),
    /** The failed fsync was that of a vote for itself. The node stops, which is checked separately. */
    VOTE_NOT_FORCED(
            "o.a.r.s.impl.LeaderElection",
            "\\S+-LeaderElection\\d+: Failed, state=RUNNING",
            "",
            ".*java\\.io\\.IOException: Input/output error",
            Cause.FAILED_FORCE),
    /** A committed entry cannot be written: the node must stop. */
    DISK_FILLED_UP(
            "i.r.broker.halt.NotedHalt",
            "this node stops: .+",
            "",
            ".*java\\.io\\.IOException: No space left on device",
            Cause.FULL_DISK),
    /** A file was damaged while the node was down: its replica must not vote before it is rebuilt. */
    DAMAGE_FOUND_AT_START(
            "i.raftlog.raft.gate.StartGate",
            "Raft group \\S+ is quarantined: (the Raft log in \\S+ ends with entry .*|\\S+\\.log at byte \\d+: .*"
                    + "|in \\S+, log_\\S+ at byte \\d+: .*; the checkpoint includes that place)",
            "",
            "",
            Cause.DAMAGED_FILE),
    /** The node stops, which is checked separately. */
    MEMBERS_NOT_WRITTEN_TO_A_FULL_DISK(
            "o.a.r.s.storage.RaftStorage",
            "Failed writing configuration to file:\\S+/raft-meta\\.conf",
            "",
            ".*java\\.io\\.IOException: No space left on device",
            Cause.FULL_DISK),
    /** The same for a vote for itself. */
    VOTE_NOT_WRITTEN_TO_A_FULL_DISK(
            "o.a.r.s.impl.LeaderElection",
            "\\S+-LeaderElection\\d+: Failed, state=RUNNING",
            "",
            ".*java\\.io\\.IOException: No space left on device",
            Cause.FULL_DISK),
    /** A bit was flipped in a file that is not read at the start. The scrub finds it, or a copy for another node. */
    DAMAGE_FOUND_BY_READING(
            "i.r.b.storage.ReplicaScrubber",
            "the replica of \\S+ on this node is damaged: (\\S+\\.log at byte \\d+: .*"
                    + "|the batch at offset \\d+ of \\S+ does not match its Raft entry)",
            "",
            "",
            Cause.CHANGED_BIT),
    /** The cleaner read the flipped bit before the scrub did. It never rewrites a damaged batch. */
    DAMAGE_FOUND_BY_COMPACTION(
            "i.r.b.s.CompactionScheduler",
            "\\S+ cannot be compacted; .*",
            "",
            ".*CorruptLogException: \\S+\\.log at byte \\d+: .*",
            Cause.CHANGED_BIT),

    /** The old segments stay until their replacement is on the disk. */
    COMPACTION_NOT_FORCED(
            "i.r.b.s.CompactionScheduler",
            "\\S+ cannot be compacted; .*",
            "",
            ".*java\\.io\\.IOException: Input/output error",
            Cause.FAILED_FORCE),

    /** The same on a full disk, where even creating a file may fail. */
    COMPACTION_ON_A_FULL_DISK(
            "i.r.b.s.CompactionScheduler",
            "\\S+ cannot be compacted; .*",
            "",
            ".*: No space left on device",
            Cause.FULL_DISK),

    /** Every start logs why the node stopped before. The stop itself was checked when it happened. */
    STOP_TOLD_AGAIN(
            "i.r.broker.storage.HaltHistory", "before this start, node \\d+ stopped itself at .*", "", "", Cause.NONE),
    /** The same in the printed output. */
    STOP_PRINTED_AGAIN("", "node \\d+ of \\S+  pid .*", "  before: node \\d+ stopped itself at .*", "", Cause.NONE),
    /** A leader sends until it learns that a follower is closing; Ratis logs this as ERROR. */
    APPEND_WHILE_A_REPLICA_CLOSES(
            "o.a.r.s.RaftServer$Division",
            "\\S+: Failed appendEntries\\* .*",
            "org\\.apache\\.ratis\\.protocol\\.exceptions\\.ServerNotReadyException: \\S+ is not in \\[STARTING, RUNNING]:"
                    + " current state is (CLOSING|CLOSED)",
            "",
            Cause.NONE),
    /** A leader saw a higher term while it prepared an append; its appenders end with its leadership. */
    TERM_WENT_ON_UNDER_AN_APPENDER(
            "o.a.r.s.l.LogAppenderDaemon",
            "\\S+-LogAppenderDaemon failed",
            "java\\.lang\\.IllegalStateException: currentTerm: expected == \\d+ but computed == \\d+",
            "",
            Cause.NONE),
    /** The appender to a removed member was interrupted while it read an entry. */
    APPENDER_ENDED_AS_IT_READ(
            "o.a.r.server.raftlog.RaftLog",
            "\\S+: Failed readStateMachineData for .*",
            "java\\.lang\\.InterruptedException",
            "",
            Cause.NONE),
    /**
     * The coordinator was closed with work in its queue, because this node no longer coordinates. Callers get an error.
     */
    COORDINATOR_CLOSED_AT_WORK(
            "o.a.k.c.c.r.CoordinatorRuntime",
            "consumer groups: Execution of .+ failed due to EventProcessor is closed\\.\\.",
            "java\\.util\\.concurrent\\.RejectedExecutionException: EventProcessor is closed\\.",
            "",
            Cause.NONE),
    /** The group log could not commit in time what a timer wrote, as at the end of a rebalance. The members join again. */
    GROUP_TIMER_NOT_COMMITTED(
            "o.a.k.c.c.r.CoordinatorTimerImpl",
            ".+ The write event .+ for the timer .+ failed due to .+\\. Ignoring it\\. ?",
            "org\\.apache\\.kafka\\.common\\.errors\\.(Timeout|CoordinatorNotAvailable)Exception: .+",
            "",
            Cause.NONE),

    /** Offsets, or the end of a transaction, came when that had ended, as after its time-out. They were refused. */
    OFFSETS_AFTER_THEIR_TRANSACTION(
            "o.a.k.c.c.r.CoordinatorRuntime",
            "consumer groups: Failed to write records to .+ due to an unexpected error: .+",
            "org\\.apache\\.kafka\\.common\\.errors\\.InvalidTxnStateException: .+",
            "",
            Cause.NONE);

    /** The fault that must have been injected. */
    private enum Cause {
        NONE,
        FAILED_FORCE,
        FULL_DISK,
        DAMAGED_FILE,
        CHANGED_BIT;

        boolean isThere(FaultPeriod fault, Instant time) {
            FaultKind kind = fault.kind();
            return switch (this) {
                case NONE -> true;
                case FAILED_FORCE -> kind == FaultKind.FSYNC && fault.covers(time);
                case FULL_DISK -> kind == FaultKind.DISK_FULL && fault.covers(time);
                case DAMAGED_FILE -> (kind == FaultKind.BIT_ROT || kind == FaultKind.TRUNCATE) && fault.covers(time);
                case CHANGED_BIT -> kind == FaultKind.BIT_ROT && fault.covers(time);
            };
        }
    }

    private final String logger;
    private final Pattern message;
    private final Pattern thrown;
    private final Pattern root;
    private final Cause cause;

    /**
     * @param thrown the first line of the exception; empty: none, or what {@code root} says
     * @param root the root cause; empty: any
     */
    Explanation(String logger, String message, String thrown, String root, Cause cause) {
        this.logger = logger;
        this.message = Pattern.compile(message);
        this.thrown = Pattern.compile(thrown.isEmpty() && !root.isEmpty() ? ".*" : thrown);
        this.root = Pattern.compile(root.isEmpty() ? ".*" : root);
        this.cause = cause;
    }

    /** @param ofTheNode the faults that affected the node of the record */
    boolean explains(LogRecord record, List<FaultPeriod> ofTheNode) {
        return record.logger().equals(logger)
                && message.matcher(record.message()).matches()
                && thrown.matcher(record.thrown()).matches()
                && root.matcher(record.root()).matches()
                && (cause == Cause.NONE || ofTheNode.stream().anyMatch(fault -> isThere(fault, record)));
    }

    private boolean isThere(FaultPeriod fault, LogRecord record) {
        return record.time().filter(time -> cause.isThere(fault, time)).isPresent();
    }
}
