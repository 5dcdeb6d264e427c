package io.raftlog.raft.transport;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TCP connection between two nodes that carries frames, opened by {@link PeerTls}. A failed write closes the connection.
 *
 * <p>One thread reads. Any thread may write or close.
 */
final class FrameSocket implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(FrameSocket.class);
    static final int CONNECT_TIMEOUT_MS = 1000;
    private static final int BUFFER_BYTES = 64 << 10;

    /**
     * The memory policy for a handshake. It only checks the frame's size and takes no lease, so that unidentified
     * callers cannot compete with nodes for the memory pool.
     */
    private static final Frame.Memory HANDSHAKE = FrameSocket::checkHandshakeSize;

    private final Socket socket;
    private final OptionalInt certifiedNode;
    private final DataInputStream in;
    private final FrameWriter writer;
    private final @Nullable ConnectionBudget budget;
    private volatile @Nullable IOException writeFailure;

    /**
     * @param socket the TCP connection. Only this socket is ever closed, because {@code SSLSocket.close()} waits for a
     *     blocked write
     * @param stream the TLS socket that is layered over {@code socket}, or {@code socket} itself
     * @param budget null for a connection that this node has opened, which reads one reply at a time
     */
    FrameSocket(Socket socket, Socket stream, OptionalInt certifiedNode, @Nullable ConnectionBudget budget)
            throws IOException {
        this.budget = budget;
        this.certifiedNode = certifiedNode;
        this.socket = socket;
        this.in = new DataInputStream(new BufferedInputStream(stream.getInputStream(), BUFFER_BYTES));
        this.writer = new FrameWriter(stream.getOutputStream(), failure -> {
            writeFailure = failure;
            close();
        });
    }

    /** Returns the node that the other end's certificate names; empty if the connection is plain. */
    OptionalInt certifiedNode() {
        return certifiedNode;
    }

    /** @param timeout zero for no timeout */
    void setReadTimeout(Duration timeout) throws IOException {
        socket.setSoTimeout(Math.toIntExact(timeout.toMillis()));
    }

    /** Blocks until a whole frame is read. If a failed write closed the connection, throws the write's exception. */
    Frame read() throws IOException {
        try {
            return read(budget == null ? Frame.Memory.UNLIMITED : budget.isUsed() ? budget : HANDSHAKE);
        } finally {
            if (budget != null) {
                budget.takeLease().release();
            }
        }
    }

    /** Like {@link #read()}, but reserves the frame's buffer from {@code memory} and does not release it. */
    Frame read(Frame.Memory memory) throws IOException {
        try {
            return Frame.readFrom(in, memory);
        } catch (IOException e) {
            IOException cause = writeFailure;
            throw cause == null ? e : cause;
        }
    }

    private static boolean checkHandshakeSize(FrameKind kind, int bytes, int total) throws IOException {
        if (total > Handshake.MAX_BYTES) {
            throw new IOException("a handshake of " + total + " bytes exceeds " + Handshake.MAX_BYTES);
        }
        return true;
    }

    /** The TCP connection, below any TLS. */
    Socket socket() {
        return socket;
    }

    FrameWriter writer() {
        return writer;
    }

    /** Like {@link FrameWriter#write}, but throws if the connection is broken. */
    void write(Frame frame) throws IOException {
        writer.write(frame);
        if (budget != null) {
            budget.markActive();
        }
        IOException failure = writeFailure;
        if (failure != null) {
            throw failure;
        }
    }

    @Override
    public void close() {
        close(socket);
    }

    static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("cannot close the connection to {}", socket.getRemoteSocketAddress(), e);
        }
    }
}
