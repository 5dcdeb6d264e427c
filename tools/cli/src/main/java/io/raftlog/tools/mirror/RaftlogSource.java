package io.raftlog.tools.mirror;

import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.CompactionReport;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A raftlog cluster as a source. Its Kafka port gives what any Kafka does, and its own protocol adds moments and the state of queues. A
 * cluster that is too old for those is copied without them.
 *
 * <p>Confined to one thread.
 */
public final class RaftlogSource implements Source {
    private static final int MAX_EXPORTS_IN_FLIGHT = 4;

    private record QueuePartition(String queue, PartitionId partition) {}

    private final Source kafka;
    private final String clusterId;
    private final Admin admin;
    private final Copies copies;
    private final TopicSelection selected;

    /** The states of the last round, which are not transferred again unless they have changed. */
    private Map<QueuePartition, ByteBuffer> exported = Map.of();

    /** @param selected the topics whose queues are exported */
    public RaftlogSource(Source kafka, RaftlogClient client, TopicSelection selected) {
        this.kafka = kafka;
        this.clusterId = client.clusterId();
        this.admin = client.admin();
        this.copies = admin.copies();
        this.selected = selected;
    }

    @Override
    public String id() {
        return clusterId;
    }

    @Override
    public boolean isLive() {
        return true;
    }

    @Override
    public List<Topic> topics(TopicSelection names, Refusals refusals) throws Exception {
        return kafka.topics(names, refusals);
    }

    @Override
    public Map<TopicPartition, Range> ranges(Set<TopicPartition> partitions) throws Exception {
        return kafka.ranges(partitions);
    }

    @Override
    public Fetcher fetcher() {
        return kafka.fetcher();
    }

    @Override
    public List<Group> groups(Refusals refusals) throws Exception {
        List<Group> groups = kafka.groups(refusals);
        if (groups.stream().noneMatch(Group::queue)) {
            return groups;
        }
        Map<String, UUID> topicIds = Workers.await(copies.topics()).stream()
                .filter(topic -> selected.includes(topic.name()))
                .collect(Collectors.toMap(topic -> topic.name(), topic -> topic.id()));
        Map<QueuePartition, ByteBuffer> states = new ConcurrentHashMap<>();
        List<Group> withJobs = new ArrayList<>();
        for (Group group : groups) {
            withJobs.add(group.queue() ? withJobs(group, topicIds, states) : group);
        }
        exported = states;
        return withJobs;
    }

    /** A partition that fails is left out, because its offset alone would clear the state that the target has. */
    private Group withJobs(Group queue, Map<String, UUID> topicIds, Map<QueuePartition, ByteBuffer> states)
            throws Exception {
        Map<TopicPartition, Offset> offsets = new ConcurrentHashMap<>(queue.offsets());
        Workers.await(Futures.inBatches(
                queue.offsets().entrySet().stream()
                        .filter(each -> topicIds.containsKey(each.getKey().topic()))
                        .toList(),
                MAX_EXPORTS_IN_FLIGHT,
                each -> {
                    TopicPartition name = each.getKey();
                    var key = new QueuePartition(
                            queue.id(),
                            new PartitionId(Objects.requireNonNull(topicIds.get(name.topic())), name.partition()));
                    return copies.exportQueue(
                                    queue.id(), key.partition(), exported.getOrDefault(key, ByteBuffer.allocate(0)))
                            .handle((state, failure) -> {
                                if (state != null) {
                                    states.put(key, state);
                                    offsets.put(
                                            name,
                                            new Offset(
                                                    each.getValue().offset(),
                                                    "",
                                                    Optional.of(state),
                                                    each.getValue().unfinished()));
                                } else {
                                    offsets.remove(name);
                                }
                                return true;
                            });
                }));
        return new Group(
                queue.id(),
                offsets,
                queue.configs(),
                queue.active(),
                true,
                queue.complete() && offsets.size() == queue.offsets().size());
    }

    @Override
    public Map<Integer, Long> firstDirtyOffsets(String topic) throws Exception {
        return Workers.await(admin.compaction(topic)).replicas().stream()
                .collect(Collectors.toMap(
                        CompactionReport.Replica::partition, CompactionReport.Replica::firstDirtyOffset, Math::max));
    }

    @Override
    public boolean hasMoments() {
        return true;
    }

    @Override
    public Optional<Moment> moment(List<Topic> topics, Set<String> groups) throws Exception {
        Map<UUID, String> names = topics.stream().collect(Collectors.toMap(topic -> uuidOf(topic.id()), Topic::name));
        Function<PartitionId, TopicPartition> nameOf =
                id -> new TopicPartition(Objects.requireNonNull(names.get(id.topicId())), id.partition());
        Copies.Moment moment;
        try {
            moment = Workers.await(copies.takeMoment(List.copyOf(names.keySet()), groups));
        } catch (RaftlogException e) {
            // Nodes of 0.10.0 take no moment at cluster level 1, and no node takes one of too many groups.
            if (e.code() == ErrorCode.LEVEL_TOO_LOW || e.code() == ErrorCode.INVALID_REQUEST) {
                return Optional.empty();
            }
            throw e;
        }
        Map<TopicPartition, Copies.End> ends = new HashMap<>();
        moment.ends().forEach((id, end) -> ends.put(nameOf.apply(id), end));
        Map<String, Map<TopicPartition, Offset>> offsets = new HashMap<>();
        moment.groups()
                .forEach((group, all) -> offsets.put(
                        group,
                        all.stream()
                                .collect(Collectors.toMap(
                                        each -> nameOf.apply(each.partition()),
                                        each -> new Offset(each.offset(), each.metadata())))));
        return Optional.of(new Moment(moment.consistent(), moment.timeMs(), ends, offsets));
    }

    /** The inverse of how {@link MirrorMarks#of} shows an id. */
    private static UUID uuidOf(String kafkaId) {
        ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(kafkaId));
        return new UUID(bytes.getLong(), bytes.getLong());
    }
}
