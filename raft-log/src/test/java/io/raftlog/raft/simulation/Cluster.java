package io.raftlog.raft.simulation;

import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The nodes of one Raft group, and the calls of its clients.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
final class Cluster {
    static final UUID GROUP = new UUID(1, 1);
    static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);

    final Scheduler scheduler;
    final Safety safety;
    final Network network;
    final boolean isPartition;
    final RaftLogPolicy policy;
    final List<Node> nodes = new ArrayList<>();

    private long commands;

    Cluster(Scheduler scheduler, int size, Consumer<Frames.Call> listener) {
        this.scheduler = scheduler;
        this.safety = new Safety(scheduler, this::node);
        this.network = new Network(scheduler, new Frames(scheduler, safety, listener), this::node);
        this.isPartition = scheduler.chance.oneIn(2);
        // With the smaller sizes, the journal changes its file, and the log is purged, every few entries.
        int checkpointBytes = scheduler.chance.among(List.of(16, 128, 4_096));
        this.policy = new RaftLogPolicy(checkpointBytes, Duration.ofSeconds(checkpointBytes < 4_096 ? 1 : 60), 0);
        List<RaftMember> founders =
                IntStream.rangeClosed(1, size).mapToObj(Node::member).toList();
        founders.forEach(founder -> add(founders));
    }

    Node node(int id) {
        return nodes.get(id - 1);
    }

    /** Starts a new node, which joins the group unless it is one of the voters. */
    Node add(List<RaftMember> voters) {
        nodes.add(new Node(nodes.size() + 1, this, voters));
        return nodes.getLast();
    }

    /** Call this in a task of that node. */
    CompletableFuture<?> propose(Node node) {
        long command = ++commands;
        SimulatedProcess process = node.process;
        return node.machine()
                .group()
                .propose(ByteBuffer.allocate(Long.BYTES).putLong(0, command), List.of())
                .thenAccept(reply -> {
                    process.requireAlive();
                    scheduler.check();
                    safety.succeeded(command, reply.getLong(reply.position()));
                    scheduler.count(Coverage.PROPOSAL);
                });
    }

    /** Call this in a task of that node. */
    CompletableFuture<?> read(Node node) {
        long written = safety.lastCommandIndex();
        SimulatedProcess process = node.process;
        DigestMachine machine = node.machine();
        return machine.group().readBarrier().thenRun(() -> {
            process.requireAlive();
            safety.require(
                    machine.appliedIndex() >= written,
                    () -> "no stale read: " + node + " reads at index " + machine.appliedIndex() + ", after " + written
                            + " was applied");
            scheduler.count(Coverage.READ);
        });
    }
}
