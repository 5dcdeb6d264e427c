package io.raftlog.client.internal;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerBuilder;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.OnTruncated;
import io.raftlog.client.ProcessOptions;
import io.raftlog.client.RebalanceListener;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.RecordProcessor;
import io.raftlog.client.Serde;
import io.raftlog.client.StartFrom;
import io.raftlog.client.Subscription;
import io.raftlog.client.internal.consumer.FetchSettings;
import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.MemberProfile;
import io.raftlog.client.internal.producer.RecordSender;
import io.raftlog.client.internal.queue.WorkerSettings;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.common.Durations;
import io.raftlog.model.Acl;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Validates each setting when it is set, and their combination when the consumer is built. */
final class TypedConsumerBuilder<K, V> implements ConsumerBuilder<K, V> {
    private static final Duration MAX_FETCH_WAIT = Duration.ofMinutes(1);

    private final ClusterRouter router;
    private final Observers observers;
    private final Serde<K> keys;
    private final Serde<V> values;
    private final Set<AutoCloseable> open;
    private final CoordinatorClient coordinator;
    private final Executor executor;

    private StartFrom start = StartFrom.beginning();
    private OnTruncated onTruncated = OnTruncated.FAIL;
    private int maxPollRecords = 10_000;
    private int partitionBytes = 4 << 20;
    private long totalBytes = 32L << 20;
    private Duration maxWait = Duration.ofMillis(500);
    private int minBytes = 1;
    private String rack = "";
    private String groupId = "";
    private String queue = "";
    private String instanceId = "";
    private Set<String> topics = Set.of();
    private Duration commitInterval = Duration.ofSeconds(1);
    private RebalanceListener listener = RebalanceListener.NONE;
    private Duration progressTimeout = Duration.ofMinutes(5);

    /**
     * Creates a builder with the default settings.
     *
     * @param executor runs background tasks that may block
     */
    TypedConsumerBuilder(
            ClusterRouter router,
            Observers observers,
            Serde<K> keys,
            Serde<V> values,
            Set<AutoCloseable> open,
            CoordinatorClient coordinator,
            Executor executor) {
        this.router = router;
        this.observers = observers;
        this.keys = Objects.requireNonNull(keys, "key serde");
        this.values = Objects.requireNonNull(values, "value serde");
        this.open = open;
        this.coordinator = coordinator;
        this.executor = executor;
    }

