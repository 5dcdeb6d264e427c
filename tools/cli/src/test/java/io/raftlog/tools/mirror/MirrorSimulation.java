package io.raftlog.tools.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicChange;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.tools.admin.cluster.ScriptedNode;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A source, a target cluster and a clock in memory, for a whole {@link Mirror}. Each sleep passes at once, and gives the mirror's
 * {@link Copier} one turn. So a run needs no thread, and always takes the same steps.
 *
 * <p>Confined to one thread.
 */
final class MirrorSimulation implements MirrorClock {
    /** Is told of each call of the source or the target before it takes effect, and of each sleep. It may throw. */
    Consumer<String> beforeStep = step -> {};

    /** Is told of each call of the target after it has taken effect. It may throw. */
    Consumer<String> afterRequest = step -> {};

    /** What the mirrors do for users, ACLs and quotas. */
    Optional<Mirror.AccessTask> access = Optional.empty();

    /** The names of the methods that were called, and {@code sleep}. */
    final List<String> steps = new ArrayList<>();

    final List<String> warnings = new ArrayList<>();
    final FakeSource source = new FakeSource();
    final FakeTarget target = new FakeTarget();

    private Duration elapsed = Duration.ZERO;
    private @Nullable Duration interruptAt;
    private @Nullable Copier copier;

    /** Replaces the previous mirror, as if its process had been killed. */
    Mirror newMirror(Mirror.Options options) {
        var mirror = new Mirror(target.client(), source, options, warnings::add, this);
        copier = mirror.copier();
        return mirror;
    }

    /** Lets a mirror follow its source, and interrupts it after this time. */
    void follow(Mirror mirror, Duration duration) throws Exception {
        interruptAfter(duration);
        try {
            mirror.follow(access, false);
        } catch (InterruptedException expected) {
            interruptAt = null;
        }
    }

    void interruptAfter(Duration duration) {
        interruptAt = elapsed.plus(duration);
    }

    Duration elapsed() {
        return elapsed;
    }

    @Override
    public Instant instant() {
        return Instant.parse("2026-01-01T00:00:00Z").plus(elapsed);
    }

    @Override
    public long nanoTime() {
        return elapsed.toNanos();
    }

    @Override
    public void sleep(Duration duration) throws InterruptedException {
        step("sleep");
        elapsed = elapsed.plus(duration);
        if (interruptAt != null && elapsed.compareTo(interruptAt) >= 0) {
            throw new InterruptedException();
        }
        if (elapsed.toHours() > 0) {
            throw new AssertionError("the mirror waits for ever");
        }
        if (copier != null) {
            copier.runOnce();
        }
    }

    private void step(String name) {
        steps.add(name);
        beforeStep.accept(name);
    }

    final class FakeSource implements Source, Fetcher {
        /** The partitions without a leader. */
        final Set<TopicPartition> unavailable = new HashSet<>();

        /** The partitions whose fetches get no response. */
        final Set<TopicPartition> stalled = new HashSet<>();

        private final Map<String, Source.Topic> topics = new TreeMap<>();
        private final Map<TopicPartition, SourceLog> logs = new HashMap<>();
        private final Map<String, Map<TopicPartition, Offset>> offsets = new TreeMap<>();
        private int ids;

        /** Replaces a topic of that name. */
        void create(String topic, int partitions) {
            var created = new Source.Topic(topic, "id" + ++ids, partitions, 0, Map.of());
            topics.put(topic, created);
            created.topicPartitions().forEach(name -> logs.put(name, new SourceLog()));
        }

        void addPartition(String topic) {
            Source.Topic old = Objects.requireNonNull(topics.get(topic));
            topics.put(topic, new Source.Topic(topic, old.id(), old.partitions() + 1, 0, Map.of()));
            logs.put(new TopicPartition(topic, old.partitions()), new SourceLog());
        }

        void delete(String topic) {
            topics.remove(topic);
        }

        SourceLog log(TopicPartition name) {
            return Objects.requireNonNull(logs.get(name));
        }

        void commit(String group, TopicPartition name, long offset) {
            offsets.computeIfAbsent(group, id -> new HashMap<>()).put(name, new Offset(offset, ""));
        }

        @Override
        public String id() {
            return "source";
        }

        @Override
        public boolean isLive() {
            return true;
        }

        @Override
        public List<Source.Topic> topics(TopicSelection names, Refusals refusals) {
            step("source.topics");
            return topics.values().stream()
                    .filter(topic -> names.includes(topic.name()))
                    .toList();
        }

        @Override
        public List<Group> groups(Refusals refusals) {
            step("source.groups");
            return offsets.entrySet().stream()
                    .map(group -> new Group(group.getKey(), Map.copyOf(group.getValue()), Map.of(), false, false))
                    .toList();
        }

        @Override
        public Map<TopicPartition, Range> ranges(Set<TopicPartition> partitions) {
            step("source.ranges");
            Map<TopicPartition, Range> ranges = new HashMap<>();
            partitions.forEach(name -> ranges.put(name, log(name).range()));
            ranges.keySet().removeAll(unavailable);
            return ranges;
        }

        @Override
        public Fetcher fetcher() {
            return this;
        }

        @Override
        public List<Result> poll(Map<TopicPartition, Long> from, int maxBytes, boolean moreSoon, Duration timeout) {
            List<Result> results = new ArrayList<>();
            from.forEach((name, offset) -> {
                if (offset < log(name).start()) {
                    results.add(new Interrupted(name, "the source responds with OFFSET_OUT_OF_RANGE"));
                } else if (!unavailable.contains(name) && !stalled.contains(name)) {
                    results.add(new Fetched(name, offset, log(name).fetch(offset, 1)));
                }
            });
            return results;
        }

