package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.LeaderSearch;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.client.internal.routing.TopicEnd;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.ByteArrays;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Sends the batches of one partition. It moves batches that are ready from the {@link PartitionBuffer} to the
 * {@link PartitionLane}, and sends them when the lane allows. After a failure, it searches for the new leader.
 *
 * <p>Confined to the sender's loop, except for {@link #buffer}, {@link #signal}, {@link #updateTopic} and
 * {@link #hasLeader}.
 */
final class PartitionSender {
    /** The operations that the {@link RecordSender} provides. They are called on the sender's event loop. */
    interface Owner {
        /**
         * Sends batches to the node in one request.
         *
         * @param encoded the bytes of each batch
         */
        void send(NodeAddress node, PartitionSender sender, List<ProducerBatch> batches, List<ByteBuffer> encoded);

        /** Runs the task after the delay. */
        void later(long delayNanos, Runnable task);

        /**
         * Obtains a producer identity and passes it to {@link #begin}. If {@code fresh} is set, a new identity is
         * allocated; otherwise the producer's initial identity is used. A transaction cannot change its identity, so in
         * a transaction this method calls {@link #failAll} if {@code fresh} is set.
         */
        void findIdentity(PartitionSender sender, boolean fresh);

        void checkTopic(PartitionSender sender);

        void settled(ProducerBatch batch);

        /** Called when a batch was closed before it was full. */
        void batchClosedEarly(PartitionSender sender);

        /** Lets the sticky partitioner switch from this partition to the next one. */
        void leave(PartitionSender sender);
    }

    /** The size limit of a request. It equals the size up to which a leader combines batches into one Raft entry. */
    private static final int MAX_REQUEST_BYTES = 1 << 20;

    private static final long NO_REPLICAS_BACKOFF_NANOS = 50_000_000;

    private final PartitionId partition;
    private final int configuredBatchBytes;
    private final PartitionBuffer buffer;
    private final PartitionLane lane;
    private final LeaderSearch search;
    private final ClusterRouter router;
    private final Owner owner;
    private final LingerPolicy linger;
    private final Queue<ProducerBatch> ended = new ArrayDeque<>();

    private final AtomicBoolean signalled = new AtomicBoolean();

    private volatile CachedTopic topic;
    private volatile boolean hasLeader;
    private @Nullable NodeAddress target;
    private long pausedUntilNanos;
    private boolean lingering;
    private boolean identityRequested;
    private boolean hadIdentity;

    PartitionSender(
            CachedTopic topic,
            int number,
            ProducerSettings settings,
            ByteArrays arrays,
            ClusterRouter router,
            Owner owner) {
        this.topic = topic;
        this.partition = topic.partitionId(number);
        this.configuredBatchBytes = settings.batchBytes();
        long deliveryTimeoutNanos = settings.deliveryTimeout().toNanos();
        this.linger = new LingerPolicy(settings.linger().toNanos(), deliveryTimeoutNanos);
        this.buffer = new PartitionBuffer(
                settings.compression(), batchBytes(configuredBatchBytes, topic), arrays, deliveryTimeoutNanos);
        this.lane = new PartitionLane(topic.name() + "/" + number, settings.maxInFlight(), ended::add);
        this.search = router.searchLeader(partition);
        this.router = router;
        this.owner = owner;
        this.pausedUntilNanos = router.clock().nanoTime();
    }

    /**
     * Returns the batch size, capped at the topic's {@code max.message.bytes}. A single record above that limit is
     * still sent, and is refused by the node.
     */
    private static int batchBytes(int wanted, CachedTopic topic) {
        int limit = topic.maxMessageBytes();
        // The batch must still fit the limit after the leader has compressed it. Leave headroom, because snappy can
        // enlarge incompressible data by a sixth.
        int headroom = topic.isCompressedByLeader() ? limit / 6 + 64 : 0;
        return Math.max(RecordBatch.HEADER_BYTES, Math.min(wanted, limit - headroom));
    }

    PartitionBuffer buffer() {
        return buffer;
    }

    /**
     * Updates the cached topic, whose limits or partition count may have changed. Called for each record, from any
     * thread.
     */
    @SuppressWarnings("ReferenceEquality") // Comparing references is cheap; equals would compare every partition.
    void updateTopic(CachedTopic latest) {
        if (latest != topic) {
            topic = latest;
            buffer.batchBytes(batchBytes(configuredBatchBytes, latest));
        }
    }

    /** Returns whether a leader has acknowledged a batch since the last leader failure. */
    boolean hasLeader() {
        return hasLeader;
    }

    CachedTopic topic() {
        return topic;
    }

    PartitionId partition() {
        return partition;
    }

    /**
     * Requests a wakeup, from any thread. Returns true if no wakeup was pending yet; the caller must then schedule
     * {@link #signalled}.
     */
    boolean signal() {
        return signalled.compareAndSet(false, true);
    }

    void signalled() {
        signalled.set(false);
        pump();
    }

    boolean isIdle() {
        return lane.isEmpty() && buffer.openAgeNanos(0) < 0;
    }

    boolean sendsTo(NodeAddress node) {
        return node.equals(target);
    }

    /**
     * Closes the open batch if its linger time has elapsed, and fails batches whose deadline has passed. Then sends the
     * batches that {@link PartitionLane} allows, and completes the futures of batches that have succeeded or failed.
     */
    void pump() {
        long now = router.clock().nanoTime();
        collect(now);
        // The process may have been suspended since the last periodic sweep. Expire batches here too, so that none is
        // sent after its deadline.
        lane.expire(now);
        sendAll(now);
        // Switch the sticky partition before completing the futures. A callback may send the next record at once, and
        // that record should go to the new partition.
        if (isIdle()) {
            owner.leave(this);
        }
        while (!ended.isEmpty()) {
            owner.settled(ended.remove());
        }
    }

    /**
     * Sends all buffered batches, including the open one. Runs {@code whenSettled} when they have all succeeded or
     * failed.
     */
    void flush(Runnable whenSettled) {
        buffer.closeOpen();
        moveClosed();
        lane.newest().ifPresentOrElse(batch -> batch.whenSettled(whenSettled), whenSettled);
        pump();
    }

    private void collect(long now) {
        moveClosed();
        long age = buffer.openAgeNanos(now);
        if (age < 0) {
            return;
        }
        long due = linger.dueNanos(lane);
        boolean othersInFlight = !lane.isEmpty();
        if (buffer.closeOpen(due, now)) {
            moveClosed();
            if (othersInFlight) {
                owner.leave(this);
            } else {
                owner.batchClosedEarly(this);
            }
        } else if (lane.hasRoom() && !lingering) {
            lingering = true;
            owner.later(due - age, this::lingered);
        }
    }

    private void lingered() {
        lingering = false;
        pump();
    }

    private void moveClosed() {
        for (ProducerBatch batch = buffer.takeClosed(); batch != null; batch = buffer.takeClosed()) {
            lane.add(batch);
        }
    }

    private void sendAll(long now) {
        if (lane.isEmpty() || now - pausedUntilNanos < 0) {
            return;
        }
        if (lane.needsIdentity() && !identityRequested) {
            identityRequested = true;
            owner.findIdentity(this, hadIdentity);
        }
        NodeAddress node = target;
        if (node == null) {
            node = search.target().orElse(null);
            target = node;
        }
        if (node == null) {
            router.metadata().refreshSoon();
            pause(NO_REPLICAS_BACKOFF_NANOS);
            return;
        }
        for (List<ProducerBatch> next = lane.nextToSend(MAX_REQUEST_BYTES);
                !next.isEmpty();
                next = lane.nextToSend(MAX_REQUEST_BYTES)) {
            send(next, node, now);
        }
    }

    private void send(List<ProducerBatch> batches, NodeAddress node, long now) {
        List<ProducerBatch> sent = new ArrayList<>();
        List<ByteBuffer> encoded = new ArrayList<>();
        for (ProducerBatch batch : batches) {
            batch.sentAt(now);
            ByteBuffer bytes;
            try {
                bytes = batch.encode();
            } catch (Throwable e) {
                // Encoding can fail if the codec's native library is missing or memory is exhausted. This fails the
                // batch permanently.
                lane.refused(batch, batch.attempts, notEncoded(e));
                break;
            }
            if (bytes.remaining() > RecordBatch.MAX_BYTES) {
                // Failing this batch also requeues the batches that follow it in the request, so the loop can stop
                // here.
                lane.refused(batch, batch.attempts, tooLarge(bytes.remaining()));
                break;
            }
            sent.add(batch);
            encoded.add(bytes);
        }
        if (!sent.isEmpty()) {
            owner.send(node, this, sent, encoded);
        }
    }

    private Failure notEncoded(Throwable why) {
        return Failure.of(
                ErrorCode.UNSUPPORTED_BATCH,
                "a batch for " + topic.name() + "/" + partition.partition() + " could not be encoded: " + why);
    }

    private Failure tooLarge(int bytes) {
        return Failure.of(
                ErrorCode.RECORD_TOO_LARGE,
                "a batch of " + bytes + " bytes for " + topic.name() + "/" + partition.partition()
                        + " exceeds the limit of all nodes, " + RecordBatch.MAX_BYTES);
    }

    void begin(ProducerIdentity identity) {
        identityRequested = false;
        hadIdentity = true;
        lane.begin(identity);
        pump();
    }

    void appended(NodeAddress node, ProducerBatch batch, int attempt, long baseOffset, boolean duplicate) {
        lane.appended(batch, attempt, baseOffset, duplicate);
        if (node.equals(target)) {
            hasLeader = true;
            search.succeeded(node);
        }
        pump();
    }

    void refused(NodeAddress node, ProducerBatch batch, int attempt, Failure failure) {
        switch (lane.refused(batch, attempt, failure)) {
            case CONTINUE -> {}
            case PAUSE -> pause(search.busy());
            case FIND_LEADER -> moveFrom(node, failure);
            case CHECK_TOPIC -> {
                moveFrom(node, failure);
                owner.checkTopic(this);
            }
        }
        pump();
    }

    /** Handles the loss of the connection to the node. */
    void onDisconnect(NodeAddress node, Failure failure) {
        lane.onDisconnect(failure);
        moveFrom(node, failure);
        pump();
    }

    private void moveFrom(NodeAddress node, Failure failure) {
        hasLeader = false;
        target = null;
        pause(search.failed(node, failure.leader()));
        router.metadata().refreshSoon();
    }

    private void pause(long nanos) {
        pausedUntilNanos = router.clock().nanoTime() + nanos;
        if (nanos > 0) {
            owner.later(nanos, this::pump);
        }
    }

    /**
     * Called periodically to fail batches whose deadline has passed. Returns whether the leader is stalled, that is, a
     * batch has been in flight for longer than {@code stallNanos}. In that case the sender switches to a newer leader,
     * if one is known.
     */
    boolean sweep(long stallNanos) {
        long now = router.clock().nanoTime();
        boolean stalled = lane.oldestInFlight()
                .filter(batch -> now - batch.sentAtNanos() > stallNanos)
                .isPresent();
        NodeAddress node = target;
        if (stalled && node != null && search.newerThan(node).isPresent()) {
            lane.onDisconnect();
            hasLeader = false;
            target = null;
        }
        pump();
        return stalled;
    }

    /** Fails all batches and accepts no more records, because the partition no longer exists. */
    void fail(Failure failure) {
        buffer.closeForAppends();
        failAll(failure);
    }

    /** Fails all buffered and in-flight batches. */
    void failAll(Failure failure) {
        identityRequested = false;
        buffer.closeOpen();
        moveClosed();
        lane.failAll(failure);
        pump();
    }

    static Failure ended(CachedTopic topic, TopicEnd how) {
        return how.failure(topic, "send again: it will go to the new topic");
    }
}
