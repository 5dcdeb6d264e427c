package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.GroupMembership;
import io.raftlog.client.TopicPattern;
import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.CoordinatorClient.InFlight;
import io.raftlog.client.internal.group.CoordinatorClient.Progress;
import io.raftlog.client.internal.group.GroupSession;
import io.raftlog.client.internal.group.GroupSubscription;
import io.raftlog.client.internal.group.MemberProfile;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A consumer whose partitions are assigned by its group. */
final class SubscribedConsumer<K, V> extends ReadingConsumer<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(SubscribedConsumer.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(5);
    private static final Duration REBALANCE_POLL_INTERVAL = Duration.ofMillis(50);

    private final MemberProfile profile;
    private final CoordinatorClient coordinator;
    private final GroupOptions options;
    private final RecordProcessing<K, V> work;
    private final Executor executor;

    /** The partitions for which this member may commit. Read by any thread. */
    private final ConcurrentMap<TopicPartition, OwnedPartition> held = new ConcurrentHashMap<>();

    /** When the application last polled or committed. */
    private volatile long activeAtNanos = router.clock().nanoTime();

    private volatile @Nullable Group<K, V> group;
    private long nextCommitNanos = router.clock().nanoTime();
    private CompletableFuture<Void> lastCommit = CompletableFuture.completedFuture(null);

    /** The state of the group membership, which exists once the consumer has subscribed. */
    private record Group<K, V>(GroupSession membership, OffsetCommits commits, AssignmentReconciler<K, V> reconciler) {}

    SubscribedConsumer(
            ClusterRouter router,
            PartitionReaders<K, V> reads,
            Set<AutoCloseable> open,
            MemberProfile profile,
            CoordinatorClient coordinator,
            GroupOptions options,
            RecordProcessing<K, V> work,
            Executor executor) {
        super(router, reads, open);
        this.profile = profile;
        this.coordinator = coordinator;
        this.options = options;
        this.work = work;
        this.executor = executor;
    }

    @Override
    public void subscribe(Collection<String> topics) {
        subscribe(new GroupSubscription(Set.copyOf(topics), ""));
    }

    @Override
    public void subscribe(TopicPattern pattern) {
        subscribe(new GroupSubscription(Set.of(), pattern.regex()));
    }

    private void subscribe(GroupSubscription subscription) {
        run(() -> {
            // Fail fast on an unknown topic. Otherwise the member would wait forever for the topic's partitions.
            subscription.topics().forEach(topic -> Failures.await(router.topicFor(Operation.READ, topic)));
            Group<K, V> now = group;
            if (now == null) {
                group = join(subscription);
            } else {
                now.membership().subscribe(subscription);
            }
        });
    }

    private Group<K, V> join(GroupSubscription subscription) {
        GroupSession membership =
                new GroupSession(coordinator, profile, subscription, this::progress, reads::wakeup, router.clock());
        OffsetCommits commits = options.commits()
                .apply(new GroupCommits(
                        coordinator, membership, held::containsValue, router.requestTimeout(), router.timer()));
        StartOffsets starts = new StartOffsets(router, coordinator, membership, options.start(), executor);
        return new Group<>(
                membership,
                commits,
                new AssignmentReconciler<>(membership, reads, work, starts, commits, options, held, router.clock()));
    }

    private Progress progress() {
        long now = router.clock().nanoTime();
        long idleNanos = Math.max(now - activeAtNanos, work.idleNanos(now));
        List<InFlight> all = new ArrayList<>();
        work.inFlight().forEach((name, record) -> {
            OwnedPartition partition = held.get(name);
            if (partition != null) {
                all.add(new InFlight(
                        partition.id(),
                        record.offset(),
                        TimeUnit.NANOSECONDS.toMillis(Math.max(0, now - record.sinceNanos()))));
            }
        });
        return new Progress(Duration.ofNanos(Math.max(0, idleNanos)), all);
    }

    private Group<K, V> joined() {
        Group<K, V> now = group;
        if (now == null) {
            throw new IllegalStateException("nothing is subscribed: call subscribe first");
        }
        return now;
    }

    @Override
    void onPollStart() {
        joined();
        work.onPollStart();
    }

    @Override
    void runDueTasks() {
        activeAtNanos = router.clock().nanoTime();
        joined().reconciler().reconcile();
        if (options.autoCommit() && router.clock().nanoTime() - nextCommitNanos >= 0 && lastCommit.isDone()) {
            nextCommitNanos =
                    router.clock().nanoTime() + options.commitInterval().toNanos();
            lastCommit = joined().commits()
                    .commit(joined().reconciler().committableUnlessRevoked(), false)
                    .whenComplete((done, thrown) -> {
                        if (thrown != null) {
                            LOG.warn(
                                    "group {}: commit failed, will retry: {}",
                                    profile.groupId(),
                                    CallFailedException.failureOf(thrown));
                        }
                    });
        }
    }

    @Override
    void delivered(ConsumerRecords<K, V> records) {
        work.delivered(records);
    }

    @Override
    Duration maxBlockTime() {
        if (joined().reconciler().isRebalancing()) {
            return REBALANCE_POLL_INTERVAL;
        }
        return options.autoCommit() ? options.commitInterval() : IDLE_POLL_INTERVAL;
    }

    @Override
    public void commitSync() {
        run(() -> Failures.awaitChange(commitDelivered()));
    }

    @Override
    public void commitSync(Map<TopicPartition, Long> nextOffsets) {
        run(() -> Failures.awaitChange(commit(nextOffsets, false)));
    }

    @Override
    public CompletableFuture<Void> commitAsync() {
        return call(() -> Failures.forApplications(commitDelivered(), executor));
    }

    @Override
    public CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> nextOffsets) {
        return call(() -> Failures.forApplications(commit(nextOffsets, false), executor));
    }

    @Override
    public void rewind(Map<TopicPartition, Long> nextOffsets) {
        run(() -> {
            reads.requireAll(nextOffsets.keySet());
            Failures.awaitChange(commit(nextOffsets, true));
            nextOffsets.forEach(reads::seek);
            nextOffsets.keySet().forEach(work::ended);
        });
    }

    /**
     * Commits the offsets of all delivered records. The request deliberately includes lost partitions. The coordinator
     * refuses them, and its error tells the application who the new owner is.
     */
    private CompletableFuture<Void> commitDelivered() {
        activeAtNanos = router.clock().nanoTime();
        Map<OwnedPartition, Long> offsets = new HashMap<>();
        for (TopicPartition name : reads.partitions()) {
            OptionalLong delivered = work.delivered(name);
            if (delivered.isPresent()) {
                offsets.put(partition(name), reads.nextAfter(name, delivered.getAsLong()));
            }
        }
        return joined().commits().commit(offsets, false);
    }

    private CompletableFuture<Void> commit(Map<TopicPartition, Long> nextOffsets, boolean rewind) {
        activeAtNanos = router.clock().nanoTime();
        Map<OwnedPartition, Long> offsets = new HashMap<>();
        nextOffsets.forEach((name, offset) -> {
            if (offset < 0) {
                throw new IllegalArgumentException("offset " + offset + " of " + name + " is negative");
            }
            offsets.put(partition(name), offset);
        });
        return joined().commits().commit(offsets, rewind);
    }

    /**
     * Returns the state of an owned partition. Returns a placeholder if this member does not own the partition. A
     * commit is then still sent, and the coordinator's refusal names the actual owner.
     */
    private OwnedPartition partition(TopicPartition name) {
        OwnedPartition owned = held.get(name);
        if (owned != null) {
            return owned;
        }
        CachedTopic topic = offsets.topicOf(name);
        return new OwnedPartition(topic.partitionId(name.partition()), name, topic, 0);
    }

    @Override
    public Map<TopicPartition, Long> committed(Collection<TopicPartition> partitions) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        run(() -> {
            Map<PartitionId, TopicPartition> ids = new HashMap<>();
            partitions.forEach(name -> ids.put(partition(name).id(), name));
            Failures.await(coordinator.committed(joined().membership().identity(), ids.keySet()))
                    .forEach((id, found) -> found.offset().ifPresent(offset -> {
                        TopicPartition name = ids.get(id);
                        if (name != null) {
                            offsets.put(name, offset);
                        }
                    }));
        });
        return offsets;
    }

    @Override
    public Optional<GroupMembership> membership() {
        Group<K, V> now = group;
        int epoch = now == null ? 0 : now.membership().identity().epoch();
        return Optional.of(new GroupMembership(profile.groupId(), profile.memberId(), epoch));
    }

    @Override
    public Set<TopicPartition> assignment() {
        return Set.copyOf(held.keySet());
    }

    @Override
    public void assign(Collection<TopicPartition> partitions) {
        throw inGroup();
    }

    @Override
    public void assignTopic(String topic) {
        throw inGroup();
    }

    private IllegalStateException inGroup() {
        return new IllegalStateException("the group \"" + profile.groupId()
                + "\" assigns the partitions: call subscribe, or build the consumer without group(..)");
    }

    /** Revokes all partitions. */
    @Override
    void beforeClose() {
        Group<K, V> current = group;
        if (current == null) {
            return;
        }
        Set<TopicPartition> names = Set.copyOf(held.keySet());
        try {
            if (!names.isEmpty()) {
                options.listener().revoked(names);
            }
        } finally {
            Map<OwnedPartition, Long> remaining =
                    options.autoCommit() ? current.reconciler().committable(held.values()) : Map.of();
            // Commits run in order, so waiting for this final commit also waits for all commits in flight.
            current.commits()
                    .commit(remaining, false)
                    .orTimeout(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .handle((done, thrown) -> {
                        if (thrown != null) {
                            LOG.warn(
                                    "group {}: the last commit before leaving failed: {}",
                                    profile.groupId(),
                                    thrown.toString());
                        }
                        return true;
                    })
                    .join();
        }
    }

    @Override
    void afterClose() {
        Group<K, V> current = group;
        if (current != null) {
            current.membership()
                    .leave()
                    .completeOnTimeout(null, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
    }
}
