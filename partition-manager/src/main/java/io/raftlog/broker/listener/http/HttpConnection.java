package io.raftlog.broker.listener.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.raftlog.broker.listener.network.BoundedHttpDecoder;
import io.raftlog.broker.listener.network.Transport;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.SlotPool.Slot;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers one request and closes the connection, so a connection never holds more than one response.
 *
 * <p>Confined to the connection's event loop.
 */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
    private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_LINE_BYTES = 4 << 10;

    /** The client ports have the same limit, so a token that works there works here. */
    private static final int MAX_HEADER_BYTES = 16 << 10;

    private final Slot slot;
    private final MemoryPool responses;
    private final Pages pages;
    private Transport transport = new Transport.Plain();
    private Future<?> timeout = CompletableFuture.completedFuture(null);
    private boolean hasRequest;

    /** What a connection needs from its listener. Called on the event loop. */
    interface Pages {
        /**
         * Renders the page of a path. The future completes on the event loop, and never fails.
         *
         * @param authorization the value of that header; null if there is none
         */
        CompletableFuture<HttpPage> render(
                String path, Channel connection, Transport transport, @Nullable String authorization);

        void handshakeFailed(Channel connection, Transport.Refused refused);
    }

    private HttpConnection(Slot slot, MemoryPool responses, Pages pages) {
        this.slot = slot;
        this.responses = responses;
        this.pages = pages;
    }

    static void addTo(Channel channel, Slot slot, MemoryPool responses, Pages pages) {
        // Allow half-closure, because tools such as netcat close their side of the connection before they read the
        // response.
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.pipeline()
                .addLast(
                        new BoundedHttpDecoder(MAX_LINE_BYTES, MAX_HEADER_BYTES),
                        new HttpResponseEncoder(),
                        new HttpConnection(slot, responses, pages));
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        closeAfter(context, REQUEST_TIMEOUT);
    }

    private void closeAfter(ChannelHandlerContext context, Duration delay) {
        timeout.cancel(false);
        timeout = context.executor().schedule(() -> timeOut(context), delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** A TLS handshake has a longer time limit of its own, and the request's limit begins after it. */
    private void timeOut(ChannelHandlerContext context) {
        if (transport instanceof Transport.Encrypted || context.pipeline().get(SslHandler.class) == null) {
            context.close();
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
        if (hasRequest
                || !(message instanceof HttpRequest request)
                || !context.channel().isActive()) {
            return;
        }
        hasRequest = true;
        slot.markActive(true);
        closeAfter(context, RESPONSE_TIMEOUT);
        // Further input is discarded. If it stayed unread, the close would reset the connection and lose the response.
        context.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext first, Object input) {
                ReferenceCountUtil.release(input);
            }
        });
        boolean hasBody = !request.method().equals(HttpMethod.HEAD);
        CompletableFuture<HttpPage> response = pageFor(context.channel(), request);
        response.thenAccept(page -> send(context, page, hasBody));
        context.channel().closeFuture().addListener(closed -> response.cancel(false));
    }

    private CompletableFuture<HttpPage> pageFor(Channel channel, HttpRequest request) {
        if (request.decoderResult().isFailure()) {
            return CompletableFuture.completedFuture(HttpPage.text(400, "the request is malformed or too large"));
        }
        if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
            return CompletableFuture.completedFuture(HttpPage.text(405, "only GET and HEAD are supported"));
        }
        try {
            return pages.render(
                    String.valueOf(URI.create(request.uri()).getPath()),
                    channel,
                    transport,
                    request.headers().get(HttpHeaderNames.AUTHORIZATION));
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(HttpPage.text(400, "the path is malformed"));
        }
    }

    private void send(ChannelHandlerContext context, HttpPage page, boolean hasBody) {
        byte[] body = page.body().getBytes(StandardCharsets.UTF_8);
        var response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(page.status()),
                hasBody ? Unpooled.wrappedBuffer(body) : Unpooled.EMPTY_BUFFER);
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, page.contentType())
                .setInt(HttpHeaderNames.CONTENT_LENGTH, body.length)
                .set(HttpHeaderNames.ALLOW, "GET, HEAD")
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        if (page.status() == HttpResponseStatus.UNAUTHORIZED.code()) {
            response.headers().set(HttpHeaderNames.WWW_AUTHENTICATE, "Basic realm=\"raftlog\", charset=\"UTF-8\"");
        }
        var written = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
        if (!written.isDone()) {
            // If the memory pool evicts this lease, the connection must close synchronously. One event loop task
            // creates the responses for all clients that wait for the same HTTP page, so a deferred close would free no
            // memory until all those responses exist. The close also bypasses TLS, which would wait to send its last
            // alert.
            Lease unread = responses.lease(slot.address(), context.pipeline().firstContext()::close);
            unread.resize(body.length);
            written.addListener(done -> unread.release());
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent && !hasRequest) {
            context.close();
        } else if (event instanceof Transport.Refused refused) {
            pages.handshakeFailed(context.channel(), refused);
        } else if (event instanceof Transport.Encrypted encrypted) {
            transport = encrypted;
            closeAfter(context, REQUEST_TIMEOUT);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        timeout.cancel(false);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("closing the connection of {}", context.channel().remoteAddress(), cause);
        context.close();
    }
}
