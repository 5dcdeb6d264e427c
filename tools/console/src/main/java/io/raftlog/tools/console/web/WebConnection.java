package io.raftlog.tools.console.web;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerExpectContinueHandler;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.raftlog.broker.listener.network.BoundedHttpDecoder;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.eventloop.BoundedAcceptor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One HTTP connection of the console. A request gets a thread only when it has arrived in full, and a page is sent
 * without one. So a slow client holds only a slot and a lease, from both of which it can be evicted.
 *
 * <p>Confined to the connection's event loop.
 */
final class WebConnection extends SimpleChannelInboundHandler<HttpObject> {
    private static final Logger LOG = LoggerFactory.getLogger(WebConnection.class);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(2);

    /** The cursor of a search has an offset for each partition. */
    private static final int MAX_LINE_BYTES = 128 << 10;

    private static final int MAX_HEADER_BYTES = 32 << 10;
    private static final int MAX_REQUEST_BYTES = MAX_LINE_BYTES + MAX_HEADER_BYTES + WebServer.MAX_BODY_BYTES;
    private static final int MAX_PIPELINED_REQUESTS = 4;

    private record Received(HttpCall call, int bytes) {}

    private final Channel channel;
    private final Slot slot;
    private final Lease memory;
    private final ThreadPoolExecutor threads;
    private final Exchange.Site site;

    /** The complete requests. The first one is being served. */
    private final Queue<Received> requests = new ArrayDeque<>();

    // The request that is arriving.
    private @Nullable HttpRequest head;
    private ByteArrayOutputStream body = new ByteArrayOutputStream();
    private int arrivedBytes;

    private int unsentBytes;
    private Future<?> timeout = CompletableFuture.completedFuture(null);
    private Future<?> serving = CompletableFuture.completedFuture(null);

    private WebConnection(Channel channel, Slot slot, MemoryPool pool, ThreadPoolExecutor threads, Exchange.Site site) {
        this.channel = channel;
        this.slot = slot;
        this.memory = pool.lease(slot.address(), () -> BoundedAcceptor.abort(channel));
        this.threads = threads;
        this.site = site;
    }

    static void addTo(Channel channel, Slot slot, MemoryPool pool, ThreadPoolExecutor threads, Exchange.Site site) {
        var connection = new WebConnection(channel, slot, pool, threads, site);
        channel.pipeline().addLast(connection.new ByteCounter());
        SSLContext tls = site.settings().tls();
        if (tls != null) {
            SSLEngine engine = tls.createSSLEngine();
            engine.setUseClientMode(false);
            var handler = new SslHandler(engine);
            handler.setHandshakeTimeoutMillis(REQUEST_TIMEOUT.toMillis());
            channel.pipeline().addLast(handler);
        }
        // Tools such as netcat close their side of the connection before they read the response.
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.pipeline()
                .addLast(
                        new BoundedHttpDecoder(MAX_LINE_BYTES, MAX_HEADER_BYTES),
                        new HttpResponseEncoder(),
                        new HttpServerExpectContinueHandler(),
                        connection);
    }

    /** Counts the bytes of the socket in both directions. */
    private final class ByteCounter extends ChannelDuplexHandler {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (!channel.isWritable()) {
                // The client sends without reading. Netty's own replies, such as TLS key updates, would pile up.
                ReferenceCountUtil.release(message);
                context.close();
                return;
            }
            int bytes = ((ByteBuf) message).readableBytes();
            arrivedBytes = Math.min(MAX_REQUEST_BYTES, arrivedBytes + bytes);
            memory.progress(bytes);
            resizeLease();
            context.fireChannelRead(message);
        }

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            int bytes = ((ByteBuf) message).readableBytes();
            unsentBytes += bytes;
            resizeLease();
            context.write(message, promise.unvoid()).addListener(sent -> {
                unsentBytes -= bytes;
                memory.progress(bytes);
                resizeLease();
            });
        }
    }

    private void resizeLease() {
        if (channel.isActive()) {
            memory.resize(requests.stream().mapToLong(Received::bytes).sum() + arrivedBytes + unsentBytes);
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        closeAfter(REQUEST_TIMEOUT);
    }

    private void closeAfter(Duration delay) {
        timeout.cancel(false);
        timeout = channel.eventLoop()
                .schedule(() -> BoundedAcceptor.abort(channel), delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject message) throws IOException {
        if (message.decoderResult().isFailure()) {
            refuse();
            return;
        }
        if (message instanceof HttpRequest request) {
            head = request;
        }
        if (message instanceof HttpContent part) {
            // The rest of a large body is read and dropped. Closing with unread bytes would lose the response.
            int room = WebServer.MAX_BODY_BYTES + 1 - body.size();
            part.content().readBytes(body, Math.min(room, part.content().readableBytes()));
        }
        if (message instanceof LastHttpContent && head != null) {
            enqueue(head);
            head = null;
            body = new ByteArrayOutputStream();
            arrivedBytes = 0;
        }
    }

    private void enqueue(HttpRequest request) {
        if (requests.size() == MAX_PIPELINED_REQUESTS) {
            BoundedAcceptor.abort(channel);
            return;
        }
        if (request.uri().length() > MAX_HEADER_BYTES) {
            // The decoder would keep the buffer of this line for as long as the connection lives.
            HttpUtil.setKeepAlive(request, false);
        }
        try {
            requests.add(
                    new Received(new HttpCall(channel, slot.address(), request, body.toByteArray()), arrivedBytes));
        } catch (URISyntaxException e) {
            refuse();
            return;
        }
        if (requests.size() == 1) {
            serveNext();
        }
    }

    private void refuse() {
        if (requests.isEmpty()) {
            channel.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.BAD_REQUEST));
        }
        channel.close();
    }

    private void serveNext() {
        if (!channel.isActive()) {
            return;
        }
        Received next = requests.peek();
        slot.markActive(next != null);
        closeAfter(next == null ? REQUEST_TIMEOUT : RESPONSE_TIMEOUT);
        if (next != null) {
            serving = threads.submit(() -> serve(next.call()));
        } else if (((DuplexChannel) channel).isInputShutdown()) {
            channel.close();
        }
    }

    /** Runs on a thread of the pool. */
    private void serve(HttpCall call) {
        try {
            new Exchange(site, call).serve();
            call.finish().addListener(sent -> {
                requests.remove();
                resizeLease();
                if (sent.isSuccess() && call.keepsAlive()) {
                    serveNext();
                } else {
                    channel.close();
                }
            });
        } catch (IOException | RuntimeException | Error e) {
            LOG.atLevel(e instanceof IOException ? Level.DEBUG : Level.WARN)
                    .setCause(e)
                    .log("the console has cut off its response to {}", slot.address());
            BoundedAcceptor.abort(channel);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent && requests.isEmpty()) {
            context.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        timeout.cancel(false);
        if (serving.cancel(false)) {
            threads.purge();
        }
        memory.release();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("closing the connection of {}", slot.address(), cause);
        context.close();
    }
}
