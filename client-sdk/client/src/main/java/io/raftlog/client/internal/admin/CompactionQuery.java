package io.raftlog.client.internal.admin;

import io.raftlog.client.admin.CompactionReport;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.common.Futures;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GetCompactionRequest;
import io.raftlog.protocol.v1.GetCompactionResponse;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.ReplicaCompaction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Collects the compaction progress of a topic from all nodes that hold its replicas. */
final class CompactionQuery {
    private final ClusterRouter router;

    CompactionQuery(ClusterRouter router) {
        this.router = router;
    }

    CompletableFuture<CompactionReport> run(CachedTopic topic, boolean withoutDelay) {
        GetCompactionRequest request = GetCompactionRequest.newBuilder()
                .setTopicId(ByteStrings.of(topic.id()))
                .setWithoutDelay(withoutDelay)
                .build();
        Map<Integer, NodeAddress> addresses = router.metadata().view().nodes();
        Map<Integer, CompletableFuture<GetCompactionResponse>> futures = new TreeMap<>();
        for (PartitionInfo partition : topic.partitions()) {
            for (int node : partition.getReplicasList()) {
                NodeAddress address = addresses.get(node);
                if (address != null) {
                    futures.computeIfAbsent(
                            node, each -> router.call(address, ClusterGrpc.getGetCompactionMethod(), request));
                }
            }
        }
        return Futures.all(futures.values()).handle((done, thrown) -> report(futures));
    }

    private static CompactionReport report(Map<Integer, CompletableFuture<GetCompactionResponse>> futures) {
        List<CompactionReport.Replica> replicas = new ArrayList<>();
        Map<Integer, String> unreachable = new TreeMap<>();
        futures.forEach((node, response) -> {
            try {
                response.join().getReplicasList().forEach(replica -> replicas.add(replica(node, replica)));
            } catch (CompletionException e) {
                Failure failure = CallFailedException.failureOf(e);
                if (!failure.allowsIdempotentRetry()) {
                    throw new CallFailedException(failure);
                }
                unreachable.put(node, failure.refusal().message());
            }
        });
        replicas.sort(Comparator.comparingInt(CompactionReport.Replica::partition)
                .thenComparingInt(CompactionReport.Replica::nodeId));
        return new CompactionReport(replicas, unreachable);
    }

    private static CompactionReport.Replica replica(int node, ReplicaCompaction replica) {
        return new CompactionReport.Replica(
                replica.getPartition(),
                node,
                replica.getFirstDirtyOffset(),
                replica.getTouchableOffset(),
                replica.getHighWatermark(),
                replica.getRequested(),
                replica.getWorking());
    }
}
