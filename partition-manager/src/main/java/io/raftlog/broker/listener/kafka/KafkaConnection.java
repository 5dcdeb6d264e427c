package io.raftlog.broker.listener.kafka;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.listener.kafka.RequestFrames.Frame;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's connection. Its requests take effect, and are answered, in the order in which they came, as Kafka's protocol
 * promises: a request begins when those before it are answered, also if one of them is a long poll. Only produce requests
 * overlap, see {@link KafkaRequest#mayOverlap}.
 *
 * <p>Nothing is refused for lack of room. The socket is not read while a request waits for its turn or too much is in flight,
 * and TCP slows the client down.
 *
 * <p>Confined to the connection's event loop.
 */
final class KafkaConnection extends SimpleChannelInboundHandler<Frame> {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);
    private static final int MAX_UNANSWERED = 100;
    private static final long MAX_UNANSWERED_BYTES = 16 << 20;
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
    /** A request must have arrived after so much reading: one that never ends would keep its memory for ever. */
    private static final Duration MAX_ARRIVAL = Duration.ofMinutes(1);

    private record Received(KafkaRequest asked, Frame frame) {
        int bytes() {
            return frame.bytes().capacity();
        }
    }

    private record InFlight(Received request, CompletableFuture<Reply> reply) {}

    private final KafkaApis apis;
    private final ClientFaults faults;
    private final RequestFrames frames;
    private final Duration maxIdle;
    /** Read from the socket and not begun. Produce requests that begin together can share an entry of the Raft log. */
    private final Deque<Received> queued = new ArrayDeque<>();
    /** Begun and not answered. */
    private final Deque<InFlight> inFlight = new ArrayDeque<>();

    private final AppendOrder order = new AppendOrder();
    private boolean tickScheduled;
    /** Whether the client has ever sent a request before it had the answer to the one before. */
    private boolean pipelines;

    /** Of the requests that are queued or in flight. */
    private long unansweredBytes;
    /** Answers that the client has not taken completely. */
    private int beingSent;

    private long lastSignNanos;
    /** How long the request that is arriving has been read. */
    private Duration arriving = Duration.ZERO;

    KafkaConnection(KafkaApis apis, ClientFaults faults, RequestFrames frames, Duration maxIdle) {
        this.apis = apis;
        this.faults = faults;
        this.frames = frames;
        this.maxIdle = maxIdle;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        lastSignNanos = nanoTime(context);
        var check = context.executor()
                .scheduleAtFixedRate(
                        () -> endIfSilent(context),
                        CHECK_INTERVAL.toNanos(),
                        CHECK_INTERVAL.toNanos(),
                        TimeUnit.NANOSECONDS);
        context.channel().closeFuture().addListener(closed -> check.cancel(false));
        context.fireChannelActive();
    }

    private static long nanoTime(ChannelHandlerContext context) {
        return context.executor().ticker().nanoTime();
    }

    private void endIfSilent(ChannelHandlerContext context) {
        Duration idle = Duration.ofNanos(nanoTime(context) - lastSignNanos);
        if (idle.compareTo(maxIdle) > 0 && (inFlight.isEmpty() || beingSent > 0)) {
            context.close();
        } else if (!frames.isWithinRequest()) {
            arriving = Duration.ZERO;
        } else if (context.channel().config().isAutoRead()) {
            arriving = arriving.plus(CHECK_INTERVAL);
            if (arriving.compareTo(MAX_ARRIVAL) > 0) {
                end(context, "has not finished a request within", MAX_ARRIVAL.toSeconds() + " s");
            }
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Frame frame) {
        lastSignNanos = nanoTime(context);
        arriving = Duration.ZERO;
        if (!context.channel().isActive() || !parse(context, frame)) {
            frame.memory().giveBack();
        }
        updateAutoRead(context);
    }

    /** @return false if the client's connection was ended instead */
    private boolean parse(ChannelHandlerContext context, Frame frame) {
        RequestHeader header;
        try {
            header = RequestHeader.parse(frame.bytes());
        } catch (RuntimeException e) {
            end(context, "sent what is no request of Kafka's protocol:", String.valueOf(e.getMessage()));
            return false;
        }
        if (!apis.serves(header)) {
            end(context, "asked for what is not served:", header.apiKey() + " version " + header.apiVersion());
            return false;
        }
        RequestContext asked = contextOf(
                header,
                context.channel().id().asShortText(),
                ((InetSocketAddress) context.channel().remoteAddress()).getAddress());
        AbstractRequest request;
        try {
            request = asked.parseRequest(frame.bytes()).request;
        } catch (RuntimeException e) {
            end(context, "sent a request that cannot be read:", header.apiKey() + ", " + e.getMessage());
            return false;
        }
        Received next = new Received(new KafkaRequest(asked, request, order), frame);
        pipelines |= !queued.isEmpty() || !inFlight.isEmpty();
        queued.add(next);
        unansweredBytes += next.bytes();
        return true;
    }

    /** Also after a wait for memory. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        advance(context);
        context.fireChannelReadComplete();
    }

    /** Sends the answers that are ready, and begins the requests whose turn it is. */
    private void advance(ChannelHandlerContext context) {
        boolean sent = answer(context);
        while (context.channel().isActive() && begin(context)) {
            sent |= answer(context);
        }
        if (sent) {
            context.flush();
        }
        updateAutoRead(context);
        expireFences(context);
    }

    private void expireFences(ChannelHandlerContext context) {
        pipelines |= frames.isWithinRequest() && order.hasFences();
        if (!pipelines && inFlight.isEmpty()) {
            order.liftFences();
        } else if (!tickScheduled && order.hasFences() && context.channel().isActive()) {
            tickScheduled = true;
            context.executor().schedule(() -> tick(context), AppendOrder.TICK.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private void tick(ChannelHandlerContext context) {
        tickScheduled = false;
        order.tick(context.channel().config().isAutoRead() && !frames.isWithinRequest());
        expireFences(context);
    }

    /** @return whether any request was begun */
    private boolean begin(ChannelHandlerContext context) {
        List<Received> begun = new ArrayList<>();
        Received previous = inFlight.isEmpty() ? null : inFlight.getLast().request();
        while (!queued.isEmpty()
                && (previous == null || queued.getFirst().asked().mayOverlap(previous.asked()))) {
            previous = queued.remove();
            begun.add(previous);
        }
        if (begun.isEmpty()) {
            return false;
        }
        List<CompletableFuture<Reply>> replies =
                apis.handle(begun.stream().map(Received::asked).toList());
        for (int i = 0; i < begun.size(); i++) {
            CompletableFuture<Reply> reply = replies.get(i);
            inFlight.add(new InFlight(begun.get(i), reply));
            if (!reply.isDone()) {
                reply.whenCompleteAsync((done, failure) -> advance(context), context.executor());
            }
        }
        return true;
    }

    static RequestContext contextOf(RequestHeader header, String connectionId, InetAddress client) {
        return new RequestContext(
                header,
                connectionId,
                client,
                KafkaPrincipal.ANONYMOUS,
                ListenerName.forSecurityProtocol(SecurityProtocol.PLAINTEXT),
                SecurityProtocol.PLAINTEXT,
                ClientInformation.EMPTY,
                false);
    }

    private static Reply failed(KafkaRequest asked, Throwable failure) {
        if (!(failure instanceof CancellationException)) {
            LOG.error(
                    "a {} request of client {} failed",
                    asked.key(),
                    asked.context().clientId(),
                    failure);
        }
        return Reply.error(asked.body(), Errors.UNKNOWN_SERVER_ERROR.exception());
    }

    /**
     * Writes the answers that are ready, as long as the client reads.
     *
     * @return whether there is anything to flush
     */
    private boolean answer(ChannelHandlerContext context) {
        boolean sent = false;
        while (!inFlight.isEmpty()
                && inFlight.getFirst().reply().isDone()
                && context.channel().isWritable()) {
            InFlight next = inFlight.remove();
            unansweredBytes -= next.request().bytes();
            sent |= send(context, next.request().asked().context(), finish(next).join());
        }
        return sent;
    }

    /** The reply, or one that tells of the handler's failure. Releases the request's memory once there is one. */
    private static CompletableFuture<Reply> finish(InFlight one) {
        return one.reply().handle((reply, failure) -> {
            one.request().frame().memory().giveBack();
            return failure == null ? reply : failed(one.request().asked(), failure);
        });
    }

    private boolean send(ChannelHandlerContext context, RequestContext asked, Reply reply) {
        ApiMessage message = reply.message();
        if (reply.closes()) {
            context.flush().close();
        }
        if (message == null) {
            reply.done().run();
            return false;
        }
        List<Object> response;
        try {
            response = ResponseWriter.write(
                    context.alloc(), asked.header.apiKey(), asked.apiVersion(), asked.correlationId(), message);
        } catch (RuntimeException e) {
            // The client would wait for it, and answers come in order.
            LOG.error(
                    "the answer to a {} request of version {} cannot be written: the connection of client {} is closed",
                    asked.header.apiKey(),
                    asked.apiVersion(),
                    asked.clientId(),
                    e);
            reply.done().run();
            context.close();
            return false;
        }
        beingSent++;
        int last = response.size() - 1;
        response.subList(0, last).forEach(context::write);
        context.write(response.get(last)).addListener(written -> {
            beingSent--;
            lastSignNanos = nanoTime(context);
            reply.done().run();
        });
        return true;
    }

    private void updateAutoRead(ChannelHandlerContext context) {
        boolean room = !frames.isWaiting() && hasRoom();
        if (context.channel().config().isAutoRead() != room) {
            context.channel().config().setAutoRead(room);
        }
    }

    /**
     * A connection is read beside a single request, so that a client that leaves during a long poll is noticed. While memory
     * is scarce it is not: producers of a busy partition would otherwise take what all other clients need.
     */
    private boolean hasRoom() {
        int unanswered = queued.size() + inFlight.size();
        if (unanswered == 0) {
            return true;
        }
        KafkaRequest oldest =
                (inFlight.isEmpty() ? queued.getFirst() : inFlight.getFirst().request()).asked();
        return unanswered < MAX_UNANSWERED
                && unansweredBytes < MAX_UNANSWERED_BYTES
                && !frames.isMemoryScarce()
                && (unanswered == 1
                        || queued.stream().allMatch(next -> next.asked().mayOverlap(oldest)));
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        advance(context);
        context.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        queued.forEach(request -> request.frame().memory().giveBack());
        queued.clear();
        while (!inFlight.isEmpty()) {
            InFlight next = inFlight.remove();
            // Batches stay in their partition's queue. If their memory were released now, clients that connect again
            // and again could fill the heap.
            if (next.request().asked().key() != ApiKeys.PRODUCE) {
                next.reply().cancel(false);
            }
            finish(next).thenAccept(reply -> reply.done().run());
        }
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof java.io.IOException) {
            LOG.debug("lost the connection of {}", context.channel().remoteAddress(), cause);
            context.close();
        } else if (cause instanceof io.netty.handler.codec.DecoderException) {
            end(context, "announced", String.valueOf(cause.getMessage()));
        } else {
            LOG.error("the connection of {} is closed", context.channel().remoteAddress(), cause);
            context.close();
        }
    }

    private void end(ChannelHandlerContext context, String fault, String detail) {
        faults.report((InetSocketAddress) context.channel().remoteAddress(), fault, detail);
        context.close();
    }
}
