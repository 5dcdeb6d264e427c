package io.raftlog.broker.runtime;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the ids of Raft groups in a log line by {@code orders/1} or {@code metadata}. The replacement happens in the
 * log encoder, because Ratis and the other lower layers know only the ids.
 *
 * <p>Thread-safe.
 */
public final class GroupNames {
    /** The instance that this process uses for its log output. */
    public static final GroupNames LOG = new GroupNames();

    /**
     * The number of deleted topics whose names are remembered, because log lines can still mention a topic after its
     * deletion.
     */
    static final int MAX_DELETED = 1_000;

    /** The mask for a short id: Ratis abbreviates a group id to its last 48 bits. */
    private static final long SHORT_ID_BITS = 0xFFFF_FFFF_FFFFL;

    /**
     * Matches the ids to replace with names: Ratis' short id, or a UUID with an optional partition number. A UUID in a
     * path or in parentheses does not match, so that paths stay valid and a line can show both the name and the id.
     */
    private static final Pattern ID = Pattern.compile("group-([0-9A-F]{12})"
            + "|(?<![/(])([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})(?:/([0-9]{1,9})(?![0-9]))?");

    private @Nullable UUID metadataGroup;
    private MetadataImage image = MetadataImage.EMPTY;

    /** The recently deleted topics, in the order of deletion. */
    private final Map<UUID, RegisteredTopic> deleted = new LinkedHashMap<>();

    public synchronized void setMetadataGroup(UUID id) {
        metadataGroup = id;
    }

    /** Runs on the apply thread, so it looks for deleted topics only after a deletion, which replaces their set. */
    @SuppressWarnings("ReferenceEquality")
    public synchronized void update(MetadataImage next) {
        if (next.deletedTopics() != image.deletedTopics()) {
            next.deletedTopics().forEach(id -> image.topic(id).ifPresent(topic -> deleted.put(id, topic)));
            while (deleted.size() > MAX_DELETED) {
                deleted.remove(deleted.keySet().iterator().next());
            }
        }
        image = next;
    }

    /**
     * Replaces the known group ids in a line with their names. The names need no escaping, because topic names have no
     * characters that are special in text or JSON logs.
     */
    public String replaceIn(String line) {
        return ID.matcher(line).replaceAll(id -> nameOf(id).orElse("$0"));
    }

    private synchronized Optional<String> nameOf(MatchResult match) {
        if (match.group(1) != null) {
            return nameOfShortId(Long.parseLong(match.group(1), 16));
        }
        UUID id = UUID.fromString(match.group(2));
        String partition = match.group(3);
        if (partition != null) {
            return topic(id).map(topic -> topic.name() + "/" + partition);
        }
        return id.equals(metadataGroup)
                ? Optional.of("metadata")
                : topic(PartitionId.toTopicId(id)).flatMap(topic -> nameIn(topic, id.getLeastSignificantBits()));
    }

    /**
     * Looks up a group id that Ratis has abbreviated. Such an id keeps only 16 bits of the topic id, so it may match
     * several partitions. The result names all of them.
     */
    private Optional<String> nameOfShortId(long id) {
        if (metadataGroup != null && (metadataGroup.getLeastSignificantBits() & SHORT_ID_BITS) == id) {
            return Optional.of("metadata");
        }
        return Optional.of(Stream.of(image.topics().values(), deleted.values())
                        .flatMap(Collection::stream)
                        .filter(topic -> (topic.id().getLeastSignificantBits() & SHORT_ID_BITS) >>> 32 == id >>> 32)
                        .flatMap(topic -> nameIn(topic, id).stream())
                        .distinct()
                        .collect(Collectors.joining("|")))
                .filter(names -> !names.isEmpty());
    }

    /**
     * Returns the name of a partition's Raft group, as {@code topic/0}. The last 32 bits of the group's id are the
     * partition number plus one; see {@link PartitionId#asUuid}.
     */
    private static Optional<String> nameIn(RegisteredTopic topic, long lowBits) {
        int partition = (int) lowBits - 1;
        return topic.hasPartition(partition) ? Optional.of(topic.name() + "/" + partition) : Optional.empty();
    }

    private Optional<RegisteredTopic> topic(UUID id) {
        return image.topic(id).or(() -> Optional.ofNullable(deleted.get(id)));
    }
}
