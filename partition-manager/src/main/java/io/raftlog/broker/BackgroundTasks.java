package io.raftlog.broker;

import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.leadership.LeaderBalancer;
import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.cluster.leadership.RefusalHandover;
import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.cluster.placement.HostedMetadataReplica;
import io.raftlog.broker.cluster.placement.LevelRaiser;
import io.raftlog.broker.cluster.placement.MetadataReplica;
import io.raftlog.broker.cluster.placement.MetadataVoters;
import io.raftlog.broker.cluster.placement.Registration;
import io.raftlog.broker.cluster.placement.ReplicaMover;
import io.raftlog.broker.cluster.placement.ReplicaReconciler;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.broker.storage.LogMaintenance;
import io.raftlog.broker.storage.ReplicaCapacity;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.partition.LocalPartition;
import io.raftlog.raft.RaftMember;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background tasks of a node: registration, replica placement and leadership balancing.
 *
 * <p>Thread-safe.
 */
final class BackgroundTasks implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundTasks.class);
    private static final Duration RECONCILE_AT_LEAST_EVERY = Duration.ofSeconds(10);
    private static final Duration LOOK_AT_LEVELS_EVERY = Duration.ofSeconds(1);
    private static final Duration RECONCILE_AGAIN_AFTER_FAILURE = Duration.ofSeconds(1);

    private final LatestMetadata images;
    private final NodeReadiness readiness;
    private final Registration registration;
    private final CompletableFuture<Void> expelled = new CompletableFuture<>();
    private final PeriodicTask registering;
    private final PeriodicTask reconciling;
    private final PeriodicTask balancing;
    private final PeriodicTask watchingSpace;
    private final PeriodicTask givingAway;
    private final LogMaintenance logs;
    private final PeriodicTask moving;
    private final PeriodicTask admitting;
    private final PeriodicTask checkingPorts;
    private final PeriodicTask logging;
    private final PeriodicTask raising;

    BackgroundTasks(NodeContext node, Storage storage, Consensus consensus, Serving serving, LogMaintenance logs) {
        NodeConfig config = node.config();
        int nodeId = config.nodeId();
        RaftGroups groups = consensus.groups();
        UUID metadataGroupId = consensus.metadata().groupId();
        Duration transfer = config.timing().election().multipliedBy(2);
        this.images = node.images();
        this.readiness = serving.readiness();
        this.logs = logs;
        this.registration = registration(node, storage, consensus, serving);
        this.registering = new PeriodicTask("registration", registration::attempt);
        ReplicaReconciler reconciler = new ReplicaReconciler(
                nodeId,
                metadataGroupId,
                images::latest,
                groups,
                storage.replicas(),
                storage.directory().newReplicas(),
                consensus.reports()::report);
        this.reconciling = new PeriodicTask("reconciler", () -> reconcile(reconciler));
        LeaderBalancer balancer = new LeaderBalancer(
                nodeId,
                images::latest,
                groups,
                transfer,
                consensus.liveness()::mayLead,
                id -> storage.replicas().find(id).ifPresent(LocalPartition::appendNoOp));
        this.balancing = new PeriodicTask("leader-balancer", () -> {
            balancer.pass();
            return config.timing().leaderBalance();
        });
        this.watchingSpace = new PeriodicTask("disk-space", storage.space()::look);
        this.givingAway = new PeriodicTask(
                "refusal-handover",
                new RefusalHandover(
                        storage.space()::low,
                        () -> serving.gate().refusal().isEmpty(),
                        groups,
                        transfer,
                        consensus.liveness()::mayLead)::pass);
        MetadataVoters voters = new MetadataVoters(
                nodeId, metadataGroupId, config.foundingNodes(), groups, consensus.reports()::report, transfer);
        this.admitting = new PeriodicTask("metadata-voters", () -> voters.pass(images.latest()));
        RaftPortCheck ports = ports(config, consensus);
        node.notices().add(ports::notices);
        this.checkingPorts = new PeriodicTask("raft-ports", ports::pass);
        this.logging = new PeriodicTask("notices", new NoticeLog(node.notices()::all)::pass);
        LevelRaiser raiser = new LevelRaiser(consensus.levels());
        this.raising = new PeriodicTask("cluster-level", () -> {
            boolean leads = consensus.metadata().leaderId() == nodeId;
            raiser.look(images.latest(), leads, System.nanoTime())
                    .ifPresent(command -> raise(consensus.metadata(), command));
            return LOOK_AT_LEVELS_EVERY;
        });
        ReplicaMover mover = new ReplicaMover(nodeId, groups, consensus.reports()::report, transfer);
        this.moving = new PeriodicTask("replica-mover", () -> mover.pass(images.latest()));
    }

    private RaftPortCheck ports(NodeConfig config, Consensus consensus) {
        return new RaftPortCheck(
                new RaftMember(config.nodeId(), config.addresses().raftAdvertised()),
                config.addresses().raftListen(),
                () -> consensus.metadata().members().stream()
                        .filter(member -> member.nodeId() != config.nodeId())
                        .toList(),
                registration.outcome()::isDone,
                other -> consensus.liveness().peers().stream()
                        .anyMatch(peer -> peer.nodeId() == other && peer.state() == PeerHealth.State.HEARD),
                other -> consensus.host().peers().unreachable(other, movedTo(other)));
    }

    /**
     * Where a node is if its machine has got another address. Its groups keep the first one for ever, but each time it
     * starts it tells anew where its port for clients is.
     */
    private Optional<NodeAddress> movedTo(RaftMember node) {
        return images.latest()
                .node(node.nodeId())
                .map(known -> new NodeAddress(
                        known.clientAddress().host(), node.address().port()))
                .filter(told -> !told.equals(node.address()));
    }

    private static Registration registration(NodeContext node, Storage storage, Consensus consensus, Serving serving) {
        NodeConfig config = node.config();
        UUID metadataGroupId = consensus.metadata().groupId();
        MetadataReplica replica = new MetadataReplica(
                config.nodeId(),
                config.foundingNodes(),
                storage.directory().hasJoined(),
                new HostedMetadataReplica(consensus.host(), storage.directory(), metadataGroupId, config),
                other -> consensus.host().peers().probe(metadataGroupId, other));
        ReplicaCapacity capacity = ReplicaCapacity.now().atMost(config.storage().maxReplicas());
        LOG.info("this node can hold {} replicas: its process may have {}", capacity.replicas(), capacity.limit());
        return new Registration(
                new RegisteredNode(
                        config.nodeId(),
                        storage.directory().directoryId(),
                        serving.address(),
                        config.addresses().raftAdvertised(),
                        capacity.replicas(),
                        capacity.limit()),
                replica,
                consensus.metadata(),
                node.images(),
                MetadataGroup.TIMEOUT);
    }

    /**
     * Starts the tasks. No replica is opened, moved or served before the node is registered: until then its copy of the
     * metadata may be outdated.
     *
     * @return fails if the cluster refuses the node
     */
    CompletableFuture<Void> start(ServingGate gate) {
        CompletableFuture<Void> admitted = registration.outcome().thenRun(() -> {
            gate.open();
            images.listen(image -> {
                if (!registration.isKnownTo(image)) {
                    expelled.completeExceptionally(registration.removed());
                }
                reconciling.wake();
                moving.wake();
            });
            reconciling.wake();
            balancing.wake();
            logs.start();
            moving.wake();
            admitting.wake();
            raising.wake();
        });
        registering.wake();
        checkingPorts.wake();
        logging.wake();
        watchingSpace.wake();
        givingAway.wake();
        return admitted;
    }

    /** Fails when the cluster has removed this node. */
    CompletableFuture<Void> expelled() {
        return expelled;
    }

    /** Stops moving leadership and replicas. */
    void stopBalancing() {
        balancing.breakOff();
        moving.breakOff();
        admitting.breakOff();
        raising.breakOff();
    }

    @Override
    public void close() {
        registering.breakOff();
        checkingPorts.breakOff();
        logging.breakOff();
        balancing.breakOff();
        givingAway.breakOff();
        watchingSpace.close();
        moving.breakOff();
        admitting.breakOff();
        raising.breakOff();
        reconciling.close();
    }

    private static void raise(MetadataGroup metadata, Command command) {
        LOG.info(
                "every node can do cluster level {}: raising it",
                command.getRaiseLevel().getLevel());
        metadata.propose(command).whenComplete((reply, failure) -> {
            if (failure != null || reply instanceof MetadataReply.Refused) {
                LOG.info("the cluster level was not raised; it is tried again: {}", failure == null ? reply : failure);
            }
        });
    }

    private Duration reconcile(ReplicaReconciler reconciler) {
        MetadataImage image = images.latest();
        boolean settled = reconciler.reconcile(image);
        logs.follow(image);
        if (settled && !readiness.reached().isDone()) {
            LOG.info("the node is ready");
        }
        readiness.set(settled);
        return settled ? RECONCILE_AT_LEAST_EVERY : RECONCILE_AGAIN_AFTER_FAILURE;
    }
}
