package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.FoundingId;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers this node with the metadata group, and waits until this node's copy of the metadata shows the registration.
 * From then on the copy includes every change that was committed before the node started.
 *
 * <p>Confined to one thread, except {@link #outcome()}.
 */
public final class Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(500);
    private static final Duration IDLE_DELAY = Duration.ofDays(1);
    /** A machine that is off is never heard, and never suspected either, so a start waits only this often for its version. */
    private static final int MAX_VERSION_CHECKS = 10;

    private final RegisteredNode node;
    private final Path dataDirectory;
    private final String previousRack;
    private final MetadataReplica replica;
    private final MetadataRole role;
    private final MetadataGroup group;
    private final LatestMetadata images;
    private final NodeLevels levels;
    private final Supplier<Optional<FoundingId>> founding;
    private final Duration timeout;
    private final BooleanSupplier startsEnforcing;
    private final Optional<Command> firstAdmin;
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();
    private boolean warned;
    private int versionChecks;
    private String lastWaitReason = "";

    /**
     * @param previousRack a rack that the node may leave; empty for none
     * @param replica this node's replica of the metadata group, which the registration opens if necessary
     * @param startsEnforcing whether the cluster starts in the mode {@code enforce} if no node has registered yet
     * @param firstAdmin creates a user before this node serves, if the cluster has never had one
     */
    public Registration(
            RegisteredNode node,
            Path dataDirectory,
            String previousRack,
            MetadataReplica replica,
            MetadataRole role,
            MetadataGroup group,
            LatestMetadata images,
            NodeLevels levels,
            Supplier<Optional<FoundingId>> founding,
            Duration timeout,
            BooleanSupplier startsEnforcing,
            Optional<Command> firstAdmin) {
        this.node = node;
        this.dataDirectory = dataDirectory;
        this.previousRack = previousRack;
        this.replica = replica;
        this.role = role;
        this.group = group;
        this.images = images;
        this.levels = levels;
        this.founding = founding;
        this.timeout = timeout;
        this.startsEnforcing = startsEnforcing;
        this.firstAdmin = firstAdmin;
    }

    /**
     * Completes once this node is registered and its metadata is up to date. Fails with {@link NodeStartException} if
     * it is refused.
     */
    public CompletableFuture<Void> outcome() {
        return outcome;
    }

    public boolean isKnownTo(MetadataImage image) {
        return image.node(node.nodeId()).isPresent();
    }

    /** The error for a node that the cluster has removed. */
    public NodeStartException removed() {
        return new NodeStartException(
                ErrorCode.NODE_REMOVED,
                "node " + node.nodeId() + " was removed from the cluster; its data directory is obsolete",
                "to rejoin the cluster, start it with an empty data.dir and cluster.state=existing");
    }

    private static NodeStartException metadataLost() {
        return new NodeStartException(
                ErrorCode.REPLICA_QUARANTINED,
                "this node's metadata is lost or cannot be trusted, and it knows of no other node that has it",
                "restore the data directory from a copy; if the cluster has other nodes, name them in cluster.nodes. The"
                        + " node's log says what is wrong; the remaining files are in raft/quarantined of data.dir");
    }

    /** Tries once to register. Returns the delay before the next attempt. */
    public Duration attempt() throws InterruptedException {
        if (outcome.isDone()) {
            return IDLE_DELAY;
        }
        try {
            MetadataReplica.State state = replica.prepare();
            if (state == MetadataReplica.State.WAITING) {
                return RETRY_BACKOFF;
            }
            if (state == MetadataReplica.State.LOST
                    && replica.isOnlyFounder()
                    && !role.knowsOtherVoters()
                    && !role.hasUsableCopy()) {
                outcome.completeExceptionally(metadataLost());
                return IDLE_DELAY;
            }
            if (state == MetadataReplica.State.LOST) {
                propose(Commands.replaceMetadataReplica(node.nodeId(), node.directoryId()));
                replica.setAside();
                return Duration.ZERO;
            }
            // A leader with this node's id cannot refuse the registration, because no proposal is routed to it.
            Optional<RaftMember> owner = role.reportedLeader()
                    .filter(leader -> leader.nodeId() == node.nodeId()
                            && !leader.address().equals(node.raftAddress()));
            if (state == MetadataReplica.State.OUTSIDE && owner.isPresent()) {
                refused(node.idInUse(owner.get().address()));
                return IDLE_DELAY;
            }
            raiseNewCluster();
            Command register = Commands.leavingRack(Commands.registerNode(node, Format.NEWEST_LEVEL), previousRack);
            MetadataReply reply =
                    propose(startsEnforcing.getAsBoolean() ? Commands.startsEnforcing(register) : register);
            if (reply instanceof MetadataReply.Refused refused) {
                refused(refused.refusal());
            } else if (reply instanceof MetadataReply.Done done) {
                if (state != MetadataReplica.State.OUTSIDE || role.enter(done.version())) {
                    catchUp(done.version());
                }
            } else {
                throw new AssertionError(reply);
            }
        } catch (ExecutionException | TimeoutException e) {
            if (!warned) {
                warned = true;
                LOG.warn(
                        "the metadata group is not responding yet ({}); waiting for a majority of its nodes",
                        String.valueOf(e instanceof ExecutionException ? e.getCause() : e));
            }
        } catch (IOException e) {
            LOG.warn("cannot open this node's replica of the metadata; it will be retried", e);
        }
        return outcome.isDone() ? IDLE_DELAY : RETRY_BACKOFF;
    }

    /**
     * Raises a new cluster to the highest cluster level. This is safe because the cluster has no data yet that an older
     * raftlog version would have to read.
     */
    private void raiseNewCluster() throws InterruptedException, ExecutionException, TimeoutException {
        // Confirm with a barrier entry in the metadata log that the cluster is really new. In an existing cluster,
        // raising the level would halt the nodes that run an older version.
        boolean isNew = images.latest().version() == 0
                && propose(Commands.barrier()) instanceof MetadataReply.Done done
                && done.version() == 0;
        if (isNew) {
            propose(founding.get()
                    .map(id -> Commands.raiseLevel(Format.NEWEST_LEVEL, Set.of(), id))
                    .orElseGet(() -> Commands.raiseLevel(Format.NEWEST_LEVEL, Set.of())));
        }
    }

    private MetadataReply propose(Command command) throws InterruptedException, ExecutionException, TimeoutException {
        return group.propose(command).get(2 * timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void catchUp(long version) throws InterruptedException, ExecutionException, TimeoutException {
        MetadataImage image = await(version);
        if (image.level() == 1 && !checkVersionsOfPeers(image)) {
            return;
        }
        if (firstAdmin.isPresent() && !image.access().hadUsers()) {
            MetadataReply reply = propose(firstAdmin.get());
            if (reply instanceof MetadataReply.Refused refused) {
                refused(refused.refusal());
                return;
            }
            await(((MetadataReply.Done) reply).version());
            LOG.info("the cluster's first user, admin, is created");
        }
        LOG.info("node {} is registered and knows the metadata up to version {}", node.nodeId(), version);
        outcome.complete(null);
    }

    /**
     * Refuses this node if a running one supports only level 1, as 0.9.0 does. Returns whether the node may start, which is known once
     * each node has sent a heartbeat, or has had the time for it.
     */
    private boolean checkVersionsOfPeers(MetadataImage image) {
        Set<Integer> nodes = image.nodes().keySet();
        List<Integer> tooOld =
                nodes.stream().filter(id -> levels.newest().applyAsInt(id) == 1).toList();
        if (!tooOld.isEmpty()) {
            refused(new Refusal(
                    ErrorCode.LEVEL_TOO_LOW,
                    // The way out is in the message, because the node's log has no hints.
                    "nodes " + tooOld + " run raftlog 0.9.0, beside which this version does not run; stop all nodes and"
                            + " then start them with this version, or upgrade node by node to 0.10.0 first",
                    "nothing is lost; see docs/how-to/upgrade.md"));
            return false;
        }
        return nodes.stream().allMatch(id -> levels.newest().applyAsInt(id) > 1)
                || ++versionChecks >= MAX_VERSION_CHECKS;
    }

    private MetadataImage await(long version) throws InterruptedException, ExecutionException, TimeoutException {
        return images.atLeast(version).get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Whether the cluster waits to rebuild this node's metadata, although no other node could take over meanwhile. */
    private boolean awaitsRebuildWithoutSource() {
        MetadataImage image = images.latest();
        return replica.isOnlyFounder()
                && !role.knowsOtherVoters()
                && image.nodes().size() == 1
                && image.membership().lostMetadata().containsKey(node.nodeId());
    }

    private void refused(Refusal refusal) {
        if (refusal.code().retriable() && awaitsRebuildWithoutSource()) {
            outcome.completeExceptionally(new NodeStartException(
                    ErrorCode.WRONG_DATA_DIRECTORY,
                    "the metadata in " + dataDirectory
                            + " belongs to another data directory than its node.identity, and no other node has the metadata",
                    "restore the whole data directory from one copy"));
            return;
        }
        if (refusal.code().retriable()) {
            if (!refusal.message().equals(lastWaitReason)) {
                lastWaitReason = refusal.message();
                LOG.info("registration has to wait: {}", lastWaitReason);
            }
            return;
        }
        outcome.completeExceptionally(new NodeStartException(refusal));
    }
}
