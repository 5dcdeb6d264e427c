package io.raftlog.broker.listener.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.listener.network.HeaderLogin;
import io.raftlog.broker.listener.network.Transport;
import io.raftlog.broker.login.Session;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The logins of one gRPC connection. Each value of the header {@code authorization}, or its absence, is checked once and
 * remembered for as long as its session lasts. When the session ends, so do its calls.
 *
 * <p>This class works on the HTTP/2 frames below gRPC and below the budgets, so that a caller without a login costs
 * little. While a login is checked, the socket is not read. The messages of a refused call are dropped unread.
 *
 * <p>Confined to the connection's event loop.
 */
final class ConnectionLogin {
    /** What the logins need from their connection. */
    interface Connection {
        /** Stops or resumes reading from the socket. */
        void awaitLogin(boolean waiting);

        /** Resets a call, which its client may then repeat. */
        void cancel(int stream);
    }

    private static final int MAX_CALLS_WITHOUT_SESSION = 32;
    private static final int MAX_BYTES_BEFORE_LOGIN = 64 << 10;
    private static final int MAX_PARKED_CALLS = 256;
    /** A client that renews its token has two at a time. A proxy may have more. */
    private static final int MAX_LOGINS = 16;

    /** How long a connection may stay without a session, if the port requires one. */
    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(30);
    /** How long a refusal is remembered, so that the calls of one burst share one check. */
    private static final Duration REFUSAL_LIFETIME = Duration.ofMillis(500);
    /** How long calls without records may outlast their session. A client cannot repeat all of them safely. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    private static final String GRPC_AGENT = " grpc-";

    private final Channel channel;
    private final Connection connection;
    private final HeaderLogin checks;
    private final List<Login> logins = new ArrayList<>();
    private final Map<Integer, Call> calls = new HashMap<>();
    private Transport transport = new Transport.Plain();
    private Future<?> timeout = CompletableFuture.completedFuture(null);
    private boolean hadSession;
    private long bytesBeforeLogin;

    /** The check of one header value. Its outcome is null until the check has finished. */
    private static final class Login {
        final byte[] header;
        /** The frames that wait for the outcome, by stream. */
        final Map<Integer, List<Frame>> parked = new LinkedHashMap<>();

        @Nullable
        CallLogin outcome;

        @Nullable
        Session session;

        Login(byte[] header) {
            this.header = header;
        }
    }

    private record Call(Login login, boolean carriesRecords) {}

    private interface Frame {
        void deliver() throws Http2Exception;
    }

    ConnectionLogin(Channel channel, Connection connection, HeaderLogin checks) {
        this.channel = channel;
        this.connection = connection;
        this.checks = checks;
    }

    void onTransport(Transport established) {
        transport = established;
        if (established instanceof Transport.Refused refused) {
            checks.report(channel, refused);
        } else if (checks.isRequired()) {
            closeWithoutSessionAfter(LOGIN_TIMEOUT);
        }
    }

    /** Returns a listener that passes a call's frames on once its login has been checked. */
    Http2FrameListener before(Http2FrameListener next, Http2ConnectionHandler http2) {
        return new Frames(next, http2);
    }

    /**
     * Counts bytes whose frames have been handled. A caller that sends much and has never logged in is no longer read.
     * Its connection is closed only after a delay, because an early close could discard the refusal on its way.
     */
    void onRead(int bytes) {
        if (hadSession || !checks.isRequired()) {
            return;
        }
        bytesBeforeLogin += bytes;
        if (bytesBeforeLogin > MAX_BYTES_BEFORE_LOGIN && logins.stream().allMatch(login -> login.outcome != null)) {
            connection.awaitLogin(true);
            closeWithoutSessionAfter(GRACE);
        }
    }

    void onStreamClosed(int stream) {
        Call call = calls.remove(stream);
        if (call != null) {
            call.login().parked.remove(stream);
        }
    }

    void close() {
        timeout.cancel(false);
        logins.forEach(ConnectionLogin::closeSession);
        logins.clear();
    }

    private static void closeSession(Login login) {
        if (login.session != null) {
            login.session.close();
            login.session = null;
        }
    }

    private boolean hasSession() {
        return logins.stream().anyMatch(login -> login.session != null);
    }

    private void closeWithoutSessionAfter(Duration delay) {
        timeout.cancel(false);
        timeout = later(delay, () -> {
            if (logins.stream().allMatch(login -> login.outcome != null && login.session == null)) {
                BoundedAcceptor.abort(channel);
            } else if (!hasSession()) {
                // The wait for this node's check is not the client's fault.
                closeWithoutSessionAfter(GRACE);
            }
        });
    }

