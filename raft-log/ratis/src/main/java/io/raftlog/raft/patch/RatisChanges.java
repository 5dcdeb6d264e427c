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
    private static final String TIMER = IMPL + "FollowerState";
    private static final String TERM_INDEX = RATIS + "server/protocol/TermIndex";

    /**
     * A follower's election timer has no thread, because {@code ElectionTimers} reads it. The thread's body runs at once, and only
     * reports that it has stopped. Ratis would wait for that under the replica's lock, which the thread may need.
     */
    private static final List<Change> NO_TIMER_THREAD = List.of(
            new Redirect(new Method(IMPL + "RoleInfo", "startFollowerState", 0xFCB0546D), "start", "runNow"),
            new Omit(new Method(TIMER, "run", 0x2C74C8BD), "runImpl"));

    /** raftlog gives each proposal a new call id, and each read a heartbeat round. So no entry of these caches is ever used. */
    private static final List<Change> NO_REQUEST_CACHES = List.of(
            new Redirect(new Method(IMPL + "RetryCacheImpl", "getOrCreateEntry", 0x656C3B1E), "get", "uncached"),
            new Omit(new Method(SERVER, "appendTransaction", 0xCDE3632C), "add"),
            new Omit(new Method(SERVER, "applyLogToStateMachine", 0x5ACA2294), "add"));

    /** Each entry has a new position, so interning it only costs a weak reference and two lookups. */
    private static final List<Change> NO_INTERNED_POSITIONS = List.of(
            open(TERM_INDEX + "$Impl", "newTermIndex"),
            new Delegate(new Method(TERM_INDEX, "valueOf", 0x334D0E9B), TERM_INDEX + "$Impl", "newTermIndex"));

    /** Nothing reads the members' commit indexes in a reply. {@code PipelinedLogAppender} adds them to some appends, for purges. */
    private static final List<Change> RARE_COMMIT_INFOS = List.of(
            new Redirect(new Method(SERVER, "newReplyBuilder", 0xEB60212C), "getCommitInfos", "noCommitInfos"),
            new Redirect(
                    new Method(LEADER, "newAppendEntriesRequestProto", 0xE2857623), "getCommitInfos", "noCommitInfos"));

    /** An MBean for each replica would start the platform's MBean server, and nothing reads it. */
    private static final List<Change> NO_MBEAN =
            List.of(new Omit(new Method(SERVER, "start", 0xEFD055A7), "registerMBean"));

    /**
     * A leader that steps down closes its semaphores, and then fails its proposals. One that is applied in between must be able to
     * release its permit, or nothing would complete it.
     */
    private static final List<Change> RELEASE_AFTER_CLOSE = Stream.of("assertRelease", "assertAvailable")
            .<Change>map(check -> new Omit(new Method(RATIS + "util/ResourceSemaphore", "release", 0x1FAEA41E), check))
            .toList();

    /** What the package {@code io.raftlog.raft.workaround} uses. */
    private static final List<Change> VISIBILITY = List.of(
            open(
                    SERVER,
                    "changeToCandidate",
                    "changeToFollower",
                    "getRole",
                    "getState",
                    "getTransferLeadership",
                    "isRunning",
                    "lifeCycle",
                    "notifyTruncatedLogEntry",
                    "setRole",
                    "submitUpdateCommitEvent"),
            new Assignable(SERVER, "serverExecutor"),
            open(STATE, "getLastEntry", "grantVote", "persistMetadata", "setRaftConf", "stateMachineUpdater"),
            new Assignable(STATE, "log"),
            new Assignable(STATE, "raftStorage"),
            open(
                    IMPL + "RoleInfo",
                    "getFollowerState",
                    "leaderElection",
                    "setLeaderElectionPause",
                    "startFollowerState"),
            open(LEADER, "isRunning", "updateCommit"),
            open(TIMER, "getLastRpcTime", "getOutstandingOp", "updateLastRpcTime"),
            open(TIMER + "$UpdateType"),
            open(IMPL + "LeaderElection", "server"),
            open(IMPL + "LeaderElection$ServerInterface"),
            open(IMPL + "StateMachineUpdater", "notifyUpdater"),
            new Assignable(IMPL + "StateMachineUpdater", "awaitForSignal"),
            open(IMPL + "TransferLeadership", "onFollowerAppendEntriesReply"),
            open(RATIS + "server/storage/RaftStorageImpl", "<init>"));

    static final List<Change> ALL = Stream.of(
                    NO_TIMER_THREAD,
                    NO_REQUEST_CACHES,
                    NO_INTERNED_POSITIONS,
                    RARE_COMMIT_INFOS,
                    NO_MBEAN,
                    RELEASE_AFTER_CLOSE,
                    VISIBILITY)
            .flatMap(List::stream)
            .toList();

    private RatisChanges() {}

    private static Change open(String type, String... members) {
        return new Open(type, List.of(members));
    }
}
