package io.raftlog.broker.listener.grpc;

import io.grpc.Context;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.api.ClientQuotas.Direction;
import io.raftlog.broker.api.ClientQuotas.Pacer;
import io.raftlog.broker.runtime.ListEntries;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool.Slot;
import java.time.Duration;
import java.util.Iterator;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Charges one gRPC call to the node's budgets: one call slot, and leases of memory. Each request message has a lease
 * from its first byte until the call ends, unless the handler takes the lease over. All responses that the caller has
 * not read yet share one more lease.
 *
 * <p>Confined to the connection's event loop, except for the {@link ServerStreamTracer} callbacks and the methods that
 * request handlers call.
 */
final class CallBudget extends ServerStreamTracer {
    /** What a call needs from its connection. */
    interface Connection {
        /** @param paused whether the call's handler applies back-pressure, so that the caller cannot make progress */
        Lease newRequest(BooleanSupplier paused);

        /**
         * Charges the received bytes of a message to its lease. Stops reading from the connection until the memory pool
         * has room for them.
         */
        void reserve(Lease lease, long received, long total);

        void markActive();

        /** See {@link Slot#assignTo}. Thread-safe. */
        void assignTo(String principal);

        /** The pacer that all calls of the connection share. Thread-safe. */
        Pacer pacer(Direction direction);

        /** The connection's event loop. */
        ScheduledExecutorService timer();
    }

    private static final Context.Key<CallBudget> CURRENT = Context.key("raftlog-call");

    /** A message begins with a compression flag and a four-byte length. */
    private static final int PREFIX_BYTES = 5;

    /** The estimated heap overhead of a small message, in addition to its serialized bytes. */
    private static final int OVERHEAD_BYTES = 512;

    /** The estimated heap overhead of each HTTP/2 frame that gRPC buffers. It matters only for small frames. */
    private static final int FRAME_OVERHEAD_BYTES = 160;

    private static final int SMALL_FRAME_BYTES = 1 << 10;

    /**
     * {@link #FRAME_OVERHEAD_BYTES} is charged for at most this many small frames, because gRPC merges them once it has
     * buffered this many.
     */
    private static final int MAX_SMALL_FRAMES = 1_000;

    /** A lease grows in steps of this size, so that most frames need no lock. */
    private static final int STEP_BYTES = 256 << 10;

    private final Connection connection;
    private final Slot slot;
    private final Lease response;
    private final boolean streaming;

    /**
     * The memory leases of received messages, oldest first. A lease leaves the queue when the handler takes ownership
     * of it.
     */
    private final Queue<Lease> requests = new ConcurrentLinkedQueue<>();

    /**
     * The number of messages that the handler has retained, for example while they wait for a quorum. The handler may
     * apply back-pressure meanwhile, so the caller does not count as stalled.
     */
    private final AtomicInteger retained = new AtomicInteger();

    /**
     * The response bytes that gRPC may still hold. Each response adds its size, and {@link #flushed} subtracts the
     * bytes that were sent.
     */
    private final AtomicLong responseBytes = new AtomicLong();

    /** The number of responses since the last {@link #flushed}. */
    private final AtomicLong responseCount = new AtomicLong();

    /**
     * How far the flow-control window would exceed its initial size if nothing had been sent since the last
     * {@link #flushed}. The difference from the real window gives the bytes that were sent.
     */
    private long windowGrowth;

    private volatile Context.@Nullable CancellableContext context;
    private @Nullable Future<?> timeout;
    private boolean hasMessage;

    // The state of the message that is being received.
    private @Nullable Lease receiving;
    private int prefixBytes;
    private long length;
    private long filled;
    private int smallFrames;

    CallBudget(Connection connection, Slot slot, Lease response, boolean streaming) {
        this.connection = connection;
        this.slot = slot;
        this.response = response;
        this.streaming = streaming;
    }

    /** Returns the budget of the call whose handler runs on this thread. */
    static CallBudget current() {
        return Objects.requireNonNull(CURRENT.get());
    }

    /** Counts the call and its connection towards the share of the caller, if that has logged in. */
    void assignTo(Caller caller) {
        if (!caller.isAnonymous()) {
            slot.assignTo(caller.principal());
            connection.assignTo(caller.principal());
        }
    }

    Pacer pacer(Direction direction) {
        return connection.pacer(direction);
    }

    /** Runs an action, which must not block, when a call with this delay should ask its {@link #pacer} again. */
    void afterPause(Duration delay, Runnable action) {
        connection.timer().schedule(action, ClientQuotas.nextCheck(delay).toNanos(), TimeUnit.NANOSECONDS);
    }

    /** The lease for records that a handler reads into the response. */
    Lease response() {
        return response;
    }

    /**
     * Counts the messages that have begun to arrive, and that the handler has not retained yet. The count ends at
     * {@code maxCount}, or with the message that reaches {@code maxBytes}.
     */
    int bufferedRequests(int maxCount, long maxBytes) {
        int count = 0;
        long bytes = 0;
        for (Iterator<Lease> each = requests.iterator();
                each.hasNext() && count < maxCount && bytes < maxBytes;
                count++) {
            bytes += each.next().bytes();
        }
        return count;
    }

