package io.raftlog.broker.listener.grpc;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.raftlog.common.DaemonThreads;
import io.raftlog.protocol.v1.BrokerGrpc;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the duration and memory of gRPC calls, to protect against callers that send slowly or never read the response.
 * A unary call must finish within a time limit, including the time that the caller takes to read. Buffered bytes
 * (partial requests and unsent responses) are limited per connection and in total. A call that exceeds a limit is
 * cancelled.
 *
 * <p>Fetch responses are limited by {@code fetch.memory.bytes} instead. Streams send only while their caller reads.
 *
 * <p>Thread-safe.
 */
final class CallLimits extends ServerStreamTracer.Factory implements AutoCloseable {
    private static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);
    private static final long MAX_CONNECTION_BYTES = 64 << 20;
    private static final long MIN_TOTAL_LIMIT_BYTES = 128 << 20;
    /** A connection that buffers at most this many bytes is exempt from the total limit. */
    private static final long FAIR_SHARE_BYTES = 1 << 20;

    private final Duration timeout;
    private final long maxConnectionBytes;
    private final long maxTotalBytes;
    private final AtomicLong totalBuffered = new AtomicLong();
    private final Map<SocketAddress, Connection> connections = new ConcurrentHashMap<>();
    private final ScheduledThreadPoolExecutor scheduler =
            new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raftlog-call-limits"));

    /** A connection with at least one call. */
    private static final class Connection {
        private final AtomicLong buffered = new AtomicLong();
        /** The number of open calls. Changed only inside the atomic operations of {@code connections}. */
        private int calls;
    }

    CallLimits() {
        this(
                CALL_TIMEOUT,
                MAX_CONNECTION_BYTES,
                Math.max(MIN_TOTAL_LIMIT_BYTES, Runtime.getRuntime().maxMemory() / 4));
    }

    CallLimits(Duration timeout, long maxConnectionBytes, long maxTotalBytes) {
        this.timeout = timeout;
        this.maxConnectionBytes = maxConnectionBytes;
        this.maxTotalBytes = maxTotalBytes;
        // Nearly every timeout is cancelled, and must not stay in the queue until it is due.
        scheduler.setRemoveOnCancelPolicy(true);
    }

    /** Returns the total size of all partial requests and unsent responses, in bytes. */
    long buffered() {
        return totalBuffered.get();
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
        return new Call();
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }

    /** Tracks one call. Its fields are guarded by its own lock. */
    private final class Call extends ServerStreamTracer {
        private Context.@Nullable CancellableContext context;
        private @Nullable SocketAddress caller;
        private @Nullable Connection connection;
        private @Nullable Future<?> timeoutTask;
        private boolean countsResponses;
        private boolean closed;
        private long buffered;
        /** Bytes of the message that is being received. */
        private long received;

        @Override
        public synchronized Context filterContext(Context parent) {
            Context.CancellableContext cancellable = parent.withCancellation();
            context = cancellable;
            return cancellable;
        }

        @Override
        public synchronized void serverCallStarted(ServerCallInfo<?, ?> call) {
            if (closed) {
                return;
            }
            SocketAddress from = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            if (from != null) {
                connection = connections.compute(from, (address, known) -> {
                    Connection entry = known == null ? new Connection() : known;
                    entry.calls++;
                    entry.buffered.addAndGet(buffered);
                    return entry;
                });
                caller = from;
            }
            MethodDescriptor<?, ?> method = call.getMethodDescriptor();
            if (method.getType() == MethodDescriptor.MethodType.UNARY) {
                countsResponses = !method.getFullMethodName()
                        .equals(BrokerGrpc.getFetchMethod().getFullMethodName());
                timeoutTask = scheduleTimeout(() -> cancel("timed out after " + timeout.toSeconds() + " s"));
            }
        }

        private @Nullable Future<?> scheduleTimeout(Runnable action) {
            try {
                return scheduler.schedule(action, timeout.toMillis(), TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException stopping) {
                return null;
            }
        }

        @Override
        public synchronized void inboundWireSize(long bytes) {
            received += bytes;
            addBuffered(bytes);
        }

        @Override
        public synchronized void inboundMessageRead(int number, long wireSize, long uncompressedSize) {
            addBuffered(-received);
            received = 0;
        }

        @Override
        public synchronized void outboundWireSize(long bytes) {
            if (countsResponses) {
                addBuffered(bytes);
            }
        }

        private void addBuffered(long bytes) {
            if (closed) {
                return;
            }
            buffered += bytes;
            long total = totalBuffered.addAndGet(bytes);
            long ofConnection = connection == null ? 0 : connection.buffered.addAndGet(bytes);
            if (bytes > 0
                    && (ofConnection > maxConnectionBytes
                            || (total > maxTotalBytes && ofConnection > FAIR_SHARE_BYTES))) {
                cancel("its connection has " + ofConnection + " bytes buffered here");
            }
        }

        /**
         * Cancels the call as if its deadline had passed. gRPC then resets the stream, even if data is still waiting to
         * be sent.
         */
        private synchronized void cancel(String reason) {
            if (context != null) {
                context.cancel(new TimeoutException(reason));
            }
        }

        @Override
        public synchronized void streamClosed(Status status) {
            closed = true;
            totalBuffered.addAndGet(-buffered);
            if (connection != null && caller != null) {
                connection.buffered.addAndGet(-buffered);
                connections.computeIfPresent(caller, (address, known) -> --known.calls == 0 ? null : known);
            }
            if (timeoutTask != null) {
                timeoutTask.cancel(false);
            }
            if (context != null) {
                context.cancel(null);
            }
        }
    }
}
