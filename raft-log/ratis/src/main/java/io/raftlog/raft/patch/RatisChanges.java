package io.raftlog.raft.patch;

import io.raftlog.raft.patch.Change.Assignable;
import io.raftlog.raft.patch.Change.Delegate;
import io.raftlog.raft.patch.Change.Method;
import io.raftlog.raft.patch.Change.Omit;
import io.raftlog.raft.patch.Change.Open;
import io.raftlog.raft.patch.Change.Redirect;
import java.util.List;
import java.util.stream.Stream;

/**
 * All changes to Ratis 3.3.1. They concern its threads, its caches and the visibility of its members. Elections, log matching, the
 * commit rule and changes of members are not changed. NOTICE names these changes too.
 */
final class RatisChanges {
    private static final String RATIS = "org/apache/ratis/";
    private static final String IMPL = RATIS + "server/impl/";
    private static final String SERVER = IMPL + "RaftServerImpl";
    private static final String STATE = IMPL + "ServerState";
    private static final String LEADER = IMPL + "LeaderStateImpl";
    private static final String ELECTION = IMPL + "LeaderElection";
    private static final String UPDATER = IMPL + "StateMachineUpdater";
    private static final String TIMER = IMPL + "FollowerState";
    private static final String TERM_INDEX = RATIS + "server/protocol/TermIndex";

    /**
     * A follower's election timer has no thread, because {@code ElectionTimers} reads it. The thread's body runs at once, and only
     * reports that it has stopped. Ratis would wait for that under the replica's lock, which the thread may need.
     */
    private static final List<Change> NO_TIMER_THREAD = List.of(
            new Redirect(new Method(IMPL + "RoleInfo", "startFollowerState", 0xFCB0546D), "start", "runNow"),
            new Omit(new Method(TIMER, "run", 0x2C74C8BD), "runImpl"));

    /** An election and its vote requests are steps of their replica's {@link Scheduler}. */
    private static final List<Change> NO_ELECTION_THREADS = List.of(
            new Redirect(new Method(ELECTION, "<init>", 0x2E701803), "build", "scheduledElection"),
            new Redirect(
                    new Method(ELECTION + "$Executor", "<init>", 0x7F1C58FF),
                    "newFixedThreadPool",
                    "scheduledVoteRequests"),
            new Redirect(new Method(ELECTION + "$Executor", "poll", 0x87D2C95E), "poll", "pollVote"));

    /** So are a leader's events. A leader that has left its group closes at once, because it could send nothing while it sleeps. */
    private static final List<Change> NO_LEADER_THREAD = List.of(
            new Redirect(new Method(LEADER, "start", 0xA4DF2FC4), LEADER + "$EventProcessor.start", "startLeader"),
            new Omit(new Method(LEADER + "$EventQueue", "submit", 0x827994F3), "contains"),
            new Redirect(new Method(LEADER + "$EventQueue", "submit", 0x827994F3), "put", "submitLeaderEvent"),
            new Omit(new Method(LEADER, "checkAndUpdateConfiguration", 0x8AB096BC), "sleep"));

    /** The signal that would wake the apply thread queues a step instead; see {@code Applier}. */
    private static final List<Change> NO_APPLY_THREAD =
            List.of(new Omit(new Method(UPDATER, "start", 0xA88915CE), "start"));

    /** raftlog gives each proposal a new call id, and each read a heartbeat round. So no entry of these caches is ever used. */
    private static final List<Change> NO_REQUEST_CACHES = List.of(
            new Redirect(new Method(IMPL + "RetryCacheImpl", "getOrCreateEntry", 0x656C3B1E), "get", "uncached"),
            new Omit(new Method(SERVER, "appendTransaction", 0xCDE3632C), "add"),
            new Omit(new Method(SERVER, "applyLogToStateMachine", 0x5ACA2294), "add"));

    /** Each entry has a new position, so interning it only costs a weak reference and two lookups. */
    private static final List<Change> NO_INTERNED_POSITIONS = List.of(
            open(TERM_INDEX + "$Impl", "newTermIndex"),
            new Delegate(new Method(TERM_INDEX, "valueOf", 0x334D0E9B), TERM_INDEX + "$Impl", "newTermIndex"));

    /** Each message names a group, and each proposal a client. Ids are compared by value, so they need no weak cache either. */
    private static final List<Change> NO_INTERNED_IDS = List.of(new Redirect(
            new Method(RATIS + "util/WeakValueCache", "getOrCreate", 0x0F63AC9D), "computeIfAbsent", "uninterned"));

    /** Nothing reads the members' commit indexes in a reply. {@code PipelinedLogAppender} adds them to some appends, for purges. */
    private static final List<Change> RARE_COMMIT_INFOS = List.of(
            new Redirect(new Method(SERVER, "newReplyBuilder", 0xEB60212C), "getCommitInfos", "noCommitInfos"),
            new Redirect(
                    new Method(LEADER, "newAppendEntriesRequestProto", 0xE2857623), "getCommitInfos", "noCommitInfos"));

    /** An MBean for each replica would start the platform's MBean server, and nothing reads it. */
    private static final List<Change> NO_MBEAN =
            List.of(new Omit(new Method(SERVER, "start", 0xEFD055A7), "registerMBean"));

    /** What the packages {@code io.raftlog.raft.owner} and {@code io.raftlog.raft.workaround} use. */
    private static final List<Change> VISIBILITY = List.of(
            open(
                    SERVER,
                    "changeToCandidate",
                    "changeToFollower",
                    "getRole",
                    "getState",
                    "isRunning",
                    "lifeCycle",
                    "notifyTruncatedLogEntry",
                    "setRole",
                    "startComplete",
                    "submitUpdateCommitEvent",
                    "transferLeadershipAsync"),
            new Assignable(SERVER, "serverExecutor"),
            open(STATE, "getLastEntry", "grantVote", "persistMetadata", "setRaftConf", "stateMachineUpdater"),
            new Assignable(STATE, "log"),
            new Assignable(STATE, "raftStorage"),
            open(IMPL + "RoleInfo", "getFollowerState", "getLeaderState", "leaderElection", "startFollowerState"),
            open(LEADER, "checkLeadership", "checkStaging", "inStagingState", "isRunning", "prepare"),
            open(LEADER + "$StateUpdateEvent", "execute", "type"),
            open(LEADER + "$StateUpdateEvent$Type"),
            open(TIMER, "getLastRpcTime", "getOutstandingOp", "updateLastRpcTime"),
            open(TIMER + "$UpdateType"),
            open(ELECTION, "stopped"),
            open(UPDATER, "applyLog", "getLastAppliedIndex", "reload", "state", "stop", "stopIndex"),
            open(UPDATER + "$State"),
            new Assignable(UPDATER, "awaitForSignal"),
            open(RATIS + "server/storage/RaftStorageImpl", "<init>"));

    static final List<Change> ALL = Stream.of(
                    NO_TIMER_THREAD,
                    NO_ELECTION_THREADS,
                    NO_LEADER_THREAD,
                    NO_APPLY_THREAD,
                    NO_REQUEST_CACHES,
                    NO_INTERNED_POSITIONS,
                    NO_INTERNED_IDS,
                    RARE_COMMIT_INFOS,
                    NO_MBEAN,
                    VISIBILITY)
            .flatMap(List::stream)
            .toList();

    private RatisChanges() {}

    private static Change open(String type, String... members) {
        return new Open(type, List.of(members));
    }
}
