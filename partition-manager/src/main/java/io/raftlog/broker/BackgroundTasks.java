package io.raftlog.broker;

import io.raftlog.broker.access.FirstAdmin;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.leadership.LeaderBalancer;
import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.cluster.leadership.RefusalHandover;
import io.raftlog.broker.cluster.liveness.Impairment;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.cluster.placement.CatchUpMonitor;
import io.raftlog.broker.cluster.placement.HostedMetadataReplica;
import io.raftlog.broker.cluster.placement.LevelRaiser;
import io.raftlog.broker.cluster.placement.MembershipReports;
import io.raftlog.broker.cluster.placement.MetadataReplica;
import io.raftlog.broker.cluster.placement.MetadataRole;
import io.raftlog.broker.cluster.placement.MetadataVoterStatus;
import io.raftlog.broker.cluster.placement.MetadataVoters;
import io.raftlog.broker.cluster.placement.PlannerTask;
import io.raftlog.broker.cluster.placement.Registration;
import io.raftlog.broker.cluster.placement.ReplicaMover;
import io.raftlog.broker.cluster.placement.ReplicaReconciler;
import io.raftlog.broker.cluster.repair.RepairLoop;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.LogMaintenance;
import io.raftlog.broker.storage.ReplicaCapacity;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.LeaderPreference;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background tasks of a node: registration, replica placement and leadership balancing.
 *
 * <p>Thread-safe.
 */
