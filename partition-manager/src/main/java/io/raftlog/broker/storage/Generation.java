package io.raftlog.broker.storage;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.Disk;
import io.raftlog.metadata.v1.GenerationFile;
import io.raftlog.metadata.v1.NodeAt;
import io.raftlog.metadata.v1.RecoveryOrder;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The generation of the cluster that this node's data belongs to. Each recovery from a lost majority begins a higher
 * one, and nodes of different generations exchange no messages. When a node finds a peer in a higher generation, the
 * node joins that generation if it has prepared for the recovery or has no data. Otherwise the node is fenced.
 *
 * <p>Thread-safe. The lock only orders the writes of the files. Queries, such as {@link #refusal} for each frame, never
 * take it.
 */
public final class Generation {

    private static final Logger LOG = LoggerFactory.getLogger(Generation.class);

    /** {@code RLGN}: raftlog generation. */
    private static final int MAGIC = 0x524C474E;

    private static final int VERSION = 1;

    private final int nodeId;
    private final MirroredFile file;
    private final ChecksummedFile fence;
    private final BooleanSupplier hasData;
    private final CompletableFuture<Void> fenced = new CompletableFuture<>();

    private volatile GenerationFile state;

    /** Whether all other nodes are refused, whatever their generation. */
    private volatile boolean isolated;

    /** Whether another node has claimed to be in a higher generation since the last call of {@link #takeSuspicion}. */
    private volatile boolean suspicious;

    private Generation(int nodeId, Disk disk, Path directory, BooleanSupplier hasData) throws IOException {
        this.nodeId = nodeId;
        this.file = new MirroredFile(disk, directory.resolve("generation"), MAGIC, VERSION);
        this.fence = new ChecksummedFile(disk, directory.resolve("fenced"), MAGIC, VERSION);
        this.hasData = hasData;
        this.state = GenerationFile.parseFrom(file.read().orElse(ByteBuffer.allocate(0)));
        this.isolated = state.getBegun();
    }

    /**
     * Reads the generation of a data directory. Refuses a directory that was fenced.
     *
     * @param hasData whether the node has ever opened a Raft group
     */
    public static Generation open(int nodeId, Disk disk, Path directory, BooleanSupplier hasData)
            throws NodeStartException {
        try {
            var generation = new Generation(nodeId, disk, directory, hasData);
            if (generation.fence.read().isPresent()) {
                throw generation.fencedError();
            }
            return generation;
        } catch (IOException e) {
            throw new NodeStartException(
                    ErrorCode.WRONG_DATA_DIRECTORY,
                    "cannot read the generation of " + directory + ": " + e.getMessage(),
                    "restore the file, or start the node with an empty data.dir and cluster.state=existing",
                    e);
        }
    }

    /** The current generation; 0 if the cluster was never recovered. */
    public long current() {
        return state.getGeneration();
    }

    /**
     * Returns the nodes to contact: those in {@code known}, and the survivors of the latest recovery and of any
     * prepared recovery. A node that rebuilds its metadata needs the survivors as contacts, because all founding nodes
     * may be lost. An address in {@code known} takes precedence, because a survivor may have been replaced since the
     * recovery.
     */
    public List<RaftMember> contacts(List<RaftMember> known) {
        GenerationFile now = state;
        Stream<NodeAt> survivors =
                Stream.concat(now.getSurvivorsList().stream(), now.getPrepared().getSurvivorsList().stream());
        Map<Integer, RaftMember> contacts = new LinkedHashMap<>();
        Stream.concat(known.stream(), survivors.map(Generation::member))
                .forEach(node -> contacts.putIfAbsent(node.nodeId(), node));
        return List.copyOf(contacts.values());
    }

    public static RaftMember member(NodeAt node) {
        return new RaftMember(node.getNodeId(), NodeAddress.parse(node.getRaftAddress()));
    }

    /**
     * Fails with {@link NodeStartException} when this node is fenced because the cluster was recovered without it, or
     * because {@linkplain #idInUse its id is in use}. Never completes otherwise.
     */
    public CompletableFuture<Void> fenced() {
        return fenced;
    }

    /** Returns why messages from or to a node of generation {@code other} are refused; empty if they are allowed. */
    public Optional<String> refusal(long other) {
        if (other > current()) {
            // Any caller can claim a newer generation, so do not trust the claim. Only set a flag that makes this node
            // ask its peers for their generation.
            suspicious = true;
        }
        if (isolated) {
            return Optional.of("node " + nodeId + " is leaving its generation of the cluster");
        }
        return other == current()
                ? Optional.empty()
                : Optional.of("the cluster was recovered from a lost majority, and the nodes are in different"
                        + " generations: " + Long.toHexString(current()) + " and " + Long.toHexString(other));
    }

    /** Returns whether this node should ask its peers for their generation, and clears {@link #suspicious}. */
    public boolean takeSuspicion() {
        boolean claimed = suspicious;
        suspicious = false;
        return claimed || state.hasPrepared();
    }

    /**
     * Handles the generation that another node has reported, on a connection to that node's known address. If that
     * generation is higher, this node joins it or is fenced, and the call blocks while that is written to disk.
     */
    public void reached(int otherNodeId, long other) {
        if (other > current()) {
            followOrFence(otherNodeId, other);
        }
    }

    private synchronized void followOrFence(int otherNodeId, long other) {
        if (other <= current() || isolated) {
            return;
        }
        try {
            if (state.getPrepared().getGeneration() == other) {
                begin();
                return;
            }
            // Refuse all nodes first, so that no data of the old generation can arrive after the check for data below.
            isolated = true;
            if (!hasData.getAsBoolean()) {
                write(GenerationFile.newBuilder().setGeneration(other).build());
                isolated = false;
                return;
            }
            LOG.warn("node {} belongs to a later generation of the cluster; node {} is fenced", otherNodeId, nodeId);
            fence.write(ByteBuffer.allocate(Long.BYTES).putLong(other).flip());
            fenced.completeExceptionally(fencedError());
        } catch (IOException e) {
            isolated = true;
            fenced.completeExceptionally(new NodeStartException(
                    ErrorCode.STORAGE_FAILED,
                    "cannot record that the cluster was recovered: " + e,
                    "check the disk of " + file.path(),
                    e));
        }
    }

    /**
     * Fences this process, because another one runs as its node. The directory is not marked: it may take over once that
     * process has stopped.
     */
    public void idInUse(NodeAddress holder) {
        isolated = true;
        fenced.completeExceptionally(new NodeStartException(
                ErrorCode.CONFIG_BROKEN,
                "node id " + nodeId + " is in use by the node at " + holder + ", which is running",
                "keep a cloned machine or a copy of data.dir away from the cluster. To move node " + nodeId
                        + ", stop it first. A new node needs an unused node.id and an empty data.dir, see raftlog node"
                        + " list"));
    }

    private NodeStartException fencedError() {
        return new NodeStartException(
                ErrorCode.NODE_FENCED,
                "the cluster was recovered without node " + nodeId + ", so its data belongs to an abandoned history."
                        + " The files are kept",
                "to rejoin the cluster, move data.dir away and start the node with an empty one and"
                        + " cluster.state=existing; see docs/how-to/lost-majority.md");
    }

    /**
     * Durably records an order to recover from a lost majority. The order has no effect until it {@linkplain #begin
     * begins} on one of the survivors.
     */
    public synchronized void prepare(RecoveryOrder order) throws IOException {
        if (isolated || order.getGeneration() <= current()) {
            throw new IOException("node " + nodeId + " takes part in another recovery");
        }
        order.getSurvivorsList().forEach(Generation::member);
        write(state.toBuilder().setPrepared(order).build());
    }

    /** The recovery order that this node is prepared for; the default instance if there is none. */
    public RecoveryOrder prepared() {
        return state.getPrepared();
    }

    /**
     * Begins to carry out the prepared recovery order, and records that on disk. If the metadata group still has a
     * quorum, this node enters the new generation at once. Otherwise this node refuses all other nodes until the order
     * is {@linkplain #finish finished} and the node has restarted.
     */
    public synchronized void begin() throws IOException {
        if (isolated || !state.hasPrepared()) {
            return;
        }
        if (state.getPrepared().getMetadataWinner() == 0) {
            finish();
        } else {
            write(state.toBuilder().setBegun(true).build());
            isolated = true;
        }
    }

    /** The recovery order that has begun but not finished, if any. It is stored on disk, so it survives a crash. */
    public Optional<RecoveryOrder> unfinished() {
        GenerationFile now = state;
        return now.getBegun() ? Optional.of(now.getPrepared()) : Optional.empty();
    }

    /**
     * Ends the recovery on this node: durably replaces the current generation and survivors with those in the prepared
     * recovery order.
     */
    public synchronized void finish() throws IOException {
        write(GenerationFile.newBuilder()
                .setGeneration(state.getPrepared().getGeneration())
                .addAllSurvivors(state.getPrepared().getSurvivorsList())
                .build());
    }

    private void write(GenerationFile next) throws IOException {
        file.write(next.toByteString().asReadOnlyByteBuffer());
        state = next;
    }
}
