package io.raftlog.broker.cluster.recovery;

import com.google.protobuf.ByteString;
import io.raftlog.broker.cluster.feed.KnownVoters;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReplay;
import io.raftlog.metadata.MetadataSnapshotFile;
import io.raftlog.metadata.v1.NodeSurvey;
import io.raftlog.raft.QuarantinedCopy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this node's quarantined replica of the metadata still has. It is read from the files, and never becomes the node's metadata
 * unless a recovery chooses it.
 *
 * <p>Immutable.
 *
 * @param image the metadata after its last entry, as in a {@link NodeSurvey}
 */
public record QuarantinedMetadata(QuarantinedCopy copy, ByteString image) {
    private static final Logger LOG = LoggerFactory.getLogger(QuarantinedMetadata.class);

    /** Returns empty unless the replica is quarantined or has lost its Raft log, and has something usable. */
    static Optional<QuarantinedMetadata> read(RaftHost host, UUID groupId, DataDirectory directory) throws IOException {
        if (!host.quarantined().containsKey(groupId) && (directory.isObserver() || !directory.hasMetadata())) {
            return Optional.empty();
        }
        var snapshot = new MetadataSnapshotFile(directory.disk(), directory.metadata());
        Optional<QuarantinedCopy> copy = host.recovery().quarantinedCopy(groupId);
        try {
            return copy.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new QuarantinedMetadata(
                            copy.get(),
                            MetadataReplay.replay(snapshot, index -> copy.get().commands())));
        } catch (CorruptLogException | RuntimeException unusable) {
            LOG.warn("a recovery cannot use the quarantined metadata: {}", unusable.toString());
            return Optional.empty();
        }
    }

    /** Tells a starting node the nodes of its quarantined metadata, so that it can take part in a recovery with them. */
    public static void recallNodes(RaftHost host, UUID groupId, DataDirectory directory, KnownVoters known) {
        try {
            read(host, groupId, directory)
                    .ifPresent(found -> known.recall(found.nodes(), found.copy().voters()));
        } catch (IOException | RuntimeException e) {
            // The node must start, because the other nodes can rebuild its metadata.
            LOG.warn("cannot read the quarantined metadata", e);
        }
    }

    private List<RaftMember> nodes() {
        MetadataImage decoded =
                MetadataReplay.imageOf(NodeSurvey.newBuilder().setImage(image).build());
        return decoded.nodes().values().stream()
                .map(node -> new RaftMember(node.nodeId(), node.raftAddress()))
                .toList();
    }
}
