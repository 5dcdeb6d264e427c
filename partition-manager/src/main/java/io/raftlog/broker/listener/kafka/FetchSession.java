package io.raftlog.broker.listener.kafka;

import io.raftlog.protocol.Names;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a client fetches from this node (KIP-227). Each request names only the changes to that set, and
 * each response only the partitions that have changed.
 *
 * <p>Thread-safe.
 */
final class FetchSession implements FetchSessions.Lookup {
    /**
     * Identifies a partition as the client does: by topic id or, in older versions, by topic name. Keys are comparable,
     * so that the hash table stays fast if many keys have the same hash code. A slow table would block all fetches,
     * because they share a lock.
     */
    private record Key(String topic, Uuid topicId, int partition) implements Comparable<Key> {
        private static final Comparator<Key> ORDER =
                Comparator.comparing(Key::topic).thenComparing(Key::topicId).thenComparingInt(Key::partition);

        @Override
        public int compareTo(Key other) {
            return ORDER.compare(this, other);
        }
    }

    private record Offsets(long highWatermark, long lastStableOffset, long logStartOffset) {}

    private static final class Partition {
        FetchPartition requested;
        /** The offsets last sent to the client; null if the next response must include the partition. */
        @Nullable
        Offsets lastSent;

        Partition(FetchPartition requested) {
            this.requested = requested;
        }
    }

    private final int id;
    private final boolean byTopicId;
    /**
     * The session's partitions, in the order in which they are served. If a response is too small for all partitions,
     * the first ones are served.
     */
    private final Map<Key, Partition> partitions = new LinkedHashMap<>();

    private int weight;
    private boolean incremental;
    private int nextEpoch = FetchMetadata.INITIAL_EPOCH;

    /** @param byTopicId whether its requests name topics by id */
    FetchSession(int id, boolean byTopicId) {
        this.id = id;
        this.byTopicId = byTopicId;
    }

    int id() {
        return id;
    }

    /**
     * Checks that a request has the expected session epoch, and identifies topics as the session does: by id or by
     * name. Returns {@link Errors#NONE} if so.
     */
    synchronized Errors check(int epoch, boolean requestByTopicId) {
        if (epoch != nextEpoch) {
            return Errors.INVALID_FETCH_SESSION_EPOCH;
        }
        return requestByTopicId == byTopicId ? Errors.NONE : Errors.FETCH_SESSION_TOPIC_ID_ERROR;
    }

    /** Applies the changes of the next request. */
    synchronized void update(FetchRequestData request) {
        incremental = nextEpoch != FetchMetadata.INITIAL_EPOCH;
        nextEpoch = FetchMetadata.nextEpoch(nextEpoch);
        for (FetchTopic topic : request.topics()) {
            for (FetchPartition requested : topic.partitions()) {
                Key key = new Key(topic.topic(), topic.topicId(), requested.partition());
                Partition known = partitions.get(key);
                if (known == null) {
                    partitions.put(key, new Partition(requested));
                    weight += weight(key);
                } else {
                    known.requested = requested;
                }
            }
        }
        if (incremental) {
            for (ForgottenTopic topic : request.forgottenTopicsData()) {
                for (int index : topic.partitions()) {
                    Key key = new Key(topic.topic(), topic.topicId(), index);
                    weight -= partitions.remove(key) == null ? 0 : weight(key);
                }
            }
        }
    }

    /**
     * How many partitions this entry counts as: 1, or more if its topic name exceeds the legal length. Such a name can
     * take as much memory as a hundred ordinary entries.
     */
    private static int weight(Key key) {
        return 1 + key.topic().length() / (Names.MAX_LENGTH + 1);
    }

    /** The session's memory in units of partitions; at least 1, because an empty session also takes memory. */
    synchronized int weight() {
        return Math.max(1, weight);
    }

    synchronized int size() {
        return partitions.size();
    }

    /** All partitions, as a full request would name them. A topic may occur several times. */
    synchronized List<FetchTopic> topics() {
        List<FetchTopic> topics = new ArrayList<>();
        partitions.forEach((key, partition) -> {
            FetchTopic last = topics.isEmpty() ? null : topics.getLast();
            if (last == null
                    || !last.topic().equals(key.topic())
                    || !last.topicId().equals(key.topicId())) {
                last = new FetchTopic().setTopic(key.topic()).setTopicId(key.topicId());
                topics.add(last);
            }
            last.partitions().add(partition.requested);
        });
        return topics;
    }

    /**
     * Removes from the response the partitions that have not changed since the last response. Remembers what is sent
     * for the remaining partitions.
     */
    synchronized void removeUnchanged(List<FetchableTopicResponse> response) {
        response.removeIf(topic -> {
            topic.partitions()
                    .removeIf(data ->
                            !updateLastSent(new Key(topic.topic(), topic.topicId(), data.partitionIndex()), data));
            return topic.partitions().isEmpty();
        });
    }

    /** @return whether the response must include the partition */
    private boolean updateLastSent(Key key, PartitionData data) {
        Partition partition = partitions.get(key);
        if (partition == null) {
            return false; // A later request has already removed the partition.
        }
        Offsets now = data.errorCode() == Errors.NONE.code()
                ? new Offsets(data.highWatermark(), data.lastStableOffset(), data.logStartOffset())
                : null;
        boolean known = now != null && now.equals(partition.lastSent);
        partition.lastSent = now;
        boolean hasRecords = data.records().sizeInBytes() > 0;
        if (hasRecords && incremental) {
            // Move the partition to the end of the session's order, so that it cannot fill every response and starve
            // the others.
            partitions.remove(key);
            partitions.put(key, partition);
        }
        return !known || hasRecords || FetchResponse.isDivergingEpoch(data) || FetchResponse.isPreferredReplica(data);
    }
}