    private Future<?> later(Duration delay, Runnable task) {
        return channel.eventLoop().schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Forgets a login and cancels its calls. A client with valid credentials logs in again and repeats them. */
    private void end(Login login) {
        if (!logins.remove(login) || login.session == null) {
            return;
        }
        closeSession(login);
        if (login.header.length == 0
                && transport instanceof Transport.Encrypted tls
                && !tls.chain().isEmpty()) {
            // Only a new connection can show a renewed certificate. This close is graceful.
            channel.close();
            var ended = new Login(login.header);
            ended.outcome = CallLogin.refused(
                    Protos.error(Refusal.of(ErrorCode.LOGIN_UNAVAILABLE, "the session of this connection has ended")));
            logins.add(ended);
        }
        cancelCalls(login, true);
        later(GRACE, () -> cancelCalls(login, false));
        closeWithoutSessionAfter(GRACE.multipliedBy(2));
    }

    private void cancelCalls(Login login, boolean onlyWithRecords) {
        Map.copyOf(calls).forEach((stream, call) -> {
            if (call.login() == login && (call.carriesRecords() || !onlyWithRecords)) {
                connection.cancel(stream);
            }
        });
    }

    private final class Frames extends Http2FrameListenerDecorator {
        private final Http2ConnectionHandler http2;

        Frames(Http2FrameListener next, Http2ConnectionHandler http2) {
            super(next);
            this.http2 = http2;
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int stream,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean endOfStream)
                throws Http2Exception {
            if (calls.containsKey(stream)) {
                throw Http2Exception.streamError(stream, Http2Error.PROTOCOL_ERROR, "a request has no trailers");
            }
            if (calls.size() >= MAX_CALLS_WITHOUT_SESSION && !hasSession()) {
                throw Http2Exception.streamError(stream, Http2Error.REFUSED_STREAM, "too many calls without a login");
            }
            Login login = login(context, stream, headers);
            if (login.parked.size() >= MAX_PARKED_CALLS) {
                throw Http2Exception.streamError(stream, Http2Error.REFUSED_STREAM, "too many calls await a login");
            }
            calls.put(stream, new Call(login, GrpcEndpoints.carriesRecords(headers.path())));
            Frame frame = () -> {
                CallLogin.STARTING.set(login.outcome);
                try {
                    listener.onHeadersRead(
                            context, stream, headers, dependency, weight, exclusive, padding, endOfStream);
                } finally {
                    CallLogin.STARTING.remove();
                }
            };
            if (login.outcome == null) {
                login.parked.put(stream, new ArrayList<>(List.of(frame)));
            } else {
                frame.deliver();
            }
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean endOfStream)
                throws Http2Exception {
            Call call = calls.get(stream);
            List<Frame> parked = call == null ? null : call.login().parked.get(stream);
            if (parked == null) {
                return deliverData(context, stream, data, padding, endOfStream);
            }
            if (data.isReadable() || endOfStream) {
                ByteBuf copy = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(data));
                parked.add(() -> http2.connection()
                        .local()
                        .flowController()
                        .consumeBytes(
                                http2.connection().stream(stream), deliverData(context, stream, copy, 0, endOfStream)));
            }
            return padding;
        }

        /** Returns the bytes that are consumed at once, for flow control. */
        private int deliverData(
                ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean endOfStream)
                throws Http2Exception {
            Call call = calls.get(stream);
            CallLogin outcome = call == null ? null : call.login().outcome;
            return outcome == null || outcome.isRefused()
                    ? data.readableBytes() + padding
                    : listener.onDataRead(context, stream, data, padding, endOfStream);
        }

        /** Returns the login for a call's headers, and starts checking them if they are new. */
        private Login login(ChannelHandlerContext context, int stream, Http2Headers headers) throws Http2Exception {
            CharSequence authorization = headers.get(HttpHeaderNames.AUTHORIZATION);
            // The prefix tells an empty header, which is a wrong credential, from none.
            byte[] header =
                    authorization == null ? new byte[0] : (":" + authorization).getBytes(StandardCharsets.ISO_8859_1);
            for (Login known : logins) {
                if (MessageDigest.isEqual(header, known.header)) {
                    if (known.session == null || known.session.isValid()) {
                        return known;
                    }
                    end(known);
                    return login(context, stream, headers);
                }
            }
            if (logins.size() >= MAX_LOGINS) {
                end(logins.stream()
                        .filter(login -> login.outcome != null)
                        .findFirst()
                        .orElseThrow(() ->
                                Http2Exception.streamError(stream, Http2Error.REFUSED_STREAM, "too many logins")));
            }
            var login = new Login(header);
            logins.add(login);
            Caller stranger = checks.stranger(channel, transport).withClientId(clientId(headers));
            CompletableFuture<Session> check = checks.login(stranger, transport, authorization);
            if (check.isDone()) {
                check.whenComplete((session, failure) -> checked(context, login, session, failure));
            } else {
                connection.awaitLogin(true);
                check.whenCompleteAsync(
                        (session, failure) -> checked(context, login, session, failure), channel.eventLoop());
            }
            return login;
        }

        private void checked(
                ChannelHandlerContext context, Login login, @Nullable Session session, @Nullable Throwable failure) {
            login.session = session;
            hadSession |= session != null;
            login.outcome = session != null
                    ? CallLogin.admitted(session.caller())
                    : CallLogin.refused(GrpcEndpoints.error("the login", Objects.requireNonNull(failure)));
            if (!channel.isActive()) {
                closeSession(login);
                return;
            }
            if (session == null) {
                later(REFUSAL_LIFETIME, () -> end(login));
            } else {
                session.ended().thenRunAsync(() -> end(login), channel.eventLoop());
            }
            for (int stream : List.copyOf(login.parked.keySet())) {
                deliver(context, login.parked.remove(stream));
            }
            connection.awaitLogin(logins.stream().anyMatch(other -> other.outcome == null));
        }

        private void deliver(ChannelHandlerContext context, @Nullable List<Frame> frames) {
            try {
                for (Frame frame : frames == null ? List.<Frame>of() : frames) {
                    frame.deliver();
                }
            } catch (Http2Exception | RuntimeException e) {
                http2.onError(context, false, e);
            }
        }
    }

    /** The SDK's client id precedes gRPC's own part of the header {@code user-agent}. */
    private static String clientId(Http2Headers headers) {
        CharSequence header = headers.get(HttpHeaderNames.USER_AGENT);
        String agent = header == null ? "" : header.toString();
        int own = agent.lastIndexOf(GRPC_AGENT);
        return agent.substring(0, Math.min(own < 0 ? agent.length() : own, Names.MAX_ID_BYTES));
    }
}