        @Override
        public void wakeup() {}

        @Override
        public void close() {}
    }

    final class FakeTarget {
        Supplier<List<ScriptedNode>> nodes = () -> List.of(ScriptedNode.node(1));

        /** The topics and groups that the caller may not change. */
        final Set<String> denied = new HashSet<>();

        private final Map<String, Topic> topics = new TreeMap<>();
        private final Map<PartitionId, TargetLog> logs = new HashMap<>();
        private final Map<String, Map<PartitionId, CommittedOffset>> offsets = new HashMap<>();

        TargetLog log(TopicPartition name) {
            return log(idOf(name));
        }

        /** The names of the topics that take producers. */
        List<String> promoted() {
            return topics.values().stream()
                    .filter(topic -> MirrorStatus.sourceOf(topic).isEmpty())
                    .map(Topic::name)
                    .toList();
        }

        Optional<Long> committed(String group, TopicPartition name) {
            return Optional.ofNullable(offsetsOf(group).get(idOf(name))).map(CommittedOffset::offset);
        }

        RaftlogClient client() {
            return proxy(
                    RaftlogClient.class,
                    (self, method, arguments) -> method.getName().equals("admin") ? admin() : "target");
        }

        Admin admin() {
            return proxy(Admin.class, (self, method, arguments) -> {
                if (method.isDefault()) {
                    return InvocationHandler.invokeDefault(self, method, arguments);
                }
                return method.getName().equals("copies")
                        ? proxy(Copies.class, (copies, called, given) -> request(called.getName(), given))
                        : request(method.getName(), arguments);
            });
        }

        private <T> T proxy(Class<T> type, InvocationHandler handler) {
            return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
        }

        private Object request(String method, Object[] arguments) {
            try {
                step(method);
                Object result = execute(method, arguments);
                afterRequest.accept(method);
                return completedFuture(result);
            } catch (RaftlogException e) {
                return failedFuture(e);
            }
        }

        private @Nullable Object execute(String method, Object[] arguments) {
            return switch (method) {
                case "topics" -> List.copyOf(topics.values());
                case "createTopic" -> create((NewTopic) arguments[0], (ChangeMode) arguments[1]);
                case "alterTopic" -> alter((TopicChange) arguments[0]);
                case "firstOffset" -> log((PartitionId) arguments[0]).start();
                case "endOffset" -> log((PartitionId) arguments[0]).end();
                case "read" -> log((PartitionId) arguments[0]).read((Long) arguments[1]);
                case "append" ->
                    append((PartitionId) arguments[0], (String) arguments[1], (List<?>) arguments[2], (Long)
                            arguments[3]);
                case "listGroups" -> List.of();
                case "offsets" -> List.copyOf(offsetsOf((String) arguments[0]).values());
                case "commit" -> commit((String) arguments[0], (List<?>) arguments[1]);
                case "describeCluster" ->
                    new ClusterDescription(
                            "target",
                            OptionalInt.of(1),
                            nodes.get().stream().map(ScriptedNode::member).toList());
                default -> throw new UnsupportedOperationException(method);
            };
        }

        private Topic create(NewTopic topic, ChangeMode mode) {
            var id = PartitionId.toTopicId(new UUID(topics.size() + 1L, 0));
            Topic created = topic(topic.name(), id, topic.partitions().orElseThrow(), topic.configs());
            if (mode == ChangeMode.APPLY) {
                topics.put(topic.name(), created);
            }
            return created;
        }

        private Topic alter(TopicChange change) {
            require(!denied.contains(change.name()), ErrorCode.NOT_AUTHORIZED);
            Topic old = Objects.requireNonNull(topics.get(change.name()));
            Map<String, String> configs = new HashMap<>(old.configs());
            configs.putAll(change.setConfigs());
            configs.keySet().removeAll(change.unsetConfigs());
            Topic changed = topic(
                    old.name(),
                    old.id(),
                    change.partitions().orElse(old.partitions().size()),
                    configs);
            topics.put(old.name(), changed);
            return changed;
        }

        private Topic topic(String name, UUID id, int partitions, Map<String, String> configs) {
            return new Topic(
                    name,
                    id,
                    1,
                    IntStream.range(0, partitions)
                            .mapToObj(number -> new Topic.Partition(number, OptionalInt.of(1), 0, List.of(1)))
                            .toList(),
                    configs,
                    TopicSettings.DEFAULTS,
                    Optional.of(instant()));
        }

        private @Nullable Void append(PartitionId id, String mark, List<?> batches, long logStartOffset) {
            require(
                    topics.values().stream()
                            .anyMatch(topic -> topic.id().equals(id.topicId())
                                    && MirrorStatus.sourceOf(topic).equals(mark)),
                    ErrorCode.COPY_REFUSED);
            log(id).append(batches, logStartOffset);
            return null;
        }

        private @Nullable Void commit(String group, List<?> all) {
            require(!denied.contains(group), ErrorCode.NOT_AUTHORIZED);
            all.stream()
                    .map(CommittedOffset.class::cast)
                    .forEach(each -> offsetsOf(group).put(each.partition(), each));
            return null;
        }

        private void require(boolean condition, ErrorCode code) {
            if (!condition) {
                throw new RefusedException(Refusal.of(code, "the target refuses the request"));
            }
        }

        private PartitionId idOf(TopicPartition name) {
            return new PartitionId(
                    Objects.requireNonNull(topics.get(name.topic())).id(), name.partition());
        }

        private TargetLog log(PartitionId id) {
            return logs.computeIfAbsent(id, key -> new TargetLog());
        }

        private Map<PartitionId, CommittedOffset> offsetsOf(String group) {
            return offsets.computeIfAbsent(group, id -> new HashMap<>());
        }
    }
}
