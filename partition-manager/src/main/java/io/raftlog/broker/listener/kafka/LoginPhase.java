package io.raftlog.broker.listener.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.listener.network.Transport;
import io.raftlog.broker.login.Logins;
import io.raftlog.broker.login.Rejection;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.common.Throwables;
import io.raftlog.eventloop.BoundedAcceptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles a connection until it has a session, and then leaves the pipeline to {@link KafkaConnection}. A stranger
 * must cost next to nothing, so only ApiVersions and SASL are parsed here: a few small requests, one at a time, within
 * a time limit, and without memory from the pool of requests. Any other request asks for a session without SASL.
 *
 * <p>Confined to the connection's event loop.
 */
final class LoginPhase extends ByteToMessageDecoder {
    /** Only a request with an OIDC token comes near this size. */
    static final int MAX_REQUEST_BYTES = 16 << 10;

    /** The time that the client may take, without the TLS handshake and the node's own checks. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** SCRAM takes five requests if the first ApiVersions has a version that this node lacks. */
    static final int MAX_REQUESTS = 8;

    /** How many connections of a listener may hold more bytes than every connection is budgeted for. */
    private static final int MAX_LARGE_REQUESTS = 256;

    private static final Logger LOG = LoggerFactory.getLogger(LoginPhase.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** Adds the handlers of a connection that has a session. */
    interface Successor {
        /** @param sasl null if the client has logged in without SASL */
        void takeOver(Channel connection, Slot slot, Caller caller, @Nullable KafkaLogin sasl);
    }

    /**
     * What the connections of one listener share.
     *
     * @param clock the machine's time, by which tokens expire
     */
    record Port(
            String listener,
            Logins logins,
            KafkaApis apis,
            Duration maxIdle,
            InstantSource clock,
            Successor successor,
            SlotPool largeRequests) {
        Port(
                String listener,
                Logins logins,
                KafkaApis apis,
                Duration maxIdle,
                InstantSource clock,
                Successor successor) {
            this(
                    listener,
                    logins,
                    apis,
                    maxIdle,
                    clock,
                    successor,
                    new SlotPool(
                            "connections within a large login request",
                            MAX_LARGE_REQUESTS,
                            MAX_LARGE_REQUESTS,
                            System::nanoTime));
        }
    }

    private final Port port;
    private final Slot slot;
    private List<X509Certificate> certificates = List.of();
    private boolean encrypted;
    /** Null until it is known whether the connection is encrypted. */
    private @Nullable KafkaLogin login;

    /** After version 0 of SaslHandshake, each frame is a SASL token without a header. */
    private boolean bareTokens;

    private boolean awaitsReply;
    private boolean closing;
    private int requests;
    private Duration elapsed = Duration.ZERO;
    private @Nullable Future<?> timer;
    private @Nullable Slot largeRequest;

    LoginPhase(Port port, Slot slot) {
        this.port = port;
        this.slot = slot;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        timer = context.executor()
                .scheduleWithFixedDelay(
                        () -> checkTimeout(context),
                        CHECK_INTERVAL.toNanos(),
                        CHECK_INTERVAL.toNanos(),
                        TimeUnit.NANOSECONDS);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
        Objects.requireNonNull(timer).cancel(false);
        releaseLargeRequest();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
        if (event instanceof Transport.Refused refused) {
            reject(context, refused.rejection(), refused.detail());
        } else if (event instanceof Transport transport) {
            if (transport instanceof Transport.Encrypted tls) {
                encrypted = true;
                certificates = tls.chain();
            }
            elapsed = Duration.ZERO;
            login = new KafkaLogin(port.logins(), context.channel(), stranger(context), port.clock());
            requireTls(context);
        } else {
            super.userEventTriggered(context, event);
        }
    }

    /** The client gets no TLS alert, because Java clients read it as a length and run out of memory (KAFKA-4090). */
    private void requireTls(ChannelHandlerContext context) {
        if (!encrypted && port.logins().requiresTls()) {
            reject(
                    context,
                    Rejection.NO_TLS,
                    "set the client's security.protocol to SASL_SSL, or behind a proxy that ends TLS set listener."
                            + port.listener() + ".security=proxy");
        }
    }

    private void checkTimeout(ChannelHandlerContext context) {
        boolean withinHandshake = login == null && context.pipeline().get(SslHandler.class) != null;
        if (closing || awaitsReply || withinHandshake) {
            return;
        }
        elapsed = elapsed.plus(CHECK_INTERVAL);
        if (login == null && !port.logins().requiresTls()) {
            // The client has sent nothing, and needs no login. It is merely idle.
            if (elapsed.compareTo(port.maxIdle()) > 0) {
                close(context);
            }
        } else if (elapsed.compareTo(TIMEOUT) < 0) {
            if (login != null) {
                requireTls(context);
            }
        } else if (login == null || login.isWithinExchange() || actualReadableBytes() > 0) {
            reject(context, Rejection.TIMEOUT, "");
        } else {
            proceedWithoutSasl(context, login);
        }
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (closing || login == null || !context.channel().isActive()) {
            in.skipBytes(in.readableBytes());
        } else if (awaitsReply) {
            if (in.readableBytes() > NodeBudgets.CONTROL_REQUEST_BYTES) {
                reject(context, Rejection.MALFORMED, "it does not wait for the response to its login");
            }
        } else if (in.readableBytes() >= Integer.BYTES) {
            readFrame(context, in, login);
        }
    }

    private void readFrame(ChannelHandlerContext context, ByteBuf in, KafkaLogin state) {
        int length = in.getInt(in.readerIndex());
        boolean isAllowed = length >= Short.BYTES && length <= MAX_REQUEST_BYTES && requests < MAX_REQUESTS;
        if (isAllowed && !bareTokens) {
            if (in.readableBytes() < Integer.BYTES + Short.BYTES) {
                return;
            }
            short key = in.getShort(in.readerIndex() + Integer.BYTES);
            isAllowed = key == ApiKeys.API_VERSIONS.id || (ApiKeys.hasId(key) && KafkaLogin.isSasl(ApiKeys.forId(key)));
        }
        if (!isAllowed && state.isWithinExchange()) {
            reject(context, Rejection.MALFORMED, "it sends other requests, or too many or too large ones, during SASL");
        } else if (!isAllowed) {
            proceedWithoutSasl(context, state);
        } else if (in.readableBytes() < Integer.BYTES + length) {
            countLargeRequest(context, in.readableBytes());
        } else {
            byte[] frame = ByteBufUtil.getBytes(in.skipBytes(Integer.BYTES).readSlice(length));
            requests++;
            releaseLargeRequest();
            if (bareTokens) {
                respond(context, state, state.authenticate(frame), response -> writeBare(context, response));
            } else {
                handle(context, state, ByteBuffer.wrap(frame));
            }
        }
    }

    private void countLargeRequest(ChannelHandlerContext context, int bytes) {
        if (bytes > NodeBudgets.CONTROL_REQUEST_BYTES && largeRequest == null) {
            // No slot of this pool is ever busy, so it always admits.
            largeRequest = port.largeRequests()
                    .admit(slot.address(), () -> BoundedAcceptor.abort(context.channel()))
                    .orElseThrow();
        }
    }

    private void releaseLargeRequest() {
        if (largeRequest != null) {
            largeRequest.release();
            largeRequest = null;
        }
    }

    private void handle(ChannelHandlerContext context, KafkaLogin state, ByteBuffer frame) {
        RequestContext request;
        AbstractRequest body;
        try {
            request = KafkaConnection.contextOf(RequestHeader.parse(frame), stranger(context));
            if (!port.apis().serves(request.header)) {
                throw new IllegalArgumentException("unsupported version");
            }
            body = RequestParser.parse(request, frame, MAX_REQUEST_BYTES).body();
        } catch (RuntimeException e) {
            reject(context, Rejection.MALFORMED, "a request cannot be read, or has an unsupported version");
            return;
        }
        ApiKeys key = request.header.apiKey();
        bareTokens = key == ApiKeys.SASL_HANDSHAKE && request.header.apiVersion() == 0;
        CompletableFuture<Reply> reply = KafkaLogin.isSasl(key)
                ? state.handle(body)
                : port.apis()
                        .handle(List.of(new KafkaRequest(request, body, new AppendOrder())))
                        .get(0);
        respond(
                context,
                state,
                reply,
                response -> ResponseWriter.write(
                                context.alloc(), key, request.apiVersion(), request.correlationId(), response)
                        .forEach(context::write));
    }

    /** A bare token has no place for an error, so the client sees only that the connection closes. */
    private static void writeBare(ChannelHandlerContext context, ApiMessage response) {
        if (response instanceof SaslAuthenticateResponseData sasl && sasl.errorCode() == 0) {
            context.write(
                    context.alloc().buffer().writeInt(sasl.authBytes().length).writeBytes(sasl.authBytes()));
        }
    }

    private void respond(
            ChannelHandlerContext context,
            KafkaLogin state,
            CompletableFuture<Reply> reply,
            Consumer<ApiMessage> write) {
        if (reply.isDone()) {
            send(context, state, reply.join(), write);
            return;
        }
        awaitsReply = true;
        reply.thenAccept(done -> {
                    awaitsReply = false;
                    send(context, state, done, write);
                    if (!context.isRemoved() && actualReadableBytes() > 0) {
                        // Decode the bytes that have arrived meanwhile.
                        context.pipeline().fireChannelRead(Unpooled.EMPTY_BUFFER);
                    }
                })
                .exceptionally(failure -> {
                    exceptionCaught(context, failure);
                    return null;
                });
    }

    private void send(ChannelHandlerContext context, KafkaLogin state, Reply reply, Consumer<ApiMessage> write) {
        if (reply.message() != null) {
            write.accept(reply.message());
            context.flush();
        }
        if (reply.closes()) {
            close(context);
        } else if (state.caller().isPresent()) {
            handOver(context, state.caller().get(), state);
        } else if (!port.logins().requiresTls()) {
            slot.markActive(false);
        }
    }

    private void proceedWithoutSasl(ChannelHandlerContext context, KafkaLogin state) {
        if (state.withoutSasl(certificates)) {
            handOver(context, state.caller().orElseThrow(), null);
        } else {
            close(context);
        }
    }

    /** The unread bytes pass to the next handler when this one is removed. */
    private void handOver(ChannelHandlerContext context, Caller caller, @Nullable KafkaLogin sasl) {
        if (!context.channel().isActive()) {
            return;
        }
        if (!caller.isAnonymous()) {
            slot.assignTo(caller.principal());
            slot.markActive(false);
        }
        port.successor().takeOver(context.channel(), slot, caller, sasl);
        context.pipeline().remove(this);
    }

    private Caller stranger(ChannelHandlerContext context) {
        return Caller.anonymous(slot.address(), context.channel().id().asShortText(), port.listener(), encrypted);
    }

    private void reject(ChannelHandlerContext context, Rejection rejection, String detail) {
        if (!closing) {
            port.logins().reject(stranger(context), rejection, detail);
            close(context);
        }
    }

    /** Closes in a later task, so that a TLS alert or an error response is sent first. */
    private void close(ChannelHandlerContext context) {
        closing = true;
        context.executor().execute(context.channel()::close);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (Throwables.rootCause(cause) instanceof IOException || cause.getCause() instanceof IOException) {
            LOG.debug("lost the connection of {}", context.channel().remoteAddress(), cause);
        } else {
            LOG.error("the login of {} has failed", context.channel().remoteAddress(), cause);
        }
        close(context);
    }
}
