package io.raftlog.raft.simulation;

import io.raftlog.raft.RemoteFailureException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The connections between simulated hosts, with the guarantees of TCP. A connection keeps its order, and loses only a suffix of its frames.
 * Those of a closed connection may still arrive, even after those of its successor, or after the sender's crash.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
public final class Network {
    /** Handles the calls that reach a host. */
    @FunctionalInterface
    public interface Port {
        CompletableFuture<ByteString> handle(int callerId, String kind, ByteString request);
    }

    private record Link(int from, int to) {}

    private final Scheduler scheduler;
    private final Frames observer;
    private final IntFunction<Node> nodes;
    private final List<Connection> open = new ArrayList<>();
    private final Map<Link, Long> cutUntilNanos = new HashMap<>();

    Network(Scheduler scheduler, Frames observer, IntFunction<Node> nodes) {
        this.scheduler = scheduler;
        this.observer = observer;
        this.nodes = nodes;
    }

    /** Opens the port of the current process. */
    public static void listen(Port port) {
        Scheduler.current().port = port;
    }

    /** Sends a call of the current process. */
    public static CompletableFuture<ByteString> call(int nodeId, String kind, ByteString request) {
        SimulatedProcess caller = Scheduler.current();
        caller.requireAlive();
        return caller.node().cluster.network.connection(caller, nodeId).call(kind, request);
    }

    /** Closes the connections of the current process on which a reply is overdue. */
    public static void closeUnresponsive(Duration timeout) {
        SimulatedProcess caller = Scheduler.current();
        for (Connection each : List.copyOf(caller.node().cluster.network.open)) {
            if (each.caller == caller
                    && !each.waiting.isEmpty()
                    && caller.scheduler.nowNanos() - each.lastReplyNanos > timeout.toNanos()) {
                each.close();
            }
        }
    }

    private Connection connection(SimulatedProcess caller, int nodeId) {
        for (Connection each : open) {
            if (each.caller == caller && each.callee.node().id == nodeId) {
                return each;
            }
        }
        open.add(new Connection(caller, nodes.apply(nodeId).process));
        return open.getLast();
    }

    /** Holds back the frames in one direction. They arrive afterwards, unless their connection has timed out. */
    void cut(Node from, Node to, long nanos) {
        cutUntilNanos.put(new Link(from.id, to.id), scheduler.nowNanos() + nanos);
    }

    void heal() {
        cutUntilNanos.clear();
    }

    /** Closes each connection of a node, or only some. */
    void reset(Node node, boolean all) {
        for (Connection each : List.copyOf(open)) {
            if ((each.caller.node() == node || each.callee.node() == node) && (all || scheduler.chance.oneIn(2))) {
                each.close();
            }
        }
    }

    /** One direction of a connection. */
    private final class Pipe {
        private final Link link;
        private final SimulatedProcess receiver;
        private final ArrayDeque<Runnable> frames = new ArrayDeque<>();

        /** The time before which no frame arrives. */
        private long heldUntilNanos;

        Pipe(SimulatedProcess sender, SimulatedProcess receiver) {
            this.link = new Link(sender.node().id, receiver.node().id);
            this.receiver = receiver;
        }

        void send(Runnable frame) {
            frames.add(frame);
            receiver.after(scheduler.chance.frameNanos(), "socket", this::deliver);
        }

        private void deliver() {
            long heldNanos = Math.max(heldUntilNanos, cutUntilNanos.getOrDefault(link, 0L)) - scheduler.nowNanos();
            if (frames.isEmpty()) {
                return;
            }
            if (heldNanos > 0) {
                receiver.after(heldNanos, "socket", this::deliver);
            } else {
                frames.remove().run();
            }
        }

        /** Loses some of the last frames, and may delay the others. */
        void tear() {
            while (!frames.isEmpty() && scheduler.chance.oneIn(2)) {
                frames.removeLast();
            }
            heldUntilNanos = scheduler.nowNanos() + (scheduler.chance.oneIn(3) ? 0 : scheduler.chance.faultNanos());
        }
    }

    private final class Connection {
        private final SimulatedProcess caller;
        private final SimulatedProcess callee;
        private final Pipe requests;
        private final Pipe replies;
        private final List<CompletableFuture<ByteString>> waiting = new ArrayList<>();
        private long lastReplyNanos;

        Connection(SimulatedProcess caller, SimulatedProcess callee) {
            this.caller = caller;
            this.callee = callee;
            this.requests = new Pipe(caller, callee);
            this.replies = new Pipe(callee, caller);
        }

        CompletableFuture<ByteString> call(String kind, ByteString request) {
            Frames.Call call = observer.sent(caller.node(), callee.node(), kind, request);
            var reply = new CompletableFuture<ByteString>();
            if (waiting.isEmpty()) {
                lastReplyNanos = scheduler.nowNanos();
            }
            waiting.add(reply);
            Port port = callee.port;
            if (port == null || !callee.isAlive()) {
                close();
                return reply;
            }
            requests.send(() -> {
                scheduler.note(() -> "gets " + call);
                callee.stall(scheduler.chance.stallNanos());
                port.handle(caller.node().id, kind, request)
                        .whenComplete((bytes, failure) -> answer(call, reply, bytes, failure));
            });
            return reply;
        }

        private void answer(
                Frames.Call call,
                CompletableFuture<ByteString> reply,
                @Nullable ByteString bytes,
                @Nullable Throwable failure) {
            if (!callee.isAlive()) {
                return;
            }
            if (bytes == null) {
                scheduler.note(() -> "fails " + call);
            } else {
                observer.answered(call, bytes);
            }
            replies.send(() -> {
                @SuppressWarnings("UndefinedEquals") // A future equals only itself.
                boolean awaited = waiting.remove(reply);
                if (!awaited) {
                    return;
                }
                scheduler.note(() -> "gets the reply to " + call);
                lastReplyNanos = scheduler.nowNanos();
                if (bytes == null) {
                    reply.completeExceptionally(new RemoteFailureException(callee.toString(), String.valueOf(failure)));
                } else {
                    reply.complete(bytes);
                }
            });
        }

        void close() {
            open.remove(this);
            requests.tear();
            caller.after(scheduler.chance.frameNanos(), "socket closes", () -> {
                var broke = new IOException("the connection to " + callee + " broke");
                while (!waiting.isEmpty()) {
                    waiting.removeFirst().completeExceptionally(broke);
                }
            });
        }
    }
}
