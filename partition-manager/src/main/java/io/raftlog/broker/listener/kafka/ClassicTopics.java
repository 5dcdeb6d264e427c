package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.broker.group.hosted.KafkaGroups;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestContext;

/**
 * Keeps the topics that a classic consumer may not describe out of its group. Kafka does not authorize them. But the
 * coordinator or the group's leader would look them up, and so tell the member which of its guesses exist. See {@code
 * docs/design/security.md}.
 *
 * <p>Thread-safe.
 */
final class ClassicTopics {
    /** The hidden topics that are kept of one request. Each later heartbeat of the member authorizes them again. */
    private static final int MAX_HIDDEN_TOPICS = 4;

    private static final int MAX_WAITING_MEMBERS = 1_000;
    /** A subscription and an assignment both begin with a version and their number of topics. */
    private static final int HEADER_BYTES = Short.BYTES + Integer.BYTES;

    private final KafkaBackend backend;
    private final KafkaGroups groups;

    /** The topics that were left out of each member's subscription, least recently used first. */
    @GuardedBy("this")
    private final Map<UUID, Set<String>> waiting = new LinkedHashMap<>(16, 0.75f, true);

    ClassicTopics(KafkaBackend backend) {
        this.backend = backend;
        this.groups = backend.groups();
    }

    /** Leaves the hidden topics out of the subscription. As in Kafka, the member goes on to read its other topics. */
    CompletableFuture<JoinGroupResponseData> join(RequestContext context, JoinGroupRequestData request) {
        RequestAccess access = backend.access(context);
        Set<String> hidden = new LinkedHashSet<>();
        if (access.isRestricted() && request.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE)) {
            request.protocols()
                    .forEach(protocol ->
                            protocol.setMetadata(withoutHidden(protocol.metadata(), false, access, hidden)));
        }
        String groupId = request.groupId();
        return groups.join(context, request).thenApply(joined -> remember(groupId, joined, hidden));
    }

    /** Refuses an assignment of a hidden topic. To leave it out would leave its partitions unread without a word. */
    CompletableFuture<SyncGroupResponseData> sync(RequestContext context, SyncGroupRequestData request) {
        RequestAccess access = backend.access(context);
        // The coordinator refuses a protocol type that is not the group's. Before version 5 the request has none.
        boolean ofConsumers =
                request.protocolType() == null || request.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE);
        Set<String> hidden = new LinkedHashSet<>();
        if (access.isRestricted() && ofConsumers) {
            request.assignments().forEach(member -> withoutHidden(member.assignment(), true, access, hidden));
        }
        if (hidden.isEmpty()) {
            return groups.sync(context, request);
        }
        Errors denied = access.check(DESCRIBE.topic(hidden.iterator().next()));
        // An ACL may have been added meanwhile. The other topics are then checked after a new join.
        return CompletableFuture.completedFuture(new SyncGroupResponseData()
                .setErrorCode((denied == Errors.NONE ? Errors.REBALANCE_IN_PROGRESS : denied).code()));
    }

    /** Makes the member join again once it may describe a topic that was left out of its subscription. */
    CompletableFuture<HeartbeatResponseData> heartbeat(RequestContext context, HeartbeatRequestData request) {
        RequestAccess access = backend.access(context);
        boolean granted = hiddenFrom(request).stream().anyMatch(access::sees);
        return groups.heartbeat(context, request)
                .thenApply(response -> granted && response.errorCode() == Errors.NONE.code()
                        ? response.setErrorCode(Errors.REBALANCE_IN_PROGRESS.code())
                        : response);
    }

    private synchronized Set<String> hiddenFrom(HeartbeatRequestData request) {
        return waiting.isEmpty()
                ? Set.of()
                : waiting.getOrDefault(key(request.groupId(), request.memberId()), Set.of());
    }

    private synchronized JoinGroupResponseData remember(
            String groupId, JoinGroupResponseData joined, Set<String> hidden) {
        if (joined.errorCode() == Errors.NONE.code() && !(hidden.isEmpty() && waiting.isEmpty())) {
            waiting.compute(key(groupId, joined.memberId()), (key, old) -> hidden.isEmpty() ? null : hidden);
            if (waiting.size() > MAX_WAITING_MEMBERS) {
                waiting.remove(waiting.keySet().iterator().next());
            }
        }
        return joined;
    }

    /** The ids are hashed, because each can have 32 KiB. */
    private static UUID key(String groupId, String memberId) {
        return UUID.nameUUIDFromBytes((groupId + "\0" + memberId).getBytes(UTF_8));
    }

    /**
     * Returns a subscription or an assignment without the topics that the caller may not describe. All other bytes stay
     * as they are, also those of an unknown version. Kafka's parser would not do: it rejects malformed bytes of which
     * another client's parser still reads the first topics.
     *
     * @param withPartitions whether a list of partitions follows each name, as in an assignment
     * @param hidden receives the first of the topics that are left out
     */
    private static byte[] withoutHidden(
            byte[] bytes, boolean withPartitions, RequestAccess access, Set<String> hidden) {
        if (bytes.length < HEADER_BYTES) {
            return bytes;
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        var out = new ByteArrayOutputStream(bytes.length);
        out.write(bytes, 0, HEADER_BYTES);
        int count = in.getInt(Short.BYTES);
        int kept = count;
        int start = HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            int end = endOfTopic(in, start, withPartitions);
            if (end < 0) {
                break;
            }
            String name = new String(bytes, start + Short.BYTES, in.getShort(start), UTF_8);
            // An invalid name gives nothing away, because no topic has it.
            if (!Topic.isValid(name) || access.sees(name)) {
                out.write(bytes, start, end - start);
            } else {
                kept--;
                if (hidden.size() < MAX_HIDDEN_TOPICS) {
                    hidden.add(name);
                }
            }
            start = end;
        }
        out.write(bytes, start, bytes.length - start);
        return ByteBuffer.wrap(out.toByteArray()).putInt(Short.BYTES, kept).array();
    }

    /** Returns the position after the topic that begins at {@code start}, or -1 if the topic is malformed. */
    private static int endOfTopic(ByteBuffer in, int start, boolean withPartitions) {
        if (in.limit() - start < Short.BYTES || in.getShort(start) < 0) {
            return -1;
        }
        long end = (long) start + Short.BYTES + in.getShort(start);
        if (withPartitions) {
            if (in.limit() - end < Integer.BYTES || in.getInt((int) end) < 0) {
                return -1;
            }
            end += Integer.BYTES * (1L + in.getInt((int) end));
        }
        return end <= in.limit() ? (int) end : -1;
    }
}
