package io.raftlog.broker.listener.kafka;

import java.util.ArrayList;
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
 * What a client reads from this node. Each request names only what it wants changed, and each answer only the partitions of
 * which there is something new (KIP-227).
 *
 * <p>Thread-safe.
 */
final class FetchSession implements FetchSessions.Begun {
    /** A partition as the client names it: its topic by id, or in older versions by name. */
    private record Key(String topic, Uuid topicId, int partition) {}

    /** What the client knows of a partition. */
    private record Told(long highWatermark, long lastStableOffset, long logStartOffset) {}

    private static final class Partition {
        FetchPartition wanted;
        /** Null if it must be told, whatever it is. */
        @Nullable
        Told told;

        Partition(FetchPartition wanted) {
            this.wanted = wanted;
        }
    }

    private final int id;
    private final boolean byTopicId;
    /** In the order in which they are served: if a response has no room for all, the first ones get it. */
    private final Map<Key, Partition> partitions = new LinkedHashMap<>();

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

    /** Why a request cannot be the next of this session; {@link Errors#NONE} if it can. */
    synchronized Errors check(int epoch, boolean requestByTopicId) {
        if (epoch != nextEpoch) {
            return Errors.INVALID_FETCH_SESSION_EPOCH;
        }
        return requestByTopicId == byTopicId ? Errors.NONE : Errors.FETCH_SESSION_TOPIC_ID_ERROR;
    }

    /** Takes the changes that the next request names. */
    synchronized void update(FetchRequestData request) {
        incremental = nextEpoch != FetchMetadata.INITIAL_EPOCH;
        nextEpoch = FetchMetadata.nextEpoch(nextEpoch);
        for (FetchTopic topic : request.topics()) {
            for (FetchPartition wanted : topic.partitions()) {
                Key key = new Key(topic.topic(), topic.topicId(), wanted.partition());
                partitions.computeIfAbsent(key, none -> new Partition(wanted)).wanted = wanted;
            }
        }
        if (incremental) {
            for (ForgottenTopic topic : request.forgottenTopicsData()) {
                topic.partitions().forEach(index -> partitions.remove(new Key(topic.topic(), topic.topicId(), index)));
            }
        }
    }

    /** How many partitions it has. */
    synchronized int size() {
        return partitions.size();
    }

    /** What the client wants by now, as if its last request named all of it. A topic may come several times. */
    synchronized List<FetchTopic> wanted() {
        List<FetchTopic> wanted = new ArrayList<>();
        partitions.forEach((key, partition) -> {
            FetchTopic last = wanted.isEmpty() ? null : wanted.get(wanted.size() - 1);
            if (last == null
                    || !last.topic().equals(key.topic())
                    || !last.topicId().equals(key.topicId())) {
                last = new FetchTopic().setTopic(key.topic()).setTopicId(key.topicId());
                wanted.add(last);
            }
            last.partitions().add(partition.wanted);
        });
        return wanted;
    }

    /** Removes from an answer what the client knows. From now on it knows the rest, too. */
    synchronized void keepNews(List<FetchableTopicResponse> answer) {
        answer.removeIf(topic -> {
            topic.partitions()
                    .removeIf(data -> !tell(new Key(topic.topic(), topic.topicId(), data.partitionIndex()), data));
            return topic.partitions().isEmpty();
        });
    }

    /** @return whether it is new to the client */
    private boolean tell(Key key, PartitionData data) {
        Partition partition = partitions.get(key);
        if (partition == null) {
            return false; // Forgotten by a request that did not wait for this answer.
        }
        Told now = data.errorCode() == Errors.NONE.code()
                ? new Told(data.highWatermark(), data.lastStableOffset(), data.logStartOffset())
                : null;
        boolean known = now != null && now.equals(partition.told);
        partition.told = now;
        boolean hasRecords = data.records().sizeInBytes() > 0;
        if (hasRecords && incremental) {
            // It goes to the end, so that the others get their turn.
            partitions.remove(key);
            partitions.put(key, partition);
        }
        return !known || hasRecords || FetchResponse.isDivergingEpoch(data);
    }
}
