package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.common.FileTree;
import io.raftlog.fault.hostile.RaftFrames;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.transport.RawPeer;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Sends frames to the Raft port as a registered node. A message is the kind of a frame and its payload.
 *
 * <p>Raft trusts its members, so valid frames may take over a group, delete the topic or remove the node. The node then need not accept
 * records. It must still answer clients, and it must be able to restart with what it has stored.
 */
final class RaftTarget implements FuzzTarget {
    /** The node is restarted and then replaced after this many inputs, because their changes add up. */
    private static final int INPUTS_PER_NODE = 100;

    private static final Duration TIMEOUT = Duration.ofMillis(FuzzedNode.TIMEOUT_MS);
    private static final Duration LONG_POLL = Duration.ofMillis(FuzzedNode.LONG_POLL_MS);

    private final NavigableMap<String, String> kinds = new TreeMap<>();
    private final FailStop failStop;
    private FuzzedNode node;
    private int inputs;

    RaftTarget(FuzzedNode node, FailStop failStop) throws IOException {
        this.node = node;
        this.failStop = failStop;
        RawPeer.kinds().forEach(kind -> kinds.put(kind, kind));
        register();
    }

    private void register() throws IOException {
        run(RaftSeeds.registration());
        assertThat(node.cluster()
                        .getMetadata(GetMetadataRequest.getDefaultInstance())
                        .getNodesList())
                .anyMatch(known -> known.getNodeId() == RaftSeeds.PEER);
    }

    @Override
    public List<byte[]> seeds() {
        return RaftSeeds.all();
    }

    @Override
    public void run(byte[] input) throws IOException {
        boolean streaming = false;
        try (var peer = new RawPeer(node.target().raft())) {
            peer.identify(FuzzedNode.CLUSTER_ID, RaftSeeds.PEER, TIMEOUT);
            for (byte[] message : Inputs.messages(input)) {
                Inputs.Named frame = Inputs.Named.of(message);
                String kind = frame.in(kinds);
                peer.call(kind, Checksums.ofBatches(withIds(frame.bytes())), streaming ? LONG_POLL : TIMEOUT);
                streaming |= kind.equals("STREAM");
            }
        } catch (SocketTimeoutException e) {
            // A stream need not answer each message.
            if (!streaming) {
                throw e;
            }
        } catch (EOFException | SocketException closed) {
            // The node may close the connection.
        }
    }

    private byte[] withIds(byte[] payload) {
        UUID partition = new PartitionId(node.target().topicId(), 0).asUuid();
        byte[] named = Inputs.replace(node.withTopicId(payload), RaftSeeds.PARTITION_GROUP, bytes(partition));
        return Inputs.replace(named, RaftSeeds.METADATA_GROUP, bytes(RaftFrames.metadataGroup(FuzzedNode.CLUSTER_ID)));
    }

    private static byte[] bytes(UUID id) {
        return ByteStrings.of(id).toByteArray();
    }

    @Override
    public void recover() throws Exception {
        if (wasRemoved() || ++inputs % INPUTS_PER_NODE == 0) {
            node.close();
            new FuzzedNode(node.config(), failStop).close();
            FileTree.delete(node.config().dataDirectory());
            node = FuzzedNode.start(node.config(), failStop);
            register();
        }
    }

    /** Asks the node for its status. It may fail to answer only if a proposal has removed it from the cluster. */
    private boolean wasRemoved() {
        try {
            node.cluster().getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
            return false;
        } catch (StatusRuntimeException e) {
            assertThat(node.node().stopped())
                    .as("%s", e)
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withCauseInstanceOf(NodeStartException.class);
            return true;
        }
    }

    @Override
    public boolean expectsErrors() {
        return true;
    }

    @Override
    public void close() {
        node.close();
    }
}
