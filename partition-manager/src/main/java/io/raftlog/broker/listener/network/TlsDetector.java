package io.raftlog.broker.listener.network;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import io.raftlog.broker.login.Rejection;
import io.raftlog.common.Throwables;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.protocol.Names;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Tells TLS from plain text by a connection's first byte, and runs the handshake. It then fires the {@link Transport}
 * event and leaves the pipeline, so a plain connection pays nothing afterwards. Unlike Netty's {@code
 * OptionalSslHandler}, it holds back early writes, because an HTTP/2 server speaks first.
 *
 * <p>Confined to the connection's event loop.
 */
final class TlsDetector extends ChannelDuplexHandler {
    /** The type of a handshake record. As the first byte of a Kafka request, it would mean a length of 369 MB. */
    private static final byte HANDSHAKE_RECORD = 0x16;

    private static final Duration MAX_HOLD = Duration.ofMinutes(1);

    /** More than a client's part of a handshake, whose largest message is the list of its certificates. */
    private static final int MAX_HANDSHAKE_BYTES = 2 * ServerTls.MAX_CERTIFICATE_LIST_BYTES;

    private final Optional<Handshakes> handshakes;
    private final Transport withoutHandshake;
    private final Function<Executor, SslHandler> newHandler;
    private @Nullable PendingWriteQueue earlyWrites;
    private Handshakes.@Nullable Handshake handshake;
    private @Nullable SslHandler tls;
    private @Nullable Future<?> silence;
    private boolean refused;

    /**
     * @param handshakes empty if the port has no TLS
     * @param withoutHandshake the event for a connection that begins with plain text
     */
    TlsDetector(
            Optional<Handshakes> handshakes, Transport withoutHandshake, Function<Executor, SslHandler> newHandler) {
        this.handshakes = handshakes;
        this.withoutHandshake = withoutHandshake;
        this.newHandler = newHandler;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (handshakes.isEmpty()) {
            context.write(message, promise);
            return;
        }
        if (earlyWrites == null) {
            earlyWrites = new PendingWriteQueue(context);
            // A graceful close waits for its last write, so it would never end for a client that stays silent.
            silence = context.executor()
                    .schedule(
                            () -> BoundedAcceptor.abort(context.channel()), MAX_HOLD.toMillis(), TimeUnit.MILLISECONDS);
        }
        earlyWrites.add(message, promise);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (refused || !bytes.isReadable()) {
            bytes.release();
        } else if (bytes.getByte(bytes.readerIndex()) != HANDSHAKE_RECORD) {
            open(context, withoutHandshake);
            context.fireChannelRead(bytes);
        } else if (handshakes.isEmpty()) {
            bytes.release();
            refuse(context, new Transport.Refused(Rejection.UNEXPECTED_TLS, ""));
        } else {
            beginHandshake(context, handshakes.get(), bytes);
        }
    }

    private void beginHandshake(ChannelHandlerContext context, Handshakes limits, ByteBuf hello) {
        Handshakes.Handshake admitted = limits.begin(context.channel()).orElse(null);
        if (admitted == null) {
            ReferenceCountUtil.release(hello);
            context.close();
            return;
        }
        handshake = admitted;
        tls = newHandler.apply(admitted);
        context.pipeline().addBefore(context.name(), null, new ReadLimit()).addBefore(context.name(), null, tls);
        context.pipeline().fireChannelRead(hello);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (!(event instanceof SslHandshakeCompletionEvent completion) || tls == null) {
            context.fireUserEventTriggered(event);
        } else if (completion.isSuccess()) {
            context.pipeline().remove(ReadLimit.class).resume(context);
            open(context, new Transport.Encrypted(clientCertificates(tls)));
        } else {
            refuse(context, refusalOf(completion.cause()));
        }
    }

    private static List<X509Certificate> clientCertificates(SslHandler tls) {
        try {
            return Arrays.stream(tls.engine().getSession().getPeerCertificates())
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (SSLPeerUnverifiedException none) {
            return List.of();
        }
    }

    /** Netty wraps a failed write in an {@link SSLException}, so the root cause tells whether the connection is gone. */
    private static Transport.Refused refusalOf(Throwable failure) {
        Throwable cause = Throwables.rootCause(failure);
        return cause instanceof IOException && !(cause instanceof SSLException)
                ? new Transport.Refused(Rejection.ABANDONED_HANDSHAKE, "")
                : new Transport.Refused(Rejection.BAD_HANDSHAKE, describe(failure));
    }

    /** Sanitizes the cause, because it may quote a certificate or bytes that the client has sent. */
    private static String describe(Throwable failure) {
        Throwable cause = Throwables.rootCause(failure);
        String message = Names.printable(Throwables.message(cause));
        // The JDK's message about an expired certificate is only a date.
        return cause instanceof CertificateExpiredException ? "its certificate has expired (" + message + ")" : message;
    }

    private void open(ChannelHandlerContext context, Transport transport) {
        if (earlyWrites != null) {
            earlyWrites.removeAndWriteAll();
        }
        context.pipeline().remove(this);
        context.flush();
        context.fireUserEventTriggered(transport);
    }

    private void refuse(ChannelHandlerContext context, Transport.Refused refusal) {
        if (!refused) {
            refused = true;
            context.fireUserEventTriggered(refusal);
            // SslHandler sends its alert after this event, so the connection is closed by a later task.
            BoundedAcceptor.abort(context.channel());
        }
    }

    /** A failed handshake is reported by its event, so its exception goes no further. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (tls == null) {
            context.fireExceptionCaught(cause);
        } else {
            refuse(context, refusalOf(cause));
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (silence != null) {
            silence.cancel(false);
        }
        if (handshake != null) {
            handshake.end();
        }
        if (earlyWrites != null && !earlyWrites.isEmpty()) {
            earlyWrites.removeAndFailAll(new ClosedChannelException());
        }
    }

    /**
     * Stops reading from a client that sends more than a handshake needs, because {@link SslHandler} buffers all that
     * arrives while a task waits for its turn. The connection is not closed, because a client may send its first
     * requests before the server has checked its certificate.
     */
    private static final class ReadLimit extends ChannelDuplexHandler {
        private long received;

        private boolean isReached() {
            return received > MAX_HANDSHAKE_BYTES;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            received += ((ByteBuf) message).readableBytes();
            if (isReached()) {
                context.channel().config().setAutoRead(false);
            }
            context.fireChannelRead(message);
        }

        /** {@link SslHandler} requests reads during a handshake even if auto-read is off. */
        @Override
        public void read(ChannelHandlerContext context) {
            if (!isReached()) {
                context.read();
            }
        }

        void resume(ChannelHandlerContext context) {
            if (isReached()) {
                context.channel().config().setAutoRead(true);
            }
        }
    }
}
