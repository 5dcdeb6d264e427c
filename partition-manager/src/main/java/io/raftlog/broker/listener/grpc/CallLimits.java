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
 * Cancels calls that would last for ever or fill the memory, such as those of callers that send a request byte by byte
 * or do not read the response. A unary call must end within a time limit, including the time the caller takes to read.
 * The bytes that are buffered for callers, as partial requests and unsent responses, are limited per connection and in
 * total; the call that exceeds a limit is cancelled.
 *
 * <p>Fetch responses are limited by {@code fetch.memory.bytes} instead. Streams send only while their caller reads.
 *
 * <p>Thread-safe.
 */
final class CallLimits extends ServerStreamTracer.Factory implements AutoCloseable {
    private static final Duration LONGEST_CALL = Duration.ofMinutes(1);
    private static final long MOST_OF_ONE_CONNECTION = 64 << 20;
    private static final long LEAST_IN_ALL = 128 << 20;
    /** If the total is exceeded, connections with no more than this are not cancelled. */
    private static final long FAIR = 1 << 20;

    private final Duration longest;
    private final long mostOfOneConnection;
    private final long mostInAll;
    private final AtomicLong heldInAll = new AtomicLong();
    private final Map<SocketAddress, Connection> connections = new ConcurrentHashMap<>();
    private final ScheduledThreadPoolExecutor clock =
            new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raftlog-call-limits"));

    /** A connection with at least one call. */
    private static final class Connection {
        private final AtomicLong held = new AtomicLong();
        /** Changed only inside the map's atomic operations. */
        private int calls;
    }

    CallLimits() {
        this(
                LONGEST_CALL,
                MOST_OF_ONE_CONNECTION,
                Math.max(LEAST_IN_ALL, Runtime.getRuntime().maxMemory() / 4));
    }

    CallLimits(Duration longest, long mostOfOneConnection, long mostInAll) {
        this.longest = longest;
        this.mostOfOneConnection = mostOfOneConnection;
        this.mostInAll = mostInAll;
        // Nearly every call ends long before its time limit.
        clock.setRemoveOnCancelPolicy(true);
    }

    /** Partial requests and unsent responses, in bytes. */
    long held() {
        return heldInAll.get();
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
        return new Call();
    }

    @Override
    public void close() {
        clock.shutdownNow();
    }

    /** Guarded by its own lock. */
    private final class Call extends ServerStreamTracer {
        private Context.@Nullable CancellableContext context;
        private @Nullable SocketAddress caller;
        private @Nullable Connection connection;
        private @Nullable Future<?> end;
        private boolean answersCount;
        private boolean closed;
        private long held;
        /** Bytes of the message that is being received. */
        private long received;

        @Override
        public synchronized Context filterContext(Context given) {
            Context.CancellableContext cancellable = given.withCancellation();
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
                    Connection one = known == null ? new Connection() : known;
                    one.calls++;
                    one.held.addAndGet(held);
                    return one;
                });
                caller = from;
            }
            MethodDescriptor<?, ?> method = call.getMethodDescriptor();
            if (method.getType() == MethodDescriptor.MethodType.UNARY) {
                answersCount = !method.getFullMethodName()
                        .equals(BrokerGrpc.getFetchMethod().getFullMethodName());
                end = later(() -> breakOff("not over after " + longest.toSeconds() + " s"));
            }
        }

        private @Nullable Future<?> later(Runnable action) {
            try {
                return clock.schedule(action, longest.toMillis(), TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException stopping) {
                return null;
            }
        }

        @Override
        public synchronized void inboundWireSize(long bytes) {
            received += bytes;
            hold(bytes);
        }

        @Override
        public synchronized void inboundMessageRead(int number, long wireSize, long uncompressedSize) {
            hold(-received);
            received = 0;
        }

        @Override
        public synchronized void outboundWireSize(long bytes) {
            if (answersCount) {
                hold(bytes);
            }
        }

        private void hold(long bytes) {
            if (closed) {
                return;
            }
            held += bytes;
            long inAll = heldInAll.addAndGet(bytes);
            long ofConnection = connection == null ? 0 : connection.held.addAndGet(bytes);
            if (bytes > 0 && (ofConnection > mostOfOneConnection || (inAll > mostInAll && ofConnection > FAIR))) {
                breakOff("its connection has " + ofConnection + " bytes buffered here");
            }
        }

        /** gRPC resets the stream of a call at its deadline, even if data is still waiting to be sent. */
        private synchronized void breakOff(String why) {
            if (context != null) {
                context.cancel(new TimeoutException(why));
            }
        }

        @Override
        public synchronized void streamClosed(Status status) {
            closed = true;
            heldInAll.addAndGet(-held);
            if (connection != null && caller != null) {
                connection.held.addAndGet(-held);
                connections.computeIfPresent(caller, (address, known) -> --known.calls == 0 ? null : known);
            }
            if (end != null) {
                end.cancel(false);
            }
            if (context != null) {
                context.cancel(null);
            }
        }
    }
}
