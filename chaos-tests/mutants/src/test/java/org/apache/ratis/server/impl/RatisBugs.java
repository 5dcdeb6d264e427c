package org.apache.ratis.server.impl;

import io.raftlog.eventloop.Strand;
import io.raftlog.raft.journal.ReplicaLog;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.ratis.RatisGroup;
import io.raftlog.raft.transport.PeerTransport;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.JavaUtils;

/** Ratis' defects, injected again. For a race, one step of the replica is split in two, as Ratis' threads would split it. */
public final class RatisBugs {
    private RatisBugs() {}

    public static CompletableFuture<Void> confirmedAtOnce(RatisGroup group) {
        return CompletableFuture.allOf();
    }

    public static AppendEntriesRequestProto unlimited(AppendEntriesRequestProto append) {
        return append;
    }

    public static CompletableFuture<Long> flushedAtOnce(ReplicaLog log) {
        return CompletableFuture.completedFuture(0L);
    }

    public static List<CompletableFuture<Void>> appendsInNextStep(
            RaftLog log, List<LogEntryProto> entries, RaftServerImpl replica) {
        return append(log, entries, replica, ownerOf(replica));
    }

    public static List<CompletableFuture<Void>> appendsLater(
            RaftLog log, List<LogEntryProto> entries, RaftServerImpl replica) {
        return append(log, entries, replica, step -> ownerOf(replica).schedule(step, suspensionNanos()));
    }

    /** Appends that concern the members are not delayed, because the members in use would give them away before any race. */
    private static List<CompletableFuture<Void>> append(
            RaftLog log, List<LogEntryProto> entries, RaftServerImpl replica, Executor later) {
        boolean plain = entries.stream().noneMatch(LogEntryProto::hasConfigurationEntry)
                && entries.getFirst().getIndex() == log.getNextIndex()
                && log.getTermIndex(replica.getRaftConf().getLogEntryIndex()) != null;
        return List.of(CompletableFuture.allOf()
                .thenComposeAsync(ready -> JavaUtils.allOf(log.append(entries)), plain ? later : Runnable::run));
    }

    /** A forced election begins under the replica's lock, so it has no race. */
    public static long raisesTermAndWaits(AtomicLong term) {
        long raised = term.incrementAndGet();
        if (StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("askForVotes")))) {
            Strand.await(new CompletableFuture<>(), suspensionNanos());
        }
        return raised;
    }

    public static void leadsLater(RaftServerImpl replica) {
        Strand.await(new CompletableFuture<>(), suspensionNanos());
        replica.changeToLeader();
    }

    public static OwnedReplica ownerOf(RaftServer.Division replica) {
        return ((PeerTransport) replica.getRaftServer().getServerRpc())
                .replicas()
                .find(replica.getMemberId().getGroupId())
                .orElseThrow();
    }

    /** How long a thread is suspended: mostly not at all, and sometimes for up to a second. */
    public static long suspensionNanos() {
        var random = ThreadLocalRandom.current();
        return random.nextInt(4) == 0 ? TimeUnit.MILLISECONDS.toNanos(random.nextInt(1_000)) : 0;
    }
}
