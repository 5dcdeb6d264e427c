package io.raftlog.broker.cluster.recovery;

import com.google.protobuf.Message;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/** Calls several nodes concurrently. */
final class PeerResponses {

    private PeerResponses() {}

    /** Blocks for at most the timeout, and returns the responses by node id. Nodes whose call fails are left out. */
    static <Q extends Message, R extends Message> Map<Integer, R> of(
            PeerPort port, Collection<RaftMember> nodes, PeerPort.Method<Q, R> method, Q request, Duration timeout) {
        Map<Integer, R> responses = new ConcurrentSkipListMap<>();
        nodes.forEach(port::addNode);
        CompletableFuture.allOf(nodes.stream()
                        .map(node -> port.call(node.nodeId(), method, request, timeout)
                                .thenAccept(response -> responses.put(node.nodeId(), response))
                                .exceptionally(failure -> null))
                        .toArray(CompletableFuture[]::new))
                .join();
        return responses;
    }
}
