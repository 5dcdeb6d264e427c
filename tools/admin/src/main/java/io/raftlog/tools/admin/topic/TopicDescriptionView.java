package io.raftlog.tools.admin.topic;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.ReplicaStatus.Follower;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.metadata.TieringConfigs;
import io.raftlog.model.Racks;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.Table;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The output of {@code topic describe}: the topic's own fields, and values from the partition leaders.
 *
 * @param records the number of records in all partitions; null if a leader did not respond
 * @param sizeBytes the total size of one replica of each partition; null if a leader did not respond
 * @param acknowledgedOn the number of replicas that have a record on disk before it is acknowledged
 * @param futureRecords for each partition that has records with a future timestamp, the first such record
 * @param remote left out unless the topic is tiered, or has records in the bucket
 * @param racks the rack of each node that has one; left out if none has
 */
public record TopicDescriptionView(
        @JsonUnwrapped @JsonIgnoreProperties("partitions") Topic topic,
        int acknowledgedOn,
        @Nullable Long records,
        @Nullable Long sizeBytes,
        List<Partition> partitions,
        List<FutureRecord> futureRecords,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<Integer, String> racks,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Remote remote) {

    /**
     * What the leaders that have responded report about the bucket.
     *
     * @param pendingBytes the sealed segments that are not uploaded yet
     */
    public record Remote(long bytes, long pendingBytes) {
        private static @Nullable Remote of(TopicDescription description) {
            List<ReplicaStatus> leaders = description.partitions().stream()
                    .flatMap(partition -> partition.leaderStatus().stream())
                    .toList();
            var remote = new Remote(
                    leaders.stream().mapToLong(ReplicaStatus::remoteBytes).sum(),
                    leaders.stream()
                            .mapToLong(ReplicaStatus::pendingUploadBytes)
                            .sum());
            return remote.bytes() > 0
                            || TieringConfigs.isTiered(description.topic().effectiveConfigs())
                    ? remote
                    : null;
        }

        public String summary() {
            return Units.bytes(bytes) + " uploaded · " + Units.bytes(pendingBytes) + " waiting";
        }
    }
    /** A follower is reported as lagging if it has had no contact with the leader for longer than this. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(4);

    /**
     * The status of one partition.
     *
     * @param firstOffset the log start offset; this and all other nullable fields are null if the leader did not
     *     respond
     * @param state {@code ok}, {@code no leader}, {@code not writable yet}, or a description of the replicas' problems
     */
    public record Partition(
            @JsonUnwrapped Topic.Partition layout,
            @Nullable Long firstOffset,
            @Nullable Long nextOffset,
            @Nullable Long sizeBytes,
            List<Follower> followers,
            String state) {}

    private static boolean isSilent(Follower follower) {
        return follower.lastContact().compareTo(MAX_SILENCE) >= 0;
    }

    private static boolean isBehind(Follower follower) {
        return !follower.inSync() || isSilent(follower);
    }

    private static String problem(Follower follower) {
        return isSilent(follower)
                ? follower.nodeId() + " silent for " + Units.duration(follower.lastContact())
                : follower.nodeId() + " behind by " + Units.count(follower.entriesBehind()) + " entries";
    }

    /**
     * Creates the view of a topic.
     *
     * @param futureRecords the records with a future timestamp; they matter only if the topic deletes records by age
     */
    public static TopicDescriptionView of(TopicDescription description, List<FutureRecord> futureRecords) {
        Topic topic = description.topic();
        return new TopicDescriptionView(
                topic,
                topic.replicationFactor() / 2 + 1,
                description.records().isPresent() ? description.records().getAsLong() : null,
                description.sizeBytes().isPresent() ? description.sizeBytes().getAsLong() : null,
                description.partitions().stream()
                        .map(TopicDescriptionView::partition)
                        .toList(),
                futureRecords,
                new TreeMap<>(description.racks()),
                Remote.of(description));
    }

    /** Creates the view of a topic without searching for records with a future timestamp. */
    public static TopicDescriptionView of(TopicDescription description) {
        return of(description, List.of());
    }

    private static Partition partition(TopicDescription.Partition described) {
        Optional<ReplicaStatus> status = described.leaderStatus();
        List<Follower> followers = status.map(ReplicaStatus::followers).orElse(List.of());
        return new Partition(
                described.layout(),
                status.map(ReplicaStatus::logStartOffset).orElse(null),
                status.map(ReplicaStatus::highWatermark).orElse(null),
                status.map(ReplicaStatus::sizeBytes).orElse(null),
                followers,
                state(status, followers, described.quarantined()));
    }

    private static String state(
            Optional<ReplicaStatus> status, List<Follower> followers, Map<Integer, String> quarantined) {
        List<String> problems = new ArrayList<>();
        if (status.isEmpty()) {
            problems.add("no leader");
        } else if (!status.get().writable()) {
            problems.add("not writable yet");
        } else {
            followers.stream()
                    .filter(follower -> isBehind(follower) && !quarantined.containsKey(follower.nodeId()))
                    .map(TopicDescriptionView::problem)
                    .forEach(problems::add);
        }
        new TreeMap<>(quarantined).forEach((node, reason) -> problems.add(node + " quarantined: " + reason));
        return problems.isEmpty() ? "ok" : String.join(", ", problems);
    }

    /** Formats the topic's heading, such as {@code orders 6 partitions · 3 replicas}. */
    public static String heading(Topic topic) {
        return topic.name() + "   " + Units.plural(topic.partitions().size(), "partition") + " · "
                + Units.plural(topic.replicationFactor(), "replica");
    }

    /** Returns the lines of the text output. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add(heading(topic)
                + (records == null ? "" : " · " + Units.count(records) + " records")
                + (sizeBytes == null ? "" : " · " + Units.bytes(sizeBytes) + (remote == null ? "" : " on disk")));
        lines.add("acked means    on disk on " + acknowledgedOn + " of "
                + Units.plural(topic.replicationFactor(), "node"));
        lines.add("survives       " + survives());
        if (topic.hidesConfigs()) {
            lines.add("configs        hidden: they need the permission describe-configs on the topic");
        } else if (topic.effectiveConfigs().containsKey("cleanup.policy")) {
            lines.add("keeps          " + keeps(topic));
        }
        if (remote != null) {
            lines.add("bucket         " + remote.summary());
        }
        if (!topic.configs().isEmpty()) {
            lines.add("configs        "
                    + topic.configs().entrySet().stream().map(this::setting).collect(Collectors.joining(" · ")));
        }
        topic.createdAt().ifPresent(at -> lines.add("created        " + at.truncatedTo(ChronoUnit.SECONDS)));
        if (keepsByAge()) {
            futureRecords.forEach(record -> lines.addAll(record.lines(topic.name())));
        }
        Table table = new Table("PARTITION", "LEADER", "REPLICAS", "RACKS", "FIRST", "NEXT", "SIZE", "STATE");
        for (Partition partition : partitions) {
            table.row(
                    partition.layout().partition(),
                    partition.layout().leader().isPresent()
                            ? partition.layout().leader().getAsInt()
                            : null,
                    replicas(partition),
                    racks.isEmpty()
                            ? null
                            : racksOf(partition).stream()
                                    .map(rack -> rack.isEmpty() ? "-" : rack)
                                    .collect(Collectors.joining(",")),
                    partition.firstOffset(),
                    partition.nextOffset(),
                    partition.sizeBytes() == null ? "-" : Units.bytes(partition.sizeBytes()),
                    partition.state());
        }
        lines.addAll(table.omittingIfEmpty("RACKS").lines());
        return lines;
    }

    /** Formats a config entry. An entry that is accepted only for Kafka compatibility is marked as having no effect. */
    private String setting(Map.Entry<String, String> config) {
        return config + (topic.effectiveConfigs().containsKey(config.getKey()) ? "" : " (without effect)");
    }

    /** Says which losses leave every partition with a majority. */
    public String survives() {
        int lost = topic.replicationFactor() - acknowledgedOn;
        return lost == 0 ? "no node lost" : Units.plural(lost, "node") + " lost" + survivesRacks();
    }

    private String survivesRacks() {
        if (racks.isEmpty()) {
            return "";
        }
        List<String> needed = partitions.stream()
                .flatMap(partition -> Racks.indispensable(racksOf(partition)).stream())
                .distinct()
                .sorted()
                .map(Racks::describe)
                .toList();
        return needed.isEmpty() ? " · 1 rack lost" : " · not the loss of " + String.join(" or ", needed);
    }

    private List<String> racksOf(Partition partition) {
        return partition.layout().replicas().stream()
                .map(node -> racks.getOrDefault(node, ""))
                .toList();
    }

    private boolean keepsByAge() {
        return topic.effectiveConfigs().getOrDefault("cleanup.policy", "").contains("delete")
                && number(topic, "retention.ms") >= 0;
    }

    /** Says which records the cleanup policy and the retention keep. */
    public static String keeps(Topic topic) {
        String policy = topic.effectiveConfigs().getOrDefault("cleanup.policy", "delete");
        String newest = policy.contains("compact") ? "the newest record of each key" : "";
        if (!policy.contains("delete")) {
            return newest.isEmpty() ? "for ever · no size limit" : newest;
        }
        long time = number(topic, "retention.ms");
        long bytes = number(topic, "retention.bytes");
        String old = (time < 0 ? "for ever" : Units.duration(Duration.ofMillis(time)))
                + (bytes < 0 ? " · no size limit" : " · " + Units.bytes(bytes) + " a partition");
        return newest.isEmpty() ? old : newest + " · " + old;
    }

    private static long number(Topic topic, String key) {
        try {
            return Long.parseLong(
                    topic.effectiveConfigs().getOrDefault(key, "-1").strip());
        } catch (NumberFormatException e) {
            // A newer node may report the value in a format that this version cannot parse.
            return -1;
        }
    }

    /** Formats the replica list, with an asterisk after each lagging replica. */
    private static String replicas(Partition partition) {
        return partition.layout().replicas().stream()
                .map(node -> node
                        + (partition.followers().stream()
                                        .anyMatch(follower -> follower.nodeId() == node && isBehind(follower))
                                ? "*"
                                : ""))
                .collect(Collectors.joining(","));
    }
}
