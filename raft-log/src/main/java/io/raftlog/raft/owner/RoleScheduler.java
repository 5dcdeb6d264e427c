package io.raftlog.raft.owner;

import io.raftlog.eventloop.Strand;
import io.raftlog.raft.patch.Scheduler;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LeaderStateImpl;
import org.apache.ratis.server.impl.LeaderStateImpl.StateUpdateEvent;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.jspecify.annotations.Nullable;

/**
 * Runs a candidate's election and a leader's events as steps of their replica.
 *
 * <p>An election is one forked step, which lets others run only while it waits for votes. So its check of the term and its change of role
 * happen in one turn.
 *
 * <p>Confined to the replica's strand.
 */
final class RoleScheduler implements Scheduler {
    private final RaftServerImpl replica;
    private final Strand strand;

    /** Completes when the next vote request ends. */
    private CompletableFuture<@Nullable Void> nextVote = new CompletableFuture<>();

    RoleScheduler(RaftServerImpl replica, Strand strand) {
        this.replica = replica;
        this.strand = strand;
    }

    @Override
    public void startElection(Runnable election) {
        // A step that ends the election would wait for this future, and the election for its turn. Nobody need
        // wait: in that turn the election finds that it has ended, and changes nothing.
        Objects.requireNonNull(replica.getRole().leaderElection.get()).stopped.complete(null);
        strand.fork(election);
    }

    @Override
    public void requestVote(Runnable request) {
        strand.fork(() -> {
            request.run();
            nextVote.complete(null);
            nextVote = new CompletableFuture<>();
        });
    }

    @Override
    public void awaitVote(long timeoutNanos) {
        Strand.await(nextVote, timeoutNanos);
    }

    @Override
    public void startLeader() {
        LeaderStateImpl leader = replica.getRole().getLeaderState().orElseThrow();
        strand.execute(leader::prepare);
        checkLater(leader);
    }

    /** Looks for a lost quorum, or for new members that do not catch up. */
    private void checkLater(LeaderStateImpl leader) {
        strand.schedule(
                () -> {
                    if (!leader.isRunning()) {
                        return;
                    }
                    checkLater(leader);
                    if (leader.inStagingState()) {
                        leader.checkStaging();
                    } else {
                        leader.checkLeadership();
                    }
                },
                TimeUnit.MILLISECONDS.toNanos(replica.properties().maxRpcTimeoutMs()));
    }

    @Override
    public void submit(Object leaderEvent) {
        var event = (StateUpdateEvent) leaderEvent;
        replica.getRole()
                .getLeaderState()
                .ifPresent(leader -> strand.execute(() -> mayBlock(event), () -> {
                    if (leader.isRunning()) {
                        event.execute();
                    }
                }));
    }

    /** A leader that steps down may force a new term. One that is no longer a member closes once that is committed. */
    private boolean mayBlock(StateUpdateEvent event) {
        return event.type == StateUpdateEvent.Type.STEP_DOWN || members().getPeer(replica.getId()) == null;
    }

    private RaftConfiguration members() {
        return ((RaftServer.Division) replica).getRaftConf();
    }
}
