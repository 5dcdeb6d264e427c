package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.checker.InvariantViolations;
import io.raftlog.fault.hostile.RaftFrames;
import io.raftlog.fuzz.Variables.Symbol;
import io.raftlog.metadata.v1.NodeSurvey;
import io.raftlog.metadata.v1.ReplicaSurvey;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.raft.transport.RawPeer;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Sends frames to the Raft port as a registered node. A message is the kind of a frame and its payload. Invariant: the
 * node closes the connection, or replies without reporting an internal inconsistency.
 *
 * <p>Raft trusts its members, so valid frames may take over a group, delete the topic or remove the node. The node then
 * need not accept records. It must still answer clients, and it must be able to restart with what it has stored.
 */
final class RaftTarget implements FuzzTarget {
    /** The node is restarted and then replaced after this many inputs, because their changes add up. */
    private static final int INPUTS_PER_NODE = 1_000;

    private static final int REPLAY_TIMEOUT_MS = 1_000;
    private static final Duration TIMEOUT = Duration.ofMillis(FuzzedNode.TIMEOUT_MS);
    private static final Duration STREAM_TIMEOUT = Duration.ofMillis(FuzzedNode.BLOCKING_TIMEOUT_MS);

    private final NavigableMap<String, String> kinds = new TreeMap<>();
    private final FuzzedNode node;
    private final Grammar grammar;
    private int inputs;

    RaftTarget(FuzzedNode node, Grammar grammar) throws IOException {
        this.node = node;
        this.grammar = grammar;
        RawPeer.kinds().forEach(kind -> kinds.put(kind, kind));
        register();
    }

    private void register() throws IOException {
        run(PeerGrammar.registration(0));
        assertThat(isRegistered()).isTrue();
    }

    private boolean isRegistered() {
        return node.cluster().getMetadata(GetMetadataRequest.getDefaultInstance()).getNodesList().stream()
                .anyMatch(known -> known.getNodeId() == PeerGrammar.PEER && known.getState() == NodeInfo.State.ACTIVE);
    }

    /** Undoes a command that has drained or removed the peer, if that is possible. */
    private boolean staysRegistered() throws IOException {
        if (isRegistered()) {
            return true;
        }
        run(PeerGrammar.registration(inputs));
        return isRegistered();
    }

    @Override
    public Grammar grammar() {
        return grammar;
    }

    @Override
    public void run(byte[] input) throws IOException {
        inputs++;
        Variables variables = node.newVariables();
        variables.set(
                Variables.PARTITION_GROUP, bytes(new PartitionId(node.target().topicId(), 0).asUuid()));
        variables.set(Variables.METADATA_GROUP, bytes(RaftFrames.metadataGroup(FuzzedNode.CLUSTER_ID)));
        variables.set(Symbol.PRODUCER_ID, inputs);
        variables.set(Symbol.COUNTER, (long) inputs * Inputs.MAX_MESSAGES);
        boolean streaming = false;
        try (var peer = node.closeOnHalt(new RawPeer(node.target().raft()))) {
            peer.identify(FuzzedNode.CLUSTER_ID, PeerGrammar.PEER, TIMEOUT);
            for (byte[] message : Inputs.messages(input)) {
                Inputs.Named frame = Inputs.Named.of(message);
                String kind = frame.in(kinds);
                // Do not ask for the replica's state before the PROPOSE frame: that frame registers the peer, and the
                // node refuses unregistered peers.
                if (grammar.equals(RaftGrammar.GRAMMAR) && !kind.equals("PROPOSE")) {
                    survey(peer, frame.body().contains(Variables.METADATA_GROUP), variables);
                }
                RawPeer.Reply reply =
                        peer.call(kind, variables.resolve(frame.bytes()), streaming ? STREAM_TIMEOUT : TIMEOUT);
                // Check the reply, because the node sends a handler's exception to the caller and might not log it.
                if (reply.failed()
                        && InvariantViolations.in(reply.payload().toStringUtf8())
                                .isPresent()) {
                    throw new AssertionError(
                            kind + " failed: " + reply.payload().toStringUtf8());
                }
                streaming |= kind.equals("STREAM");
            }
        } catch (SocketTimeoutException e) {
            // A stream need not answer each message.
            if (!streaming) {
                throw e;
            }
        } catch (ConnectException refused) {
            node.markChanged();
        } catch (EOFException | SocketException closed) {
            // The node may close the connection.
        }
    }

    /** Sets the variables to the state of a replica. */
    private void survey(RawPeer peer, boolean metadata, Variables variables) throws IOException {
        RawPeer.Reply reply = peer.call("CALL", PeerGrammar.payload("recovery-survey", new byte[0]), TIMEOUT);
        NodeSurvey survey = NodeSurvey.parseFrom(
                reply.failed() ? new byte[0] : reply.payload().toByteArray());
        ReplicaSurvey replica = metadata
                ? survey.getMetadata()
                : survey.getReplicasList().stream()
                        .filter(one -> ByteStrings.uuid(one.getPartition().getTopicId())
                                .equals(node.target().topicId()))
                        .findAny()
                        .orElse(ReplicaSurvey.getDefaultInstance());
        if (replica.getTerm() == 0) {
            // The replica is gone, so have the node replaced instead of wasting further inputs on it.
            inputs = Math.max(inputs, INPUTS_PER_NODE);
            node.markChanged();
        }
        variables.set(Symbol.TERM, replica.getTerm());
        variables.set(Symbol.LAST_TERM, replica.getLastTerm());
        variables.set(Symbol.LAST_INDEX, replica.getLastIndex());
        variables.set(Symbol.OFFSET, replica.getEndOffset());
    }

    private static byte[] bytes(UUID id) {
        return ByteStrings.of(id).toByteArray();
    }

    @Override
    public boolean hasChanged() {
        return node.hasChanged();
    }

    @Override
    public void recover() throws Exception {
        if (!isUsable()) {
            node.restart();
            // Tolerate a timeout: the node never becomes ready if an input has taken over its metadata group.
            node.node()
                    .ready()
                    .exceptionally(removed -> null)
                    .completeOnTimeout(null, REPLAY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .join();
            node.replace();
            inputs = 0;
            register();
        }
    }

    /**
     * Whether the node can take more inputs. A request may fail only if a command has removed the node, or a recovery restarts
     * it. Either stops the node some time after the input.
     */
    private boolean isUsable() throws IOException {
        try {
            node.cluster().getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
            return inputs < INPUTS_PER_NODE && staysRegistered();
        } catch (StatusRuntimeException e) {
            if (!node.node().needsRestart()) {
                assertThat(node.node().stopped())
                        .as("%s", e)
                        .failsWithin(TIMEOUT)
                        .withThrowableThat()
                        .withCauseInstanceOf(NodeStartException.class);
            }
            return false;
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
