package io.raftlog.broker.cluster.placement;

import com.google.protobuf.BytesValue;
import com.google.protobuf.Empty;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.metadata.v1.VoterView;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteGroupState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The calls with which a node with an empty directory finds its cluster. Founders tell each other their directory ids. A node with
 * data tells the nodes that it does not hear where the others are, because their {@code cluster.nodes} may name none that runs.
 *
 * <p>Thread-safe.
 */
public final class Introductions implements FirstStart.Peers {
    private static final PeerPort.Method<Empty, BytesValue> DIRECTORY =
            PeerPort.Method.forAnyNode("founder-directory", Empty.parser(), BytesValue.parser());
    private static final PeerPort.Method<VoterView, Empty> INTRODUCE =
            PeerPort.Method.forAnyNode("introduce", VoterView.parser(), Empty.parser());

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** A cluster has no more nodes. */
    private static final int MAX_NODES = 200;

    private final RaftMember self;
    private final DataDirectory directory;
    private final HostedMetadataGroup metadata;
    private final PeerPort port;

    public Introductions(RaftMember self, DataDirectory directory, HostedMetadataGroup metadata) {
        this.self = self;
        this.directory = directory;
        this.metadata = metadata;
        this.port = metadata.host().peers().port();
    }

    /** @param mayFound see {@link FirstStart#mayFound} */
    public PeerPort.Registration serve(BooleanSupplier mayFound) {
        PeerPort.Registration directories = port.serveCalls(
                DIRECTORY,
                request -> mayFound.getAsBoolean()
                        ? CompletableFuture.completedFuture(BytesValue.of(ByteStrings.of(directory.directoryId())))
                        : CompletableFuture.failedFuture(new IOException("the cluster exists already")));
        PeerPort.Registration introductions = port.serveCalls(INTRODUCE, nodes -> {
            if (!directory.hasData() && nodes.getVotersCount() <= MAX_NODES) {
                // Without an index, the view gives way to any that a voter reports.
                metadata.known()
                        .learn(VoterView.newBuilder()
                                .addAllVoters(nodes.getVotersList())
                                .build());
            }
            return CompletableFuture.completedFuture(Empty.getDefaultInstance());
        });
        return () -> {
            directories.close();
            introductions.close();
        };
    }

    /**
     * Sends the addresses of all known nodes to those that this node does not hear. Does not wait for them. A founder that was removed
     * gets them too, because it may return with an empty directory.
     */
    public void introduce(Set<Integer> heard) {
        if (!directory.hasData()) {
            return;
        }
        Set<Integer> removed = metadata.images().latest().membership().removed().keySet();
        List<RaftMember> others = metadata.members().stream()
                .filter(node -> node.nodeId() != self.nodeId())
                .toList();
        VoterView.Builder nodes = VoterView.newBuilder();
        Stream.concat(Stream.of(self), others.stream().filter(node -> !removed.contains(node.nodeId())))
                .forEach(node -> nodes.addVotersBuilder()
                        .setNodeId(node.nodeId())
                        .setRaftAddress(node.address().toString()));
        others.stream()
                .filter(node -> !heard.contains(node.nodeId()))
                .forEach(node -> port.call(node.nodeId(), INTRODUCE, nodes.build(), TIMEOUT));
    }

    @Override
    public List<RaftMember> known() {
        return metadata.members();
    }

    @Override
    public RemoteGroupState probeMetadata(RaftMember node) {
        return metadata.host().peers().probe(metadata.groupId(), node);
    }

    @Override
    public Optional<UUID> directoryId(RaftMember founder) {
        port.addNode(founder);
        return port.call(founder.nodeId(), DIRECTORY, Empty.getDefaultInstance(), TIMEOUT)
                .thenApply(response -> Optional.of(ByteStrings.uuid(response.getValue())))
                .exceptionally(failure -> Optional.empty())
                .join();
    }
}
