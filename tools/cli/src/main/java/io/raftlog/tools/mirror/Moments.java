package io.raftlog.tools.mirror;

import com.google.common.collect.Comparators;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the last consistent moment of a raftlog source that the copy has reached, so that a {@link ForcedPromotion} can return to it.
 *
 * <p>Only transactions need a moment. The offsets of the groups that commit in transactions are copied from moments alone, and only after
 * the moment is stored. Until the next one is, the target neither compacts the records after it, nor deletes the input of those groups.
 *
 * <p>Confined to the mirror's thread.
 */
final class Moments {
    /**
     * A moment in the {@link MirrorStore}.
     *
     * @param source the id of the source's cluster
     * @param timeMs milliseconds since 1970, by the source's clock
     * @param groups the groups that commit offsets in transactions
     */
    record Stored(String source, long timeMs, List<String> groups, List<Part> topics) {}

    /**
     * @param id the topic's id on the target
     * @param promotion the hash of its {@code mirror.promoted}, because a moment from before a promotion must not serve the next one
     * @param partitions by number
     */
    record Part(UUID id, int promotion, List<Partition> partitions) {
        boolean isOf(Topic topic) {
            return id.equals(topic.id()) && promotion == promotionOf(topic);
        }
    }

    /**
     * @param start the source's log start offset
     * @param openTransactions the first offset of each transaction that is open below {@code end}, by producer id
     * @param transactional whether the partition is known to have transactions
     * @param offsets those of the moment's groups, by group id
     */
    record Partition(
            long start,
            long end,
            Map<Long, Long> openTransactions,
            boolean transactional,
            Map<String, Position> offsets) {
        /** The first offset that a return to the moment may remove. */
        long stableEnd() {
            return openTransactions.values().stream().reduce(end, Math::min);
        }

        /** The first offset that the groups of the moment have yet to read, as far as the source still had it. */
        long firstUnread() {
            return Math.max(
                    start,
                    offsets.values().stream().mapToLong(Position::offset).min().orElse(start));
        }
    }

    record Position(long offset, String metadata) {}

    static final String KEY_PREFIX = "moment/";

    /** An older moment is reported as a delay. */
    private static final Duration MAX_AGE = Duration.ofMinutes(1);

    private final Source source;
    private final MirrorStore store;
    private final String key;
    private final Copies target;
    private final MirrorClock clock;
    private final Set<String> groups = new TreeSet<>();

    /** The partitions of the last stored moment. */
    private final Map<PartitionId, Partition> stored = new HashMap<>();

    /** The compaction limits that this mirror has set. */
    private final Map<PartitionId, Long> limits = new HashMap<>();

    /** The oldest moment that the copy has not reached, and the round in which it was taken. */
    private Source.@Nullable Moment pending;

    private Mirror.@Nullable Checkpoint pendingRound;
    private boolean isLoaded;
    private boolean isActive;

    /** The time of the round that took the last stored moment, or else of this mirror's start. */
    private long storedMs;

    Moments(Source source, RaftlogClient client, TopicSelection topics, MirrorClock clock) {
        this.source = source;
        this.store = new MirrorStore(client);
        this.key = KEY_PREFIX + source.id() + "/"
                + Integer.toHexString(topics.toString().hashCode());
        this.target = client.admin().copies();
        this.clock = clock;
        this.storedMs = clock.millis();
    }

    static int promotionOf(Topic topic) {
        return Promoted.valueOf(topic.configs()).hashCode();
    }

    /** Continues from the moment of an earlier mirror. Call it before a partition is copied. */
    void load() throws Exception {
        if (source.hasMoments() && !isLoaded) {
            store.forEach(key, Stored.class, this::remember);
            isLoaded = true;
            isActive = true;
        }
    }

