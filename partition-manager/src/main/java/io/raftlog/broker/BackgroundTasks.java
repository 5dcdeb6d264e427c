package io.raftlog.broker;

import io.raftlog.broker.access.FirstAdmin;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.cluster.MetadataComparison;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.leadership.LeaderBalancer;
import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.cluster.leadership.RefusalHandover;
import io.raftlog.broker.cluster.liveness.Impairment;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.cluster.placement.CatchUpMonitor;
import io.raftlog.broker.cluster.placement.FirstStart;
import io.raftlog.broker.cluster.placement.HostedMetadataReplica;
import io.raftlog.broker.cluster.placement.Introductions;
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
import io.raftlog.broker.cluster.recovery.LocalCopies;
import io.raftlog.broker.cluster.repair.RepairLoop;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.Founding;
import io.raftlog.broker.storage.LogMaintenance;
import io.raftlog.broker.storage.ReplicaCapacity;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.DigestMarker;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.LeaderPreference;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.raft.RaftMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
    private static final Duration FOUNDING_INTERVAL = Duration.ofMillis(500);
    private static final Duration DIGEST_POLL_INTERVAL = Duration.ofSeconds(1);

    /** Deletions and placement wait for a node's first comparison, so it polls more often until its metadata is trusted. */
    private static final Duration UNTRUSTED_DIGEST_POLL_INTERVAL = Duration.ofMillis(250);

    private static final Duration RECONCILE_BACKOFF = Duration.ofSeconds(1);

    /** A node that is not registered after this time joins elections anyway, because it may have the longest log. */
    private static final Duration MAX_ELECTION_HOLD = Duration.ofSeconds(5);

    /** By then each node has reported whether it reaches the bucket, so an outage of the bucket itself moves no leader. */
    private static final Duration BUCKET_HANDOVER_DELAY = Duration.ofSeconds(30);

    /** When a task runs, and how it stops. A task without traits starts with the node, and is interrupted at its end. */
    private enum Trait {
        /** It starts once the node is registered. */
        NEEDS_REGISTRATION,
        /** It also runs after each change of the metadata. */
        FOLLOWS_METADATA,
        /** It stops before the node hands over its leaderships. */
        BALANCES,
        /** It is not interrupted, because that would close its file channels. */
        USES_FILES
    }

    private record Task(PeriodicTask periodic, Set<Trait> traits) {}

    /** The constructor adds all tasks. */
    private final List<Task> tasks = new ArrayList<>();

    private final LatestMetadata images;
    private final Runnable releaseElections;
    private final NodeSecurity security;
    private final NodeReadiness readiness;
    private final Registration registration;
    private final CompletableFuture<Void> removed = new CompletableFuture<>();
    private final LogMaintenance logs;

    /** Whether the tasks that need the registration may run. */
    private volatile boolean started;

    BackgroundTasks(
            NodeContext node,
            Storage storage,
            Consensus consensus,
            Serving serving,
            LogMaintenance logs,
            LocalCopies copies)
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
        var introductions = new Introductions(
                new RaftMember(nodeId, config.addresses().raftAdvertised()), storage.directory(), consensus.metadata());
        var firstStart = new FirstStart(
                config.nodeId(),
                storage.directory().directoryId(),
                config.foundingNodes(),
                config.clusterState(),
                storage.founding(),
                introductions,
                config.timing().election(),
                System::nanoTime);
        node.notices().addFirst(firstStart::notices);
        node.resources().add(introductions.serve(firstStart::mayFound));
        MetadataReplica replica = metadataReplica(config, storage, consensus, firstStart);
        MetadataRole role = node.resources()
                .add(new MetadataRole(
                        nodeId, storage.directory().directoryId(), replica, consensus.metadata(), consensus.voters()));
        var voterStatus = new MetadataVoterStatus(nodeId, metadataGroupId, groups, images::latest, role::shouldVote);
        node.notices().add(voterStatus::notices);
        readiness.require(
                () -> voterStatus.notices().stream().map(StatusNotice::message).findAny());
        add(watchImpairment(node, storage, consensus, readiness), Trait.NEEDS_REGISTRATION);
        // It must not wait for the registration, which a node whose metadata version has diverged may never complete.
        PeriodicTask digests = compareMetadata(node, consensus);
        add(digests);
        add(watchFounding(node, storage.founding(), consensus, introductions, serving.gate()), Trait.USES_FILES);
        add(watchCatchUp(node, storage, consensus, readiness), Trait.NEEDS_REGISTRATION, Trait.USES_FILES);
        this.registration = registration(node, storage, consensus, serving, replica, role);
        add(node.tasks().create("registration", registration::attempt));
        add(node.tasks().create("metadata-role", () -> changeRole(role)));
        ReplicaReconciler reconciler = new ReplicaReconciler(
                nodeId,
                metadataGroupId,
                images::latest,
                groups,
                storage.replicas(),
                copies::useBest,
                storage.directory().newReplicas(),
                consensus.reports()::report,
                partition -> consensus
                        .liveness()
                        .leaders()
                        .find(partition)
                        .filter(leader -> !consensus.liveness().suspects(leader.nodeId()))
                        .isPresent(),
                images::isTrusted,
                System::nanoTime);
        node.notices().add(reconciler::notices);
        add(
                node.tasks().create("reconciler", () -> reconcile(reconciler)),
                Trait.NEEDS_REGISTRATION,
                Trait.FOLLOWS_METADATA,
                Trait.USES_FILES);
        LeaderBalancer balancer = new LeaderBalancer(
                nodeId,
                images::latest,
                storage.replicas().led()::epochs,
                groups,
                transfer,
                consensus.liveness()::mayLead,
                consensus.liveness()::suspects,
                // Among many elections a transfer tends to time out, which leaves its partition without a leader.
                // And any transfer makes the running jobs of Kafka's share consumers run again.
                id -> consensus.host().hasElectionBacklog()
                        || storage.replicas()
                                .find(id)
                                .flatMap(LocalPartition::queues)
                                .filter(queues ->
                                        queues.hasSessionBoundLocks(node.clock().millis()))
                                .isPresent(),
                System::nanoTime);
        add(
                node.tasks().create("leader-balancer", () -> {
                    balancer.run();
                    return config.timing().leaderBalance();
                }),
                Trait.NEEDS_REGISTRATION,
                Trait.BALANCES);
        add(node.tasks().create("disk-space", storage.space()::check), Trait.USES_FILES);
        add(node.tasks()
                .create(
                        "refusal-handover",
                        new RefusalHandover(
                                () -> storage.space().low()
                                        || consensus.impairment().reason().isPresent(),
                                () -> Stream.concat(
                                                logs.betterLedElsewhere(BUCKET_HANDOVER_DELAY).stream(),
                                                serving.fetch().withStrandedConsumers())
                                        .map(PartitionId::asUuid)
                                        .collect(Collectors.toSet()),
                                () -> serving.gate().refusal().isEmpty(),
                                groups,
                                transfer,
                                consensus.liveness()::mayLead,
                                consensus.liveness()::quorumRoundTripMs)::run));
        MetadataVoters voters = new MetadataVoters(
                nodeId,
                metadataGroupId,
                config.foundingNodes(),
                groups,
                consensus.reports()::report,
                transfer,
                consensus.liveness()::mayLead);
        add(
                node.tasks().create("metadata-voters", () -> voters.run(images.latest())),
                Trait.NEEDS_REGISTRATION,
                Trait.BALANCES);
        AddressCheck addresses = new AddressCheck(node, consensus, serving);
        CompletableFuture<Void> admitted = registration.outcome();
        node.notices().add(() -> addresses.notices(admitted.isDone()));
        // Lost contact with the majority is reported only after the cluster has accepted this node. Until then, the
        // address check reports the unreachable nodes.
        node.notices()
                .add(() ->
                        admitted.isDone() ? consensus.majority().lost().stream().toList() : List.of());
        add(node.tasks().create("raft-ports", addresses::checkRaftPorts));
        add(node.tasks().create("client-ports", addresses::checkClientPorts), Trait.NEEDS_REGISTRATION);
        add(node.tasks().create("budgets", node.budgetWatch()::sample));
        add(node.tasks().create("notices", new NoticeLog(node.notices()::all)::run));
        LevelRaiser raiser = new LevelRaiser(consensus.levels());
        add(
                node.tasks().create("cluster-level", () -> {
                    boolean leads = consensus.metadata().leaderId() == nodeId;
                    raiser.poll(images.latest(), leads, System.nanoTime())
                            .ifPresent(command -> raise(consensus.reports(), command));
                    return LEVEL_CHECK_INTERVAL;
                }),
                Trait.NEEDS_REGISTRATION,
                Trait.BALANCES);
        ReplicaMover mover = new ReplicaMover(
                nodeId,
                groups,
                consensus.reports()::report,
                transfer,
                consensus.liveness()::suspects,
                serving.metadata()::freshImage);
        add(
                node.tasks().create("replica-mover", () -> mover.run(images.latest())),
                Trait.NEEDS_REGISTRATION,
                Trait.FOLLOWS_METADATA,
                Trait.BALANCES);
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
                () -> consensus.metadata().leaderId() == nodeId && images.isTrusted(),
                images::latest,
                repair,
                consensus.reports());
        add(
                node.tasks().create("planner", planner::run),
                Trait.NEEDS_REGISTRATION,
                Trait.FOLLOWS_METADATA,
                Trait.BALANCES);
        images.onMarker(digests::wake);
    }

    private void add(PeriodicTask task, Trait... traits) {
        tasks.add(new Task(task, Set.of(traits)));
    }

    private Stream<PeriodicTask> with(Trait trait) {
        return tasks.stream().filter(task -> task.traits().contains(trait)).map(Task::periodic);
    }

    private Stream<PeriodicTask> without(Trait trait) {
        return tasks.stream().filter(task -> !task.traits().contains(trait)).map(Task::periodic);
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
                    liveness.schedulingDelayMs(),
                    liveness.quorumRoundTripMs(),
                    liveness.heard().stream().collect(Collectors.toMap(id -> id, liveness::conditionOf)),
                    consensus.metadata().leaderId(),
                    consensus.freshness().lag().map(MetadataFreshness.Lag::age).orElse(Duration.ZERO),
                    consensus.comparison().isOutvoted()));
            return Impairment.INTERVAL;
        });
    }

    private PeriodicTask compareMetadata(NodeContext node, Consensus consensus) {
        MetadataComparison comparison = consensus.comparison();
        Liveness liveness = consensus.liveness();
        node.notices().addFirst(comparison::notices);
        return node.tasks().create("metadata-digest", () -> {
            images.takeMarker().map(DigestMarker::digest).ifPresent(comparison::setOwn);
            Set<Integer> voters = consensus.metadata().voters();
            List<Integer> others =
                    voters.stream().filter(id -> id != node.config().nodeId()).toList();
            var now = new MetadataComparison.Observation(
                    voters,
                    others.stream().collect(Collectors.toMap(id -> id, liveness::metadataDigest)),
                    others.stream().filter(id -> !liveness.suspects(id)).collect(Collectors.toSet()),
                    consensus.metadata().leaderId(),
                    images.index());
            boolean held = !comparison.isTrusted();
            if (comparison.update(now, System.nanoTime())) {
                consensus
                        .reports()
                        .report(Commands.digestMarker(
                                ThreadLocalRandom.current().nextLong() | 1));
            }
            if (held && comparison.isTrusted() && started) {
                with(Trait.FOLLOWS_METADATA).forEach(PeriodicTask::wake);
            }
            return comparison.isTrusted() ? DIGEST_POLL_INTERVAL : UNTRUSTED_DIGEST_POLL_INTERVAL;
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

    private static PeriodicTask watchFounding(
            NodeContext node, Founding founding, Consensus consensus, Introductions introductions, ServingGate gate) {
        node.notices().addFirst(founding::notices);
        return node.tasks().create("founding", () -> {
            MetadataImage image = node.images().latest();
            image.founding().ifPresent(founding::adoptOwn);
            introductions.introduce(consensus.liveness().heard());
            // Such a cluster was most likely founded while the real one was out of reach. A stray old machine stops no
            // larger one.
            boolean outnumbered = founding.olderNodes() >= image.nodes().size();
            gate.suspend(founding.notices().stream().findFirst().filter(conflict -> outnumbered));
            return FOUNDING_INTERVAL;
        });
    }

    private static MetadataReplica metadataReplica(
            NodeConfig config, Storage storage, Consensus consensus, FirstStart firstStart) {
        UUID metadataGroupId = consensus.metadata().groupId();
        return new MetadataReplica(
                config.nodeId(),
                consensus.metadata().contacts(),
                storage.directory().hasJoined(),
                new HostedMetadataReplica(consensus.host(), storage.directory(), metadataGroupId, config),
                firstStart);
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
                config.dataDirectory(),
                config.previousRack(),
                replica,
                role,
                consensus.metadata(),
                node.images(),
                consensus.levels(),
                storage.founding()::id,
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
            started = true;
            images.listen(image -> {
                if (!registration.isKnownTo(image)) {
                    removed.completeExceptionally(registration.removed());
                }
                with(Trait.FOLLOWS_METADATA).forEach(PeriodicTask::wake);
            });
            with(Trait.NEEDS_REGISTRATION).forEach(PeriodicTask::wake);
            logs.start();
        });
        admitted.copy()
                .completeOnTimeout(null, MAX_ELECTION_HOLD.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((done, failure) -> releaseElections.run());
        without(Trait.NEEDS_REGISTRATION).forEach(PeriodicTask::wake);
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
        with(Trait.BALANCES).forEach(PeriodicTask::interrupt);
    }

    @Override
    public void close() {
        without(Trait.USES_FILES).forEach(PeriodicTask::interrupt);
        with(Trait.USES_FILES).forEach(PeriodicTask::close);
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
