package io.raftlog.raft;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Carries the traffic on the Raft port other than Raft's own messages: heartbeats, pre-votes, seeds and queries. This
 * traffic never shares a connection with appends, so neither delays the other. All calls to a node share one
 * connection, and each stream has its own.
 *
 * <p>Thread-safe.
 */
public interface PeerPort {
    /**
     * A kind of call or stream.
     *
     * @param name identifies the method on the wire
     * @param requests parses the messages of the node that calls or opens the stream
     * @param responses parses the messages of the node that serves the method
     * @param membersOnly whether the serving node refuses callers that it does not know as nodes of the cluster
     * @param sender returns the node that a call's request names as its sender. The call is refused if that is not the
     *     caller
     */
    record Method<Q extends Message, R extends Message>(
            String name,
            Parser<Q> requests,
            Parser<R> responses,
            boolean membersOnly,
            Optional<ToIntFunction<Q>> sender) {
        /** A method that only the nodes of the cluster may use. */
        public Method(String name, Parser<Q> requests, Parser<R> responses) {
            this(name, requests, responses, true, Optional.empty());
        }

        /** A method that any node with the cluster's id may use. */
        public static <Q extends Message, R extends Message> Method<Q, R> forAnyNode(
                String name, Parser<Q> requests, Parser<R> responses) {
            return new Method<>(name, requests, responses, false, Optional.empty());
        }

        public Method<Q, R> sentBy(ToIntFunction<Q> sender) {
            return new Method<>(name, requests, responses, membersOnly, Optional.of(sender));
        }
    }

    /**
     * One end of a stream, which sends messages of type {@code S} and receives messages of type {@code R}. After an
     * {@link IOException} the stream can only be closed.
     *
     * <p>Confined to one thread, except {@link #close}, which makes a blocked method fail.
     */
    interface Stream<S, R> extends Closeable {
        /** Sends a message. Blocks if the other node is not reading (backpressure). */
        void send(S message) throws IOException;

        /**
         * Waits for the next message, up to the stream's read timeout.
         *
         * @throws java.io.EOFException if the other node has closed the stream
         * @throws RemoteFailureException if the other node's handler has failed
         */
        R receive() throws IOException;

        @Override
        void close();
    }

    /** Serves the streams of a method. */
    @FunctionalInterface
    interface StreamHandler<Q, R> {
        /**
         * Serves one stream on a dedicated thread, and may block. The stream is closed when this method returns. An
         * exception is reported to the other node. A send or receive that blocks for a minute fails.
         */
        void serve(Stream<R, Q> stream) throws IOException;
    }

    /** The registration of a handler. */
    interface Registration extends AutoCloseable {
        /** Stops serving the method, and closes its open streams. */
        @Override
        void close();
    }

    /** Sets the address of a node. The addresses of the members of this node's Raft groups are already known. */
    void addNode(RaftMember node);

    /**
     * Calls another node. Never blocks. The future may complete on an event loop, so dependent
     * actions must not block. It fails with an {@link IOException} or a {@link java.util.concurrent.TimeoutException};
     * the node may have handled the request in both cases. A call that times out before it is sent is dropped.
     */
    <Q extends Message, R extends Message> CompletableFuture<R> call(
            int nodeId, Method<Q, R> method, Q request, Duration timeout);

    /**
     * Opens a stream to another node. Blocks until the node has accepted it.
     *
     * @param readTimeout the timeout for the node's acceptance, and for each {@link Stream#receive} and {@link Stream#send}
     * @throws java.net.ConnectException if the connection is refused, which means that no process listens at the
     *     node's address
     * @throws RemoteFailureException if the node does not serve the method, for example because it is starting or
     *     stopping, or does not know this node yet
     */
    <Q extends Message, R extends Message> Stream<Q, R> open(int nodeId, Method<Q, R> method, Duration readTimeout)
            throws IOException;

    /** Serves the calls of a method. A connection's handlers run one at a time, so one that blocks delays that node's other calls. */
    <Q extends Message, R extends Message> Registration serveCalls(
            Method<Q, R> method, Function<Q, CompletableFuture<R>> handler);

    /** Serves the streams of a method. */
    <Q extends Message, R extends Message> Registration serveStreams(Method<Q, R> method, StreamHandler<Q, R> handler);
}