    private void remember(Stored moment) {
        groups.addAll(moment.groups());
        for (Part topic : moment.topics()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                stored.put(
                        new PartitionId(topic.id(), number), topic.partitions().get(number));
            }
        }
    }

    /** Whether a group's offsets are copied from moments alone. */
    boolean covers(String group) {
        return isActive && groups.contains(group);
    }

    /** The offset up to which the target's log start may follow the source's. */
    long trimLimit(PartitionId id) {
        Partition last = stored.get(id);
        return isActive && last != null && !last.offsets().isEmpty() ? last.start() : Long.MAX_VALUE;
    }

    /** The time of the last moment, if it is too old and this partition depends on it. */
    OptionalLong staleSince(MirroredPartition partition) {
        return isActive && clock.millis() - storedMs > MAX_AGE.toMillis() && isTransactional(partition)
                ? OptionalLong.of(storedMs)
                : OptionalLong.empty();
    }

    private boolean isTransactional(MirroredPartition partition) {
        Partition last = stored.get(partition.id());
        return partition.hasSeenTransactions() || (last != null && last.transactional());
    }

    /** Takes a moment. Call it after the round has read the groups, so that it names each that has committed in a transaction by then. */
    void take(Mirror.Checkpoint round) throws Exception {
        List<Source.Topic> topics =
                followed(round).stream().map(TopicPlan::source).toList();
        Optional<Source.Moment> moment =
                topics.isEmpty() ? Optional.empty() : source.moment(topics, Set.copyOf(groups));
        isActive = moment.isPresent();
        if (moment.isEmpty()) {
            pending = null;
            return;
        }
        groups.addAll(moment.get().groups().keySet());
        if (pending == null && moment.get().consistent()) {
            pending = moment.get();
            pendingRound = round;
        }
    }

    private static List<TopicPlan> followed(Mirror.Checkpoint round) {
        return round.topics().stream()
                .filter(plan -> plan.action() == TopicPlan.Action.FOLLOW)
                .toList();
    }

    /** How the copy stands to a moment. The worst of its partitions counts. */
    private enum Reach {
        REACHED,
        NOT_YET,
        NEVER
    }

    /**
     * Stores the pending moment if the copy has reached it.
     *
     * @param partitions by their names on the source
     * @return the offsets that its groups may get now, by group id
     */
    Optional<Map<String, Map<PartitionId, CommittedOffset>>> storeIfReached(
            Map<TopicPartition, MirroredPartition> partitions) throws Exception {
        Source.Moment moment = pending;
        Mirror.Checkpoint round = pendingRound;
        if (moment == null || round == null) {
            return Optional.empty();
        }
        Reach reach = Reach.REACHED;
        List<Part> parts = new ArrayList<>();
        Map<String, Map<PartitionId, CommittedOffset>> offsets = new HashMap<>();
        for (TopicPlan plan : followed(round)) {
            List<Partition> ofTopic = new ArrayList<>();
            for (TopicPartition name : plan.source()
                    .topicPartitions()
                    .limit(plan.copy().partitions().size())
                    .toList()) {
                PartitionId id = plan.id(name.partition());
                Optional<MirroredPartition> copy =
                        Optional.ofNullable(partitions.get(name)).filter(found -> found.isOf(plan));
                Partition partition = partitionOf(moment, round, name, id, copy);
                reach = Comparators.max(reach, reach(partition, moment.ends().containsKey(name), copy));
                ofTopic.add(partition);
                partition
                        .offsets()
                        .forEach((group, at) -> offsets.computeIfAbsent(group, first -> new HashMap<>())
                                .put(id, new CommittedOffset(id, at.offset(), at.metadata())));
            }
            parts.add(new Part(plan.copy().id(), promotionOf(plan.copy()), ofTopic));
        }
        if (reach != Reach.NOT_YET) {
            pending = null;
        }
        if (reach != Reach.REACHED || wasCompactedBeyond(round, parts)) {
            return Optional.empty();
        }
        // A group that was deleted, or reads other topics, need not be asked for again.
        var reached = new Stored(source.id(), moment.timeMs(), List.copyOf(offsets.keySet()), parts);
        store.write(Map.of(key, reached));
        groups.removeIf(group -> moment.groups().containsKey(group) && !offsets.containsKey(group));
        stored.clear();
        remember(reached);
        storedMs = round.timeMs();
        return wasFenced(round) ? Optional.empty() : Optional.of(offsets);
    }

    /**
     * Whether a topic has lost its mark since the round. A promotion changes the mark, and then reads the moments. So it may have missed one that was
     * stored just now, and that moment's offsets would skip the input of the transactions which it removes.
     */
    private boolean wasFenced(Mirror.Checkpoint round) throws Exception {
        Map<UUID, String> marks =
                Workers.await(target.topics()).stream().collect(Collectors.toMap(Topic::id, MirrorStatus::sourceOf));
        return followed(round).stream()
                .anyMatch(plan -> !plan.mark().equals(marks.get(plan.copy().id())));
    }

    /** Whether the source may have replaced a value of the moment by a later one before it was copied. The target would then have neither. */
    private boolean wasCompactedBeyond(Mirror.Checkpoint round, List<Part> parts) throws Exception {
        List<TopicPlan> plans = followed(round);
        for (int i = 0; i < plans.size(); i++) {
            List<Partition> partitions = parts.get(i).partitions();
            if (plans.get(i).settings().isCompacted() && partitions.stream().anyMatch(Partition::transactional)) {
                Map<Integer, Long> compacted =
                        source.firstDirtyOffsets(plans.get(i).source().name());
                for (int number = 0; number < partitions.size(); number++) {
                    if (partitions.get(number).transactional()
                            && compacted.getOrDefault(number, 0L)
                                    > partitions.get(number).stableEnd()) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private Partition partitionOf(
            Source.Moment moment,
            Mirror.Checkpoint round,
            TopicPartition name,
            PartitionId id,
            Optional<MirroredPartition> copy) {
        Partition last = stored.getOrDefault(id, new Partition(0, 0, Map.of(), false, Map.of()));
        Source.Range range = round.ranges().get(name);
        Copies.End end = moment.ends()
                .getOrDefault(
                        name, new Copies.End(copy.map(MirroredPartition::end).orElse(last.end()), Map.of()));
        Map<String, Position> offsets = new TreeMap<>();
        moment.groups()
                .forEach((group, ofGroup) -> Optional.ofNullable(ofGroup.get(name))
                        .ifPresent(at -> offsets.put(group, new Position(at.offset(), at.metadata()))));
        boolean transactional = last.transactional()
                || !end.openTransactions().isEmpty()
                || copy.filter(MirroredPartition::hasSeenTransactions).isPresent();
        return new Partition(
                range == null ? last.start() : range.start(),
                end.offset(),
                end.openTransactions(),
                transactional,
                offsets);
    }

    /** A partition in trouble holds a moment back only if it has transactions, or lacks what a group of the moment has read. */
    private static Reach reach(Partition partition, boolean isAvailable, Optional<MirroredPartition> copy) {
        // The source has deleted input before it was copied, and its output is later than the moment.
        if ((partition.transactional() || !partition.offsets().isEmpty())
                && copy.filter(found -> Math.min(found.skippedTo(), partition.end()) > partition.firstUnread())
                        .isPresent()) {
            return Reach.NEVER;
        }
        if (isAvailable
                && copy.filter(found -> found.hasCopied(partition.end())).isPresent()) {
            return Reach.REACHED;
        }
        if (isAvailable && copy.filter(found -> !found.isInTrouble()).isPresent()) {
            return Reach.NOT_YET;
        }
        boolean hasInput = partition.offsets().values().stream()
                .allMatch(
                        at -> copy.filter(found -> found.hasCopied(at.offset())).isPresent());
        if (!partition.transactional() && hasInput) {
            return Reach.REACHED;
        }
        return isAvailable && copy.isPresent() ? Reach.NOT_YET : Reach.NEVER;
    }

    /** Lets the target compact up to the last stored moment, or without limit if the source has no moments. */
    void limitCompaction(Collection<MirroredPartition> partitions, Refusals refusals) throws Exception {
        Map<MirroredPartition, Long> changed = new LinkedHashMap<>();
        for (MirroredPartition partition : partitions) {
            Partition last = stored.get(partition.id());
            long limit = !isActive ? Long.MAX_VALUE : last == null ? 0 : last.stableEnd();
            if (partition.isCompacted()
                    && !partition.isInTrouble()
                    && limit != limits.getOrDefault(partition.id(), -1L)) {
                changed.put(partition, limit);
            }
        }
        refusals.attemptAll(
                        List.copyOf(changed.keySet()),
                        partition -> "the compaction of " + partition.name(),
                        partition -> target.limitCompaction(
                                        partition.id(), partition.mark(), changed.getOrDefault(partition, 0L))
                                .thenApply(done -> changed.getOrDefault(partition, 0L)))
                .forEach((partition, limit) -> limits.put(partition.id(), limit));
    }
}
