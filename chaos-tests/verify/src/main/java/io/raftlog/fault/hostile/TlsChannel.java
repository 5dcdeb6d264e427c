package io.raftlog.fault.hostile;

import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;

/**
 * TLS over a non-blocking socket. It reads from the socket only when asked to, so an attacker can leave responses unread.
 *
 * <p>Confined to one thread.
 */
final class TlsChannel implements ByteChannel {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

    /** Room for the largest TLS record. */
    private static final int BUFFER_BYTES = 20 << 10;

    private final SocketChannel socket;
    private final SSLEngine engine;
    private final ByteBuffer received = ByteBuffer.allocate(BUFFER_BYTES);
    private final ByteBuffer decrypted = ByteBuffer.allocate(BUFFER_BYTES).flip();
    private final ByteBuffer unsent = ByteBuffer.allocate(BUFFER_BYTES).flip();

    TlsChannel(SocketChannel socket, SSLEngine engine) {
        this.socket = socket;
        this.engine = engine;
    }

    /** Blocks until the handshake is complete. */
    void handshake(Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        engine.beginHandshake();
        while (!flush() || engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
            HandshakeStatus status = engine.getHandshakeStatus();
            if (System.nanoTime() - deadline > 0) {
                throw new SocketTimeoutException("no TLS handshake within " + timeout.toSeconds() + " s");
            } else if (status == HandshakeStatus.NEED_TASK) {
                engine.getDelegatedTask().run();
            } else if (status == HandshakeStatus.NEED_WRAP && !unsent.hasRemaining()) {
                encrypt(ByteBuffer.allocate(0));
            } else if (!decrypt()) {
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        }
    }

    /** Also sends what earlier calls have encrypted, even if {@code source} is empty. */
    @Override
    public int write(ByteBuffer source) throws IOException {
        if (!isOpen()) {
            throw new ClosedChannelException();
        }
        int before = source.remaining();
        while (flush() && source.hasRemaining()) {
            encrypt(source);
        }
        return before - source.remaining();
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        int before = target.position();
        while (target.hasRemaining() && (decrypted.hasRemaining() || decrypt())) {
            int bytes = Math.min(target.remaining(), decrypted.remaining());
            target.put(decrypted.slice(decrypted.position(), bytes));
            decrypted.position(decrypted.position() + bytes);
        }
        return target.position() - before;
    }

    private boolean flush() throws IOException {
        if (unsent.hasRemaining()) {
            socket.write(unsent);
        }
        return !unsent.hasRemaining();
    }

    private void encrypt(ByteBuffer source) throws IOException {
        SSLEngineResult result = engine.wrap(source, unsent.clear());
        unsent.flip();
        if (result.getStatus() != SSLEngineResult.Status.OK) {
            throw new EOFException("the TLS connection has ended: " + result.getStatus());
        }
    }

    /** Decrypts the next record. Returns false if it has not arrived yet. */
    private boolean decrypt() throws IOException {
        boolean ended = socket.read(received) < 0;
        SSLEngineResult result = engine.unwrap(received.flip(), decrypted.compact());
        received.compact();
        decrypted.flip();
        boolean progress = result.bytesConsumed() > 0 || result.bytesProduced() > 0;
        if (!progress && (ended || result.getStatus() == SSLEngineResult.Status.CLOSED)) {
            throw new EOFException();
        }
        return progress;
    }

    @Override
    public boolean isOpen() {
        return socket.isOpen();
    }

    @Override
    public void close() throws IOException {
        if (socket.isOpen()) {
            ReferenceCountUtil.release(engine);
            socket.close();
        }
    }
}
