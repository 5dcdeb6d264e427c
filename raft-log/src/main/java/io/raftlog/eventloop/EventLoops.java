package io.raftlog.eventloop;

import com.google.common.collect.Streams;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The event loops of a node. The <em>data loops</em> serve the clients' connections, the Raft connections and the partitions' replicas. The
 * metadata's replica has a loop of its own, and so has the other traffic between nodes. So neither waits behind records.
 *
 * <p>Thread-safe. The loops end when their last user has released them.
 */
public final class EventLoops {
    private static final long SHUTDOWN_TIMEOUT_MS = 500;

    private final EventLoopGroup data;
    private final List<Loop> dataLoops;
    private final EventLoop metadata = single("raftlog-metadata");
    private final EventLoop peers = single("raftlog-peers");
    private final AtomicInteger users = new AtomicInteger(1);
    private final AtomicInteger replicas = new AtomicInteger();

    /** @param count the number of data loops */
    public EventLoops(int count) {
        var standbys = new DefaultThreadFactory("raftlog-standby", true);
        this.data =
                new MultiThreadIoEventLoopGroup(
                        count, new DefaultThreadFactory("raftlog-loop", true), NioIoHandler.newFactory()) {
                    @Override
                    protected IoEventLoop newChild(Executor thread, IoHandlerFactory io, Object... unused) {
                        return new Loop(this, thread, io, standbys);
                    }
                };
        this.dataLoops = Streams.stream(data).map(Loop.class::cast).toList();
    }

    /** One data loop for two processors. The others serve the kernel's network and disk work, the pools and the collector. */
    public static int countFor(int processors) {
        return Math.max(1, processors / 2);
    }

    private static EventLoop single(String name) {
        return new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory(name, true), NioIoHandler.newFactory())
                .next();
    }

    /** The data loop that this thread runs, if any. A task for it wakes no thread. */
    public static Optional<ScheduledExecutorService> current() {
        return Loop.CURRENT.isBound() ? Optional.of(Loop.CURRENT.get()) : Optional.empty();
    }

    /** Whether this thread runs any event loop, or stands by for one. */
    public static boolean isLoopThread() {
        return Thread.currentThread() instanceof FastThreadLocalThread;
    }

    public EventLoopGroup data() {
        return data;
    }

    public EventLoop metadata() {
        return metadata;
    }

    /** The loop for handshakes, heartbeats, calls and streams between nodes. */
    public EventLoop peers() {
        return peers;
    }

    /** The data loop for a partition's replica. Replicas get the loops in turn. */
    public EventLoop nextForReplica() {
        return dataLoops.get(Math.floorMod(replicas.getAndIncrement(), dataLoops.size()));
    }

    /**
     * Runs disk I/O once a data loop has read its sockets and run its tasks, so that one call covers all that they have queued.
     *
     * @param isShort asked at that time. If so, the loop's thread does the I/O itself
     * @param otherwise does the I/O if the loop does not
     */
    public void afterIteration(Runnable io, BooleanSupplier isShort, Executor otherwise) {
        Loop loop = Loop.CURRENT.orElse(dataLoops.getFirst());
        try {
            loop.afterIteration(io, isShort, otherwise);
        } catch (RejectedExecutionException ended) {
            otherwise.execute(io);
        }
    }

    /** Adds a user, which must call {@link #release}. The creator is the first. */
    public EventLoops retain() {
        users.incrementAndGet();
        return this;
    }

    /** Does not wait for the loops to end. */
    public void release() {
        if (users.decrementAndGet() == 0) {
            Stream.of(data, metadata, peers)
                    .forEach(group -> group.shutdownGracefully(0, SHUTDOWN_TIMEOUT_MS, TimeUnit.MILLISECONDS));
        }
    }
}
