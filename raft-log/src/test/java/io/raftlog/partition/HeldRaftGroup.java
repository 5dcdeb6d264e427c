package io.raftlog.partition;

import io.raftlog.format.Format;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupStatus;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;

/** A Raft group that holds every proposal until the test decides its outcome. */
final class HeldRaftGroup implements RaftGroupHandle {
    record Held(PartitionLogCommand command, List<ByteBuffer> data, CompletableFuture<ByteBuffer> reply) {}

    final Deque<Held> held = new ConcurrentLinkedDeque<>();
    final List<PartitionLogCommand> committed = new ArrayList<>();
    final List<Long> announced = new ArrayList<>();
    /** The result that {@link #readBarrier} returns. */
    CompletableFuture<Void> confirmed = CompletableFuture.completedFuture(null);

    @Override
    public CompletableFuture<ByteBuffer> propose(ByteBuffer command, List<ByteBuffer> data) {
        var proposal = new Held(PartitionLogCommandCodec.decode(command), data, new CompletableFuture<>());
        held.add(proposal);
        return proposal.reply();
    }

    void commitNext() {
        Held next = held.remove();
        committed.add(next.command());
        next.reply().complete(ByteBuffer.allocate(0));
    }

    void failNext(Throwable cause) {
        held.remove().reply().completeExceptionally(cause);
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        return confirmed;
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public void announceCommit(long index) {
        announced.add(index);
    }

    @Override
    public RaftGroupStatus status() {
        return new RaftGroupStatus(1, 1, true, true, 0, 0, List.of());
    }

    @Override
    public int clusterLevel() {
        return Format.NEWEST_LEVEL;
    }
}
