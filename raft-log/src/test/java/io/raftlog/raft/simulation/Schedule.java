package io.raftlog.raft.simulation;

import static io.raftlog.raft.simulation.Chance.MICROSECOND;
import static io.raftlog.raft.simulation.Chance.MILLISECOND;
import static io.raftlog.raft.simulation.Chance.SECOND;

import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.jspecify.annotations.Nullable;

/**
 * One run: random requests and faults, and then a check that the healed group makes progress. Each seed has its own mix of actions, and leaves
 * some out, because a frequent fault can hide the states that another one needs.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
public final class Schedule {
    private static final int ACTIONS = 30;
    private static final int MAX_NODES = 7;

    /** Covers the longest backoff between two elections several times. */
    private static final long LIVENESS_NANOS = 60 * SECOND;

    private enum Action {
        PROPOSE(2),
        READ(1),
        ELECT(2),
        SUSPECT(4),
        TRANSFER(1),
        STEP_DOWN(1),
        CHANGE_MEMBERS(2),
        CRASH(1),
        CRASH_IN_DISK_OPERATION(1),
        CRASH_ALL(1),
        STOP(1),
        ISOLATE(2),
        CUT(1),
        RESET(4),
        PAUSE(1),
        STALL(1);

        final int weight;

        Action(int weight) {
            this.weight = weight;
        }
    }

    private final Scheduler scheduler;
    private final Chance chance;
    private final Cluster cluster;

    private Predicate<Object> cue = request -> false;
    private CompletableFuture<Node> cued = new CompletableFuture<>();

    private Schedule(Scheduler scheduler) {
        this.scheduler = scheduler;
        this.chance = scheduler.chance;
        this.cluster = new Cluster(scheduler, chance.oneIn(3) ? 5 : 3, this::sent);
    }

    /**
     * Runs the schedule of a seed, and returns the violation that it has found, if any. The {@link SimulationLoader} must have loaded this
     * class, so the signature has only types of the JDK.
     *
     * @param coverage counts each {@link Coverage} by its name
     * @param trace receives the steps; null to save that work
     */
    public static @Nullable Throwable run(long seed, Map<String, Long> coverage, @Nullable List<String> trace)
            throws InterruptedException {
        var scheduler = new Scheduler(new Chance(seed), coverage, trace);
        return scheduler.run(() -> new Schedule(scheduler).play());
    }

    private void play() {
        List<Action> mix = new ArrayList<>(List.of(Action.PROPOSE, Action.PROPOSE, Action.READ));
        for (Action action : Action.values()) {
            mix.addAll(Collections.nCopies(chance.among(List.of(0, 0, 0, action.weight, 3 * action.weight)), action));
        }
        for (int i = 0; i < ACTIONS; i++) {
            scheduler.outside.sleep(chance.nanos(500 * MICROSECOND, 200 * MILLISECOND));
            perform(chance.among(mix), chance.oneIn(4) ? chance.among(cluster.nodes) : awaitCue());
        }
        heal();
    }

    /** Waits until a frame of some kind is under way, and returns one of its ends. Few random times would hit such a moment. */
    private Node awaitCue() {
        boolean wantsSnapshot = chance.oneIn(4);
        if (leaders().isEmpty()) {
            boolean wantsVote = chance.oneIn(3);
            cue = request -> request instanceof AppendEntriesRequestProto
                    || (wantsVote && request instanceof RequestVoteRequestProto vote && !vote.getPreVote());
        } else {
            perform(Action.PROPOSE, chance.among(cluster.nodes));
            cue = request -> wantsSnapshot
                    ? request instanceof InstallSnapshotRequestProto
                    : request instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0;
        }
        var next = new CompletableFuture<Node>();
        cued = next;
        scheduler.outside.after(
                leaders().isEmpty() ? SECOND : 200 * MILLISECOND,
                "timeout",
                () -> next.complete(chance.among(cluster.nodes)));
        return JdkStandIns.join(next);
    }

    private void sent(Frames.Call call) {
        if (!cued.isDone() && cue.test(call.request())) {
            cued.complete(chance.oneIn(2) ? call.from() : call.to());
        }
    }

    private void awaitLeader(long nanos) {
        for (long end = scheduler.nowNanos() + nanos; leaders().isEmpty() && scheduler.nowNanos() < end; ) {
            scheduler.outside.sleep(chance.nanos(2 * MILLISECOND, 100 * MILLISECOND));
        }
    }

    private List<Node> leaders() {
        return cluster.nodes.stream().filter(Node::leads).toList();
    }

    private void perform(Action action, Node victim) {
        Node any = chance.among(cluster.nodes);
        Node leader = leaders().isEmpty() ? any : chance.among(leaders());
        long nanos = chance.faultNanos();
        scheduler.note(() -> action + " " + victim);
        switch (action) {
            case PROPOSE -> leaders().forEach(each -> on(each, this::proposeAndRead));
            case READ -> on(chance.oneIn(8) ? any : leader, cluster::read);
            case ELECT -> on(any, Schedule::elect);
            case SUSPECT -> {
                separate(leader, chance.oneIn(3) ? cluster.nodes : List.of(any), nanos);
                on(any, Schedule::elect);
            }
            case TRANSFER -> on(leader, node -> transfer(node, any));
            case STEP_DOWN -> on(leader, node -> node.host().stepDown(Cluster.GROUP));
            case CHANGE_MEMBERS -> on(leader, this::changeMembers);
            case CRASH -> victim.crash();
            case CRASH_IN_DISK_OPERATION -> victim.crashAfter(chance.random.nextInt(12));
            case CRASH_ALL ->
                cluster.nodes.stream().filter(node -> !chance.oneIn(4)).forEach(Node::crash);
            case STOP -> on(victim, Node::stop);
            case ISOLATE -> separate(victim, cluster.nodes, nanos);
            case CUT -> cluster.network.cut(victim, chance.among(cluster.nodes), nanos);
            case RESET -> cluster.network.reset(victim, false);
            case PAUSE -> victim.process.pausedUntilNanos = scheduler.nowNanos() + nanos / 2;
            case STALL -> victim.process.stall(nanos / 4);
        }
    }

    private void separate(Node node, List<Node> others, long nanos) {
        for (Node other : others) {
            cluster.network.cut(node, other, nanos);
            cluster.network.cut(other, node, nanos);
        }
    }

    /** Makes a call in a node's process, if that is ready. */
    private static void on(Node node, Consumer<Node> call) {
        node.process.start("client", () -> {
            if (node.isReady()) {
                call.accept(node);
            }
        });
    }

    /** The client may read its write from a deposed leader. */
    private void proposeAndRead(Node leader) {
        cluster.propose(leader)
                .thenRun(() ->
                        leaders().stream().filter(other -> other != leader).forEach(other -> on(other, cluster::read)));
    }

    /** A node does this when it suspects the leader, which may be alive. */
    private static void elect(Node node) {
        try {
            node.host().startElection(Cluster.GROUP);
        } catch (IOException removed) {
            // A replica closes itself after its removal.
        }
    }

    private void transfer(Node leader, Node successor) {
        leader.host()
                .transferLeadership(Cluster.GROUP, successor.id, Duration.ofSeconds(1))
                .thenAccept(done -> {
                    if (done && leader != successor) {
                        scheduler.count(Coverage.TRANSFER);
                    }
                });
    }

    /** Adds, removes or replaces a voter. A node that was removed keeps running, and never returns. */
    private void changeMembers(Node leader) {
        List<RaftMember> before = Members.of(leader.view().configuration()).current().stream()
                .map(Node::member)
                .toList();
        if (!leader.leads() || !before.contains(Node.member(leader.id))) {
            return;
        }
        List<RaftMember> after = new ArrayList<>(before);
        // The vote of a restarted replica with an empty log does not count, so a smaller group could never elect a
        // leader.
        boolean allMayVote =
                before.stream().allMatch(voter -> cluster.node(voter.nodeId()).hasForcedAnyEntry());
        if (before.size() > 2 && allMayVote && chance.oneIn(2)) {
            after.remove(chance.among(
                    before.stream().filter(voter -> voter.nodeId() != leader.id).toList()));
        }
        if (cluster.nodes.size() < MAX_NODES && (after.equals(before) || chance.oneIn(2))) {
            after.add(Node.member(cluster.add(before).id));
        }
        if (!after.equals(before)) {
            leader.host().setMembers(Cluster.GROUP, after).thenRun(() -> scheduler.count(Coverage.CHANGE_OF_MEMBERS));
        }
    }

    /** Liveness: a leader commits a proposal and serves a read, and each of its voters applies that proposal. */
    private void heal() {
        scheduler.note(() -> "HEAL");
        chance.heal();
        cluster.network.heal();
        cluster.nodes.forEach(node -> node.crashAfter(-1));
        for (long end = scheduler.nowNanos() + LIVENESS_NANOS; scheduler.nowNanos() < end; ) {
            awaitLeader(SECOND);
            for (Node leader : leaders()) {
                // A replica closes itself if a change removes it, which a later leader may undo. Its node then opens it
                // again.
                Members.of(leader.view().configuration())
                        .current()
                        .forEach(id -> on(cluster.node(id), Node::openReplica));
                if (succeeds(leader, cluster::propose) && succeeds(leader, cluster::read) && isAppliedByAll(leader)) {
                    return;
                }
            }
            scheduler.outside.sleep(200 * MILLISECOND);
        }
        cluster.safety.fail("liveness: the healed group makes no progress: "
                + cluster.nodes.stream()
                        .map(node -> "\n" + node + " is " + (node.isReady() ? node.view() : "not ready"))
                        .toList());
    }

    private boolean succeeds(Node leader, Function<Node, CompletableFuture<?>> request) {
        var result = new CompletableFuture<Boolean>();
        on(leader, node -> request.apply(node).whenComplete((reply, failure) -> result.complete(failure == null)));
        scheduler.outside.after(SECOND, "timeout", () -> result.complete(false));
        return JdkStandIns.join(result);
    }

    private boolean isAppliedByAll(Node leader) {
        long index = cluster.safety.lastCommandIndex();
        for (int tries = 0; tries < 20 && leader.leads(); tries++) {
            Members members = Members.of(leader.view().configuration());
            if (members.previous().isEmpty()
                    && members.current().stream()
                            .map(cluster::node)
                            .allMatch(
                                    voter -> voter.isReady() && voter.machine().appliedIndex() >= index)) {
                return true;
            }
            scheduler.outside.sleep(50 * MILLISECOND);
        }
        return false;
    }
}
