package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.listener.kafka.RequestFrames.Frame;
import io.raftlog.broker.runtime.ListEntries;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;

/**
 * A request that is parsed and started on a bulk thread instead of a network thread. It first waits until memory for
 * its list entries is reserved. A request takes this path if it has long lists, if its response grows with the node's
 * state, or if that memory is not yet available.
 *
 * <p>Thread-safe.
 */
final class BulkRequest {
    private static final int INLINE_ENTRIES = 8_192;

    /**
     * The maximum number of list entries in an administrative request that starts on a network thread. It is lower than
     * for other requests, because each entry needs a Raft proposal or a description.
     */
    private static final int INLINE_ADMIN_ENTRIES = 64;

    /** The size up to which {@link ClassicTopics} authorizes the topics of a request on a network thread. */
    private static final int INLINE_CLASSIC_BYTES = 64 << 10;

    /**
     * The memory limit for a request's bytes and its parsed list entries together. It equals the default limit on a
     * request's size.
     */
    private static final long MAX_BYTES = 32 << 20;

    /**
     * When memory is reserved, a list entry of a request counts as this many entries if the response to it lists all
     * settings of a topic or group.
     */
    private static final int SETTINGS_WEIGHT = 16;

    private final RequestContext context;
    private final Frame frame;
    private final int entriesEstimate;
    private final CompletableFuture<Void> disconnected = new CompletableFuture<>();

    /** @param entriesEstimate an upper bound for the request's entries */
    BulkRequest(RequestContext context, Frame frame, int entriesEstimate) {
        this.context = context;
        this.frame = frame;
        this.entriesEstimate = entriesEstimate;
    }

    /**
     * The maximum number of list entries in a request that is handled on a network thread; negative if requests with
     * this key always go to a bulk thread.
     */
    static int inlineEntries(ApiKeys key) {
        return switch (key) {
            case LIST_TRANSACTIONS, DESCRIBE_PRODUCERS, DESCRIBE_LOG_DIRS, LIST_PARTITION_REASSIGNMENTS -> -1;
            case DESCRIBE_CONFIGS,
                    ALTER_CONFIGS,
                    INCREMENTAL_ALTER_CONFIGS,
                    CREATE_TOPICS,
                    CREATE_PARTITIONS,
                    DELETE_TOPICS,
                    CREATE_ACLS,
                    ALTER_USER_SCRAM_CREDENTIALS,
                    ALTER_CLIENT_QUOTAS,
                    ALTER_PARTITION_REASSIGNMENTS -> INLINE_ADMIN_ENTRIES;
            default -> INLINE_ENTRIES;
        };
    }

    /** Whether the request may have a long list of topics within its bytes fields, which the parser does not count. */
    static boolean embedsManyTopics(ApiKeys key, int bytes) {
        return (key == ApiKeys.JOIN_GROUP || key == ApiKeys.SYNC_GROUP) && bytes > INLINE_CLASSIC_BYTES;
    }

    /**
     * The number of list entries for which a parsed request must reserve memory. An entry counts
     * {@link #SETTINGS_WEIGHT} times if its response lists all settings of a resource.
     */
    static int chargedEntries(ApiKeys key, int entries) {
        return key == ApiKeys.DESCRIBE_CONFIGS || key == ApiKeys.CREATE_TOPICS ? SETTINGS_WEIGHT * entries : entries;
    }

    /**
     * Starts the request. The frame's memory must not be released before the result completes.
     *
     * @param onUnreadable receives the reason if the request cannot be parsed; the reply then closes the connection
     */
    CompletableFuture<Reply> start(KafkaApis apis, AppendOrder order, Consumer<String> onUnreadable) {
        return start(apis, order, onUnreadable, frame.memory().bytes(), entriesEstimate);
    }

    private CompletableFuture<Reply> start(
            KafkaApis apis, AppendOrder order, Consumer<String> onUnreadable, long baseBytes, int entries) {
        // The parsed list entries may use what the request's bytes leave of MAX_BYTES, but at least an eighth of the
        // request's size. That minimum lets even the largest produce request list its partitions.
        int maxEntries = ListEntries.within(Math.max(MAX_BYTES - baseBytes, baseBytes / 8));
        long bytes = baseBytes + ListEntries.bytes(Math.min(entries, maxEntries) - ListEntries.FREE);
        var reserved = new CompletableFuture<Void>();
        if (frame.memory().reserve(bytes, bytes, () -> reserved.complete(null))) {
            reserved.complete(null);
        }
        return reserved.thenCompose(granted -> apis.bulk().supply(BulkRequest.class, () -> {
                    if (disconnected.isDone()) {
                        return CompletableFuture.completedFuture(Reply.NONE);
                    }
                    RequestParser.Parsed parsed;
                    try {
                        parsed = frame.parse(context, maxEntries);
                    } catch (RuntimeException e) {
                        onUnreadable.accept(String.valueOf(e.getMessage()));
                        return CompletableFuture.completedFuture(Reply.CLOSE);
                    }
                    int charged = Math.min(maxEntries, chargedEntries(context.header.apiKey(), parsed.entries()));
                    if (charged > entries) {
                        return start(apis, order, onUnreadable, baseBytes, charged);
                    }
                    frame.memory().resize(baseBytes + ListEntries.bytes(charged - ListEntries.FREE));
                    return handle(apis, new KafkaRequest(context, parsed.body(), order));
                }))
                .thenCompose(reply -> reply);
    }

    private CompletableFuture<Reply> handle(KafkaApis apis, KafkaRequest request) {
        CompletableFuture<Reply> reply = apis.handle(List.of(request)).get(0);
        if (request.endsWithConnection()) {
            disconnected.thenRun(() -> reply.cancel(false));
        } else if (!reply.isDone()) {
            frame.memory().pin();
        }
        return reply.exceptionally(request::failed);
    }

    /**
     * Skips the request if it has not started. A started request is cancelled if
     * {@link KafkaRequest#endsWithConnection} is true.
     */
    void onDisconnect() {
        disconnected.complete(null);
    }
}