final class BackgroundTasks implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundTasks.class);
    private static final Duration RECONCILE_INTERVAL = Duration.ofSeconds(10);
    private static final Duration LEVEL_CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration RECONCILE_BACKOFF = Duration.ofSeconds(1);

    /** A node that is not registered after this time joins elections anyway, because it may have the longest log. */
    private static final Duration MAX_ELECTION_HOLD = Duration.ofSeconds(5);

    private final LatestMetadata images;
    private final Runnable releaseElections;
    private final NodeSecurity security;
    private final NodeReadiness readiness;
    private final Registration registration;
    private final CompletableFuture<Void> removed = new CompletableFuture<>();
    private final PeriodicTask registrationTask;
    private final PeriodicTask roleTask;
    private final PeriodicTask reconcileTask;
    private final PeriodicTask balancerTask;
    private final PeriodicTask diskSpaceTask;
    private final PeriodicTask handoverTask;
    private final LogMaintenance logs;
    private final PeriodicTask moverTask;
    private final PeriodicTask plannerTask;
    private final PeriodicTask votersTask;
    private final PeriodicTask portCheckTask;
    private final PeriodicTask clientPortCheckTask;
    private final PeriodicTask noticeLogTask;
    private final PeriodicTask levelTask;
    private final PeriodicTask catchUpTask;
    private final PeriodicTask impairmentTask;

    BackgroundTasks(NodeContext node, Storage storage, Consensus consensus, Serving serving, LogMaintenance logs)
            throws NodeStartException {
        NodeConfig config = node.config();
        int nodeId = config.nodeId();
        RaftGroups groups = consensus.groups();
        UUID metadataGroupId = consensus.metadata().groupId();
        Duration transfer = config.timing().election().multipliedBy(2);
        this.images = node.images();
        this.security = node.security();
        this.readiness = serving.readiness();
        this.logs = logs;
        this.releaseElections = () -> consensus.host().releaseElections(groupsPreferring(nodeId, images.latest()));
        MetadataReplica replica = metadataReplica(config, storage, consensus);
        MetadataRole role = node.resources()
                .add(new MetadataRole(
                        nodeId, storage.directory().directoryId(), replica, consensus.metadata(), consensus.voters()));
        var voterStatus = new MetadataVoterStatus(nodeId, metadataGroupId, groups, images::latest, role::shouldVote);
        node.notices().add(voterStatus::notices);
        readiness.require(
                () -> voterStatus.notices().stream().map(StatusNotice::message).findAny());
        this.impairmentTask = watchImpairment(node, storage, consensus, readiness);
        this.catchUpTask = watchCatchUp(node, storage, consensus, readiness);
        this.registration = registration(node, storage, consensus, serving, replica, role);
        this.registrationTask = node.tasks().create("registration", registration::attempt);
        this.roleTask = node.tasks().create("metadata-role", () -> changeRole(role));
        ReplicaReconciler reconciler = new ReplicaReconciler(
                nodeId,
                metadataGroupId,
                images::latest,
                groups,
                storage.replicas(),
                storage.directory().newReplicas(),
                consensus.reports()::report,
                partition -> consensus
                        .liveness()
                        .leaders()
                        .find(partition)
                        .filter(leader -> !consensus.liveness().suspects(leader.nodeId()))
                        .isPresent(),
                System::nanoTime);
        node.notices().add(reconciler::notices);
        this.reconcileTask = node.tasks().create("reconciler", () -> reconcile(reconciler));
        LeaderBalancer balancer = new LeaderBalancer(
                nodeId,
                images::latest,
                storage.replicas().led()::epochs,
                groups,
                transfer,
                consensus.liveness()::mayLead,
                System::nanoTime);
        this.balancerTask = node.tasks().create("leader-balancer", () -> {
            balancer.run();
            return config.timing().leaderBalance();
        });
        this.diskSpaceTask = node.tasks().create("disk-space", storage.space()::check);
        this.handoverTask = node.tasks()
                .create(
                        "refusal-handover",
                        new RefusalHandover(
                                () -> storage.space().low()
                                        || consensus.impairment().reason().isPresent(),
                                () -> logs.damaged().stream()
                                        .map(PartitionId::asUuid)
                                        .collect(Collectors.toSet()),
                                () -> serving.gate().refusal().isEmpty(),
                                groups,
                                transfer,
                                consensus.liveness()::mayLead)::run);
        MetadataVoters voters = new MetadataVoters(
                nodeId,
                metadataGroupId,
                config.foundingNodes(),
                groups,
                consensus.reports()::report,
                transfer,
                consensus.liveness()::mayLead);
        this.votersTask = node.tasks().create("metadata-voters", () -> voters.run(images.latest()));
        AddressCheck addresses = new AddressCheck(node, consensus, serving);
        CompletableFuture<Void> admitted = registration.outcome();
        node.notices().add(() -> addresses.notices(admitted.isDone()));
        // Lost contact with the majority is reported only after the cluster has accepted this node. Until then, the
        // address check reports the unreachable nodes.
        node.notices()
                .add(() ->
                        admitted.isDone() ? consensus.majority().lost().stream().toList() : List.of());
        this.portCheckTask = node.tasks().create("raft-ports", addresses::checkRaftPorts);
        this.clientPortCheckTask = node.tasks().create("client-ports", addresses::checkClientPorts);
        this.noticeLogTask = node.tasks().create("notices", new NoticeLog(node.notices()::all)::run);
        LevelRaiser raiser = new LevelRaiser(consensus.levels());
        this.levelTask = node.tasks().create("cluster-level", () -> {
            boolean leads = consensus.metadata().leaderId() == nodeId;
            raiser.poll(images.latest(), leads, System.nanoTime())
                    .ifPresent(command -> raise(consensus.reports(), command));
            return LEVEL_CHECK_INTERVAL;
        });
        ReplicaMover mover =
                new ReplicaMover(nodeId, groups, consensus.reports()::report, transfer, consensus.liveness()::suspects);
        this.moverTask = node.tasks().create("replica-mover", () -> mover.run(images.latest()));
        RepairLoop repair = new RepairLoop(
                config.repair(),
                serving.nodeReports(),
                consensus.metadata()::voters,
                // Only other nodes report their partitions, so this node leads the rest, if any node does.
                partition -> consensus
                        .liveness()
                        .leaders()
                        .find(partition)
                        .map(LeaderAndEpoch::nodeId)
                        .orElse(nodeId),
                node.clock(),
                System::nanoTime);
        node.notices().add(repair::notices);
        PlannerTask planner = new PlannerTask(
                () -> consensus.metadata().leaderId() == nodeId, images::latest, repair, consensus.reports());
        this.plannerTask = node.tasks().create("planner", planner::run);
    }

    private static PeriodicTask watchImpairment(
            NodeContext node, Storage storage, Consensus consensus, NodeReadiness readiness) {
        Impairment impairment = consensus.impairment();
        Liveness liveness = consensus.liveness();
        node.notices().add(impairment::notices);
        readiness.require(impairment::reason);
        return node.tasks().create("impairment", () -> {
            impairment.update(new Impairment.Observation(
                    storage.epochs().writeLatencyMs(),
                    liveness.heard().stream().collect(Collectors.toMap(id -> id, liveness::conditionOf)),
                    consensus.metadata().leaderId(),
                    consensus.freshness().lag().map(MetadataFreshness.Lag::age).orElse(Duration.ZERO)));
            return Impairment.INTERVAL;
        });
    }

    private static PeriodicTask watchCatchUp(
            NodeContext node, Storage storage, Consensus consensus, NodeReadiness readiness) {
        var catchUp = new CatchUpMonitor(
                node.config().nodeId(),
                node.images()::latest,
                storage.replicas(),
                consensus.liveness(),
                consensus.host().peers().port(),
                System::nanoTime);
        node.resources().add(catchUp.serve());
        node.notices().add(catchUp::notices);
        readiness.require(catchUp::whyBehind);
        node.monitoring().ifPresent(monitoring -> monitoring.metrics().register(catchUp));
        return node.tasks().create("catch-up", catchUp::run);
    }

    private static MetadataReplica metadataReplica(NodeConfig config, Storage storage, Consensus consensus) {
        UUID metadataGroupId = consensus.metadata().groupId();
        return new MetadataReplica(
                config.nodeId(),
                consensus.metadata().contacts(),
                storage.directory().hasJoined(),
                new HostedMetadataReplica(consensus.host(), storage.directory(), metadataGroupId, config),
                other -> consensus.host().peers().probe(metadataGroupId, other));
    }

    private static Registration registration(
            NodeContext node,
            Storage storage,
            Consensus consensus,
            Serving serving,
            MetadataReplica replica,
            MetadataRole role)
            throws NodeStartException {
        Optional<Path> passwordFile = node.config().adminPasswordFile();
        NodeConfig config = node.config();
        ReplicaCapacity capacity = ReplicaCapacity.now().atMost(config.storage().maxReplicas());
        LOG.info("this node can hold {} replicas; the limit is {}", capacity.replicas(), capacity.limit());
        return new Registration(
                new RegisteredNode(
                        config.nodeId(),
                        storage.directory().directoryId(),
                        serving.address(),
                        config.addresses().raftAdvertised(),
                        capacity.replicas(),
                        capacity.limit(),
                        config.rack()),
                config.previousRack(),
                replica,
                role,
                consensus.metadata(),
                node.images(),
                MetadataGroup.TIMEOUT,
                node.security()::startsEnforcing,
                passwordFile.isPresent() ? Optional.of(FirstAdmin.command(passwordFile.get())) : Optional.empty());
    }

    /**
     * Starts the tasks. No replica is opened, moved or served before the node is registered: until then its copy of the
     * metadata may be outdated.
     *
     * @param registered runs on the registration's thread before {@code gate} admits client requests, and may block
     * @return a future that fails if the cluster refuses the node
     */
    CompletableFuture<Void> start(ServingGate gate, Runnable registered) {
        CompletableFuture<Void> admitted = registration.outcome().thenRun(() -> {
            security.caughtUp();
            registered.run();
            gate.open();
            images.listen(image -> {
                if (!registration.isKnownTo(image)) {
                    removed.completeExceptionally(registration.removed());
                }
                reconcileTask.wake();
                moverTask.wake();
                plannerTask.wake();
            });
            reconcileTask.wake();
            balancerTask.wake();
            logs.start();
            moverTask.wake();
            plannerTask.wake();
            votersTask.wake();
            levelTask.wake();
            catchUpTask.wake();
            impairmentTask.wake();
            clientPortCheckTask.wake();
        });
        admitted.copy()
                .completeOnTimeout(null, MAX_ELECTION_HOLD.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((done, failure) -> releaseElections.run());
        registrationTask.wake();
        roleTask.wake();
        portCheckTask.wake();
        noticeLogTask.wake();
        diskSpaceTask.wake();
        handoverTask.wake();
        return admitted;
    }

    /** The groups of the partitions whose preferred leader is the node. */
    private static Set<UUID> groupsPreferring(int nodeId, MetadataImage image) {
        Set<UUID> groups = new HashSet<>();
        for (RegisteredTopic topic : image.topics().values()) {
            var preference = new LeaderPreference(image, topic);
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                if (preference.preferredLeader(partition) == nodeId) {
                    groups.add(topic.partitionId(partition).asUuid());
                }
            }
        }
        return groups;
    }

    /** Returns a future that completes exceptionally when this node is removed from the cluster. */
    CompletableFuture<Void> removed() {
        return removed;
    }

    /** Stops moving leadership and replicas. */
    void stopBalancing() {
        balancerTask.interrupt();
        moverTask.interrupt();
        plannerTask.interrupt();
        votersTask.interrupt();
        levelTask.interrupt();
    }

    @Override
    public void close() {
        registrationTask.interrupt();
        roleTask.interrupt();
        portCheckTask.interrupt();
        clientPortCheckTask.interrupt();
        noticeLogTask.interrupt();
        balancerTask.interrupt();
        handoverTask.interrupt();
        catchUpTask.close();
        impairmentTask.interrupt();
        diskSpaceTask.close();
        moverTask.interrupt();
        plannerTask.interrupt();
        votersTask.interrupt();
        levelTask.interrupt();
        reconcileTask.close();
    }

    private Duration changeRole(MetadataRole role) throws InterruptedException {
        CompletableFuture<Void> outcome = registration.outcome();
        Duration delay = role.run(outcome.isDone() && !outcome.isCompletedExceptionally());
        if (role.wasRemoved()) {
            removed.completeExceptionally(registration.removed());
        }
        return delay;
    }

    private static void raise(MembershipReports reports, Command command) {
        LOG.info(
                "every node supports cluster level {}: raising it",
                command.getRaiseLevel().getLevel());
        reports.report(command);
    }

    private Duration reconcile(ReplicaReconciler reconciler) {
        MetadataImage image = images.latest();
        boolean settled = reconciler.reconcile(image);
        logs.applyConfigs(image, reconciler.visited());
        if (settled && !readiness.reached().isDone()) {
            LOG.info("the node is ready");
        }
        readiness.set(settled);
        return settled ? RECONCILE_INTERVAL : RECONCILE_BACKOFF;
    }
}
