package io.raftlog.fault;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.admin.ReplicaTarget;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RefusedException;
import io.raftlog.common.Futures;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Moves a replica to or from a node. A move is not a failure, but it lets a second fault hit a partition during a
 * membership change. Requires more nodes than the replication factor. Healing waits for the move to finish, or cancels
 * it.
 *
 * @param cancelled whether healing cancels the move if it is not finished
 * @param seed the seed that selects the partition and the other node
 */
public record MovingReplica(int node, boolean cancelled, long seed) implements NodeFault {
    private static final int REQUEST_TIMEOUT_SECONDS = 30;

    @Override
    public FaultKind kind() {
        return FaultKind.MOVE;
    }

    @Override
    public void inject(Testbed testbed) {
        var random = new Random(seed);
        while (true) {
            try {
                move(testbed, random);
                return;
            } catch (IllegalStateException e) {
                // Retry with another topic if a workload has deleted the chosen one in the meantime.
                if (!(e.getCause() instanceof ExecutionException failure
                        && failure.getCause() instanceof RefusedException refusal
                        && refusal.code() == ErrorCode.UNKNOWN_TOPIC)) {
                    throw e;
                }
            }
        }
    }

    private void move(Testbed testbed, Random random) {
        try (RaftlogClient client = RaftlogClient.connect(testbed.cluster().clientConfig())) {
            List<ReplicaTarget> possible = await(client.admin().listTopics()).stream()
                    .flatMap(topic -> topic.partitions().stream()
                            .filter(partition -> partition.replicas().size()
                                    < testbed.nodes().size())
                            .map(partition -> target(topic, partition, testbed, random)))
                    .toList();
            if (possible.isEmpty()) {
                throw new IllegalStateException("no replica can move: each partition has one on every node");
            }
            await(client.admin()
                    .placement()
                    .move(List.of(possible.get(random.nextInt(possible.size()))), ChangeMode.APPLY));
        }
    }

    private ReplicaTarget target(Topic topic, Topic.Partition partition, Testbed testbed, Random random) {
        List<Integer> replicas = new ArrayList<>(partition.replicas());
        if (replicas.contains(node)) {
            Set<Integer> spare = new TreeSet<>(testbed.nodes());
            spare.removeAll(replicas);
            replicas.set(replicas.indexOf(node), partner(spare, testbed, random));
        } else {
            replicas.set(replicas.indexOf(partner(replicas, testbed, random)), node);
        }
        return new ReplicaTarget(new TopicPartition(topic.name(), partition.partition()), replicas);
    }

    /** Picks the other node of the move, from the same rack if possible, so that the partition stays spread. */
    private int partner(Collection<Integer> candidates, Testbed testbed, Random random) {
        String rack = testbed.rackOf(node);
        List<Integer> near = candidates.stream()
                .filter(other -> testbed.rackOf(other).equals(rack))
                .toList();
        List<Integer> possible = near.isEmpty() ? List.copyOf(candidates) : near;
        return possible.get(random.nextInt(possible.size()));
    }

    @Override
    public void heal(Testbed testbed) {
        if (!cancelled) {
            return;
        }
        try (RaftlogClient client = RaftlogClient.connect(testbed.cluster().clientConfig())) {
            Placement placement = client.admin().placement();
            for (ReplicaMove move : await(placement.describe()).moves()) {
                // If it is too late to cancel the move, healing waits for the move to finish.
                await(placement.cancelMove(move.partition()).exceptionally(MovingReplica::ignoreRefusal));
            }
        }
    }

    private static @Nullable Void ignoreRefusal(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof RefusedException) {
            return null;
        }
        throw new CompletionException(cause);
    }

    private static <T> T await(CompletableFuture<T> response) {
        try {
            return response.get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("the request to move a replica failed: " + e, e);
        }
    }

    @Override
    public String description() {
        return "a replica moving to or from node " + node + (cancelled ? ", then cancelled" : "");
    }
}