    @Override
    public ConsumerBuilder<K, V> startFrom(StartFrom from) {
        start = Objects.requireNonNull(from, "startFrom");
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> onTruncated(OnTruncated policy) {
        onTruncated = Objects.requireNonNull(policy, "onTruncated");
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> maxPollRecords(int records) {
        maxPollRecords = requirePositive("maxPollRecords", records);
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> prefetchBytes(int perPartition, long total) {
        requirePositive("prefetchBytes per partition", perPartition);
        if (total < perPartition) {
            throw new IllegalArgumentException(
                    "prefetchBytes total " + total + " is less than " + perPartition + " for one partition");
        }
        partitionBytes = perPartition;
        totalBytes = total;
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> fetchMaxWait(Duration wait) {
        Durations.requirePositive("fetchMaxWait", wait);
        if (wait.toMillis() < 1 || wait.compareTo(MAX_FETCH_WAIT) > 0) {
            throw new IllegalArgumentException("fetchMaxWait " + wait + " is not between 1 ms and 1 minute");
        }
        maxWait = wait;
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> fetchMinBytes(int bytes) {
        minBytes = requirePositive("fetchMinBytes", bytes);
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> rack(String name) {
        rack = requireName("rack", name);
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> group(String id) {
        groupId = requireName("group", id);
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> queue(String name) {
        queue = requireName("queue", name);
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> instanceId(String id) {
        instanceId = requireName("instanceId", id);
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> topics(String... names) {
        topics = Set.of(names);
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> commitEvery(Duration interval) {
        commitInterval = Durations.requirePositive("commitEvery", interval);
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> commitManually() {
        commitInterval = Duration.ZERO;
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> onRebalance(RebalanceListener listener) {
        this.listener = Objects.requireNonNull(listener, "onRebalance");
        return this;
    }

    @Override
    public ConsumerBuilder<K, V> progressTimeout(Duration timeout) {
        progressTimeout = Durations.requirePositive("progressTimeout", timeout);
        return this;
    }

    @Override
    public Consumer<K, V> build() {
        requireNoQueue();
        if (groupId.isEmpty()) {
            return assigned();
        }
        return subscribed(new PollProcessing<>(router.clock()), open, groupOptions());
    }

    private Consumer<K, V> assigned() {
        if (!instanceId.isEmpty() || !topics.isEmpty()) {
            throw new IllegalStateException("instanceId and topics are for members of a group: add group(..)");
        }
        AssignedConsumer<K, V> consumer = new AssignedConsumer<>(router, reads(), start, open);
        open.add(consumer);
        return consumer;
    }

    private GroupOptions groupOptions() {
        return new GroupOptions(start, commitInterval, listener, commits -> commits);
    }

    @Override
    public Subscription handle(RecordHandler<K, V> handler, HandlerOptions handling) {
        if (!queue.isEmpty()) {
            return worker(handler, handling);
        }
        requireGroupWithTopics();
        DeadLetters<K, V> deadLetters = new DeadLetters<>(router, observers, groupId, handling.deadLetterTopic());
        try {
            var work = new HandlerProcessing<K, V>(
                    groupId, observers.around(groupId, handler), deadLetters, handling, router.timer());
            return subscription(work, groupOptions(), deadLetters).begin();
        } catch (RuntimeException e) {
            deadLetters.close();
            throw e;
        }
    }

    private Subscription worker(RecordHandler<K, V> handler, HandlerOptions handling) {
        if (topics.isEmpty() || !groupId.isEmpty() || !instanceId.isEmpty() || commitInterval.isZero()) {
            throw new IllegalStateException(
                    "queue(..) needs topics(..), and takes no group(..), instanceId(..) or commitManually()");
        }
        topics.forEach(topic -> Failures.await(router.topicFor(Acl.Operation.READ, topic)));
        var settings = new WorkerSettings(queue, UUID.randomUUID(), topics, start, maxWait, progressTimeout, handling);
        return new QueueSubscription<>(
                        router, observers, settings, observers.around(queue, handler), keys, values, open)
                .begin();
    }

    private void requireNoQueue() {
        if (!queue.isEmpty()) {
            throw new IllegalStateException("a queue is read with handle(..)");
        }
    }

    @Override
    public Subscription process(RecordProcessor<K, V> processor, ProcessOptions options) {
        requireNoQueue();
        requireGroupWithTopics();
        RecordSender sender = TransactionalCommits.sender(router);
        try {
            UncommittedOutput<K, V> output = new UncommittedOutput<>(
                    processor,
                    router,
                    observers,
                    new RecordEncoder<>(keys, values, RecordEncoder.BY_KEY, sender::stickyPartition),
                    groupId,
                    options.handling().deadLetterTopic());
            var work = new HandlerProcessing<K, V>(
                    groupId, observers.around(groupId, output), output, options.handling(), router.timer());

            Function<GroupCommits, OffsetCommits> transactional = commits -> new TransactionalCommits(
                    commits, output, sender, router.metadata(), work.stopRequested()::completeExceptionally, executor);
            AutoCloseable resources = () -> {
                sender.close();
                output.discardAll();
            };
            return subscription(
                            work, new GroupOptions(start, options.commitInterval(), listener, transactional), resources)
                    .begin();
        } catch (RuntimeException e) {
            sender.close();
            throw e;
        }
    }

    private HandlerSubscription<K, V> subscription(
            HandlerProcessing<K, V> work, GroupOptions options, AutoCloseable resource) {
        // The subscription closes its consumer, so the consumer is not added to the resources that the client closes.
        return new HandlerSubscription<>(
                subscribed(work, ConcurrentHashMap.newKeySet(), options), work, resource, open);
    }

    private void requireGroupWithTopics() {
        if (groupId.isEmpty() || topics.isEmpty()) {
            throw new IllegalStateException("handle(..) and process(..) need both group(..) and topics(..)");
        }
        if (commitInterval.isZero()) {
            throw new IllegalStateException(
                    "commitManually() cannot be combined with handle(..) or process(..): they commit automatically");
        }
    }

    private SubscribedConsumer<K, V> subscribed(
            RecordProcessing<K, V> work, Set<AutoCloseable> owner, GroupOptions options) {
        MemberProfile profile =
                new MemberProfile(groupId, UUID.randomUUID(), instanceId, router.clientId(), progressTimeout);
        SubscribedConsumer<K, V> consumer =
                new SubscribedConsumer<>(router, reads(), owner, profile, coordinator, options, work, executor);
        owner.add(consumer);
        if (!topics.isEmpty()) {
            try {
                consumer.subscribe(topics);
            } catch (RuntimeException e) {
                consumer.close();
                throw e;
            }
        }
        return consumer;
    }

    private PartitionReaders<K, V> reads() {
        return new PartitionReaders<>(
                router,
                observers,
                new FetchSettings(maxWait, minBytes, partitionBytes, totalBytes, rack),
                new PartitionReaders.Options(groupId, onTruncated, maxPollRecords),
                keys,
                values);
    }

    /** Rejects an empty name, which on the wire would mean "none". The coordinator checks all other rules. */
    private static String requireName(String what, String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException(what + " is empty");
        }
        return name;
    }

    private static int requirePositive(String name, int value) {
        if (value < 1) {
            throw new IllegalArgumentException(name + " " + value + " is less than 1");
        }
        return value;
    }
}
