package io.raftlog.metadata;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.kafka.common.config.TopicConfig;

/** Rules for names and sizes of topics. Replicas check them during apply, so they change only with a cluster level. */
public final class TopicRules {
    /**
     * The maximum number of partitions that one command may add, as in Kafka. The total is limited only by the capacity
     * of the nodes.
     */
    public static final int MAX_NEW_PARTITIONS = 10_000;

    private static final Set<Integer> REPLICATION_FACTORS = Set.of(1, 3, 5);
    /**
     * The names of Kafka's internal topics. They are reserved, because tools would interpret such a topic as group or
     * transaction state.
     */
    static final Set<String> RESERVED_NAMES =
            Set.of("__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata");

    private TopicRules() {}

    /** Returns a refusal if the name is reserved, invalid or already in use. */
    public static Optional<Refusal> checkNewName(String name, MetadataImage image) {
        if (RESERVED_NAMES.contains(name)) {
            return Optional.of(new Refusal(
                    ErrorCode.INVALID_REQUEST,
                    "the name " + name + " is reserved for an internal topic of Kafka",
                    "choose another name"));
        } else if (image.topic(name).isPresent()) {
            return Optional.of(new Refusal(
                    ErrorCode.TOPIC_EXISTS,
                    "topic \"" + name + "\" exists already",
                    "see it: " + ShellCommand.of("topic describe", name)));
        }
        return Names.check("topic name", name);
    }

    static Optional<Refusal> checkNewPartitions(int count) {
        if (count < 1) {
            return Optional.of(
                    Refusal.of(ErrorCode.INVALID_PARTITION_COUNT, "the partition count " + count + " is less than 1"));
        } else if (count > MAX_NEW_PARTITIONS) {
            return Optional.of(new Refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    count + " new partitions exceed the limit of " + MAX_NEW_PARTITIONS,
                    "add them in several steps"));
        }
        return Optional.empty();
    }

    /**
     * Validates the manual replica assignments of new partitions. Returns the first violation, if any.
     *
     * @param assignments the nodes of each partition
     */
    static Optional<Refusal> checkAssignments(
            List<List<Integer>> assignments, int partitions, int replicationFactor, Set<Integer> activeNodes) {
        if (assignments.size() != partitions) {
            return Optional.of(Refusal.of(
                    ErrorCode.INVALID_PLACEMENT,
                    assignments.size() + " assignments are given for " + partitions + " new partitions"));
        }
        for (List<Integer> nodes : assignments) {
            if (nodes.isEmpty() || Set.copyOf(nodes).size() != nodes.size() || !activeNodes.containsAll(nodes)) {
                return Optional.of(new Refusal(
                        ErrorCode.INVALID_PLACEMENT,
                        nodes + " is not a list of distinct, active nodes",
                        "choose among " + new TreeSet<>(activeNodes)));
            } else if (nodes.size() != replicationFactor) {
                return Optional.of(Refusal.of(
                        ErrorCode.INVALID_PLACEMENT,
                        nodes + " does not have the same number of replicas as the topic's other partitions"));
            }
        }
        return Optional.empty();
    }

    /** Returns a refusal unless a partition can have this many replicas on that many nodes. */
    public static Optional<Refusal> checkReplicationFactor(int replicationFactor, int nodes) {
        if (!REPLICATION_FACTORS.contains(replicationFactor)) {
            return Optional.of(new Refusal(
                    ErrorCode.INVALID_REPLICATION_FACTOR,
                    "replication factor " + replicationFactor + " is not 1, 3 or 5",
                    "an even number tolerates no more failures than the odd number below it; use replication factor "
                            + (nodes >= 3 ? 3 : 1)));
        }
        if (replicationFactor > nodes) {
            return Optional.of(new Refusal(
                    ErrorCode.INVALID_REPLICATION_FACTOR,
                    "replication factor " + replicationFactor + " is more than the " + nodes + " active nodes",
                    "start more nodes, or use replication factor " + (nodes >= 3 ? 3 : 1)));
        }
        return Optional.empty();
    }

    static int majority(int replicationFactor) {
        return replicationFactor / 2 + 1;
    }

    /**
     * Refuses a {@code min.insync.replicas} above the quorum size, because records are acknowledged without waiting for
     * the other replicas. As in Kafka, a value above the replication factor means all replicas.
     */
    static Optional<Refusal> checkInSync(Map<String, String> configs, int replicationFactor) {
        String set = configs.get(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
        int majority = majority(replicationFactor);
        return set == null || Math.min(Integer.parseInt(set.trim()), replicationFactor) <= majority
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.INVALID_CONFIG,
                        TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG + " " + set + " cannot be guaranteed: a record is"
                                + " acknowledged once it is on disk on " + majority + " of " + replicationFactor
                                + " replicas",
                        "set it to at most " + majority + ", or use a higher replication factor"));
    }

    /** The refusal for an unknown topic name. It suggests similar names, and how to create the topic. */
    public static Refusal unknownTopic(String name, Collection<String> known) {
        List<String> close = DidYouMean.closest(name, known);
        String suggestion = close.isEmpty() ? "" : "did you mean " + String.join(" or ", close) + "? ";
        String create = Names.isName(name) ? "create it: " + ShellCommand.of("topic create", name) : "";
        return new Refusal(
                ErrorCode.UNKNOWN_TOPIC,
                "topic \"" + Names.printable(name) + "\" does not exist",
                (suggestion + create).strip());
    }

    /** Returns a refusal if the topic does not have this partition. */
    public static Optional<Refusal> checkPartition(RegisteredTopic topic, int partition) {
        return topic.hasPartition(partition)
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.UNKNOWN_PARTITION,
                        "topic \"" + topic.name() + "\" has partitions 0 to "
                                + (topic.partitions().size() - 1) + ", not " + partition,
                        "see the partitions: " + ShellCommand.of("topic describe", topic.name())));
    }

    public static Refusal unknownTopicId(UUID id) {
        return new Refusal(
                ErrorCode.UNKNOWN_TOPIC,
                "there is no topic with id " + id + " (any more)",
                "see the topics: raftlog topic list");
    }
}