    /**
     * Keeps the memory of the current request message charged until {@code done} completes, even if the call ends
     * first.
     */
    <T> CompletableFuture<T> retainRequestUntil(CompletableFuture<T> done) {
        Lease request = requests.poll();
        if (request != null) {
            request.pin();
            retained.incrementAndGet();
            done.whenComplete((result, failure) -> {
                retained.decrementAndGet();
                request.release();
            });
        }
        return done;
    }

    /**
     * Charges the memory for list entries to the lease of the message that is being parsed. Returns false if there is
     * no room, or the call has ended.
     */
    boolean tryCountEntries(int entries) {
        long bytes = ListEntries.bytes(entries - ListEntries.FREE);
        Lease request = requests.peek();
        if (request == null) {
            return false;
        }
        if (entries <= ListEntries.CONTROL) {
            request.resize(request.bytes() + bytes);
        } else if (!request.tryAcquire(bytes)) {
            return false;
        }
        if (!requests.contains(request)) {
            request.release(); // The call has ended meanwhile.
            return false;
        }
        return true;
    }

    /**
     * Charges the payload of a DATA frame to the memory of the call's requests. A frame may contain parts of several
     * messages.
     */
    void received(byte[] frame) {
        smallFrames += frame.length < SMALL_FRAME_BYTES && smallFrames < MAX_SMALL_FRAMES ? 1 : 0;
        int at = 0;
        while (at < frame.length) {
            for (; prefixBytes < PREFIX_BYTES && at < frame.length; prefixBytes++, at++) {
                length = prefixBytes == 0 ? 0 : length << Byte.SIZE | Byte.toUnsignedInt(frame[at]);
            }
            if (prefixBytes == PREFIX_BYTES) {
                int bytes = (int) Math.min(frame.length - at, length - filled);
                at += bytes;
                receivedBody(bytes);
            }
        }
    }

    private void receivedBody(int bytes) {
        if (receiving == null) {
            receiving = connection.newRequest(() -> retained.get() > 0);
            requests.add(receiving);
        }
        filled += bytes;
        receiving.progress(bytes);
        // Reserve no more memory than the request size limit. gRPC refuses a longer message once it reads the length
        // prefix. Until then, flow control limits how much of the message arrives.
        long body = Math.min(length, GrpcListener.MAX_REQUEST_BYTES);
        long overhead = Math.max(OVERHEAD_BYTES, (long) smallFrames * FRAME_OVERHEAD_BYTES);
        if (!streaming && !hasMessage && body <= NodeBudgets.CONTROL_REQUEST_BYTES && overhead == OVERHEAD_BYTES) {
            receiving.resize(body + overhead);
        } else if (filled + overhead > receiving.bytes()) {
            connection.reserve(
                    receiving, Math.min(body, filled + Math.min(filled, STEP_BYTES)) + overhead, body + overhead);
        }
        if (filled == length) {
            receiving = null;
            prefixBytes = 0;
            filled = 0;
            smallFrames = 0;
            hasMessage = true;
            slot.markActive(true);
            connection.markActive();
        }
    }

    /** Whether a complete request has arrived. */
    boolean hasMessage() {
        return hasMessage;
    }

    @Override
    public void outboundWireSize(long bytes) {
        responseCount.incrementAndGet();
        responseBytes.addAndGet(PREFIX_BYTES + bytes);
    }

    /** Whether gRPC may still hold response bytes of this call. */
    boolean hasResponse() {
        return responseBytes.get() > 0;
    }

    /**
     * Charges the responses that HTTP/2 flow control holds back to the memory pool for responses. {@code sentBytes}
     * were sent since the last flush.
     */
    void blocked(long sentBytes) {
        response.progress(sentBytes);
        response.resize(Math.max(response.bytes(), responseBytes.get() + FRAME_OVERHEAD_BYTES * responseCount.get()));
    }

    /** Records a WINDOW_UPDATE of the caller. */
    void windowUpdated(int increment) {
        windowGrowth += increment;
    }

    /**
     * Releases the memory that was reserved for the responses that a streaming call has sent. Called after a flush, but
     * only if none of the call's data is waiting for flow control. Only bytes that have consumed the flow-control
     * window count as sent, because another response may still be queued for the event loop.
     *
     * @param growth the stream's flow-control window minus its initial size
     */
    void flushed(long growth) {
        if (streaming) {
            responseBytes.addAndGet(growth - windowGrowth);
            windowGrowth = growth;
            responseCount.set(0);
            response.resize(0);
        }
    }

    @Override
    public Context filterContext(Context parent) {
        Context.CancellableContext cancellable = parent.withValue(CURRENT, this).withCancellation();
        context = cancellable;
        return cancellable;
    }

    /** @param task calls {@link #timeOut}; cancelled when the call ends */
    void expireWith(Future<?> task) {
        timeout = task;
    }

    /** Cancels the call as if its deadline had passed. gRPC then resets the stream, even if data waits to be sent. */
    void timeOut() {
        cancel(new TimeoutException("the call has reached its time limit"));
    }

    @Override
    public void streamClosed(Status status) {
        cancel(null);
    }

    private void cancel(@Nullable Throwable cause) {
        Context.CancellableContext cancellable = context;
        if (cancellable != null) {
            cancellable.cancel(cause);
        }
    }

    /** Called when the HTTP/2 stream has closed. */
    void release() {
        if (timeout != null) {
            timeout.cancel(false);
        }
        for (Lease request = requests.poll(); request != null; request = requests.poll()) {
            request.release();
        }
        response.release();
        slot.release();
    }
}
