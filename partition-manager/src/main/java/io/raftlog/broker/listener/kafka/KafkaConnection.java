package io.raftlog.broker.listener.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.broker.listener.kafka.RequestFrames.Frame;
import io.raftlog.broker.runtime.ListEntries;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.common.Futures;
import io.raftlog.common.ThrottledLog;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one client connection. As Kafka's protocol requires, requests are processed and responded to in order: a
 * request starts only after all earlier ones have completed, including long polls. Only produce requests are pipelined;
 * see {@link KafkaRequest#mayOverlap}.
 *
 * <p>Overload causes back-pressure, not errors: the socket is not read while a request is queued or too much is in
 * flight.
 *
 * <p>Confined to the connection's event loop.
 */
final class KafkaConnection extends SimpleChannelInboundHandler<Frame> {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);
    private static final String UNREADABLE = "sent a request that cannot be read:";
    private static final int MAX_PENDING = 100;
    private static final long MAX_PENDING_BYTES = 16 << 20;
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
    /** The time limit for receiving one request. Without it, an incomplete request would hold its memory forever. */
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);

    /** The estimated heap overhead of each buffer or file region that is queued for writing to the socket. */
    private static final int PART_OVERHEAD_BYTES = 256;

    /**
     * The number of consecutive rounds after which a connection yields its event loop to other connections. A round
     * starts one request, or several pipelined produce requests.
     */
    private static final int MAX_ROUNDS = 16;

    /**
     * Each time this many response bytes are written, one more round counts towards {@link #MAX_ROUNDS}. Counting only
     * requests is not enough, because a small request can have a large response.
     */
    private static final int ROUND_BYTES = 1 << 10;

    /**
     * The number of list entries in a pipelined request that are not charged to the memory budget. It is enough for a
     * produce request for one partition.
     */
    private static final int FREE_PIPELINED_ENTRIES = 4;

    /**
     * A request that has been read from the socket. It is either parsed already ({@code request}), or left for a bulk
     * thread to parse ({@code bulk}). The other of the two is null.
     */
    private record Received(
            RequestContext context,
            @Nullable KafkaRequest request,
            @Nullable BulkRequest bulk,
            Frame frame) {
        int bytes() {
            return frame.bytes().capacity();
        }

        boolean mayOverlap(Received earlier) {
            return request != null && earlier.request != null && request.mayOverlap(earlier.request);
        }
    }

    private record InFlight(Received received, CompletableFuture<Reply> reply) {}

    private final Caller caller;
    /** Handles further logins; null unless the client has logged in with SASL. */
    private final @Nullable KafkaLogin sasl;

    private final KafkaApis apis;
    private final ThrottledLog errorLog;
    private final RequestFrames frames;
    private final Slot slot;
    private final MemoryPool responses;
    private final ResumeQueue resumeQueue;
    private final Duration maxIdle;
    /**
     * Requests that are read but not started. Produce requests that start together can share an entry of the Raft log.
     */
    private final Deque<Received> queued = new ArrayDeque<>();
    /** Requests that have started, and whose response is not written yet. */
    private final Deque<InFlight> inFlight = new ArrayDeque<>();

    private final ConnectionThrottle throttle;
    /** Whether a task will look at the connection again, which a quota has paused. */
    private boolean recheckScheduled;

    private final AppendOrder order = new AppendOrder();
    private boolean tickScheduled;
    /**
     * The number of consecutive rounds so far; see {@link #MAX_ROUNDS}. It is reset when no request is queued or the
     * connection yields its event loop.
     */
    private int rounds;

    /** The task that resumes the connection after it has yielded its event loop; null at other times. */
    private @Nullable Runnable nextTurn;

    /** Whether the client has ever sent a request before it had the response to the previous one. */
    private boolean pipelining;

    /** The size of the requests that are queued or in flight. */
    private long pendingBytes;
    /** The number of responses that are not completely written to the socket. */
    private int unflushedResponses;

    /** The memory of the unflushed responses. Records that are sent from their file take none. */
    private long unflushedBytes;

    /** The lease that charges {@link #unflushedBytes} to the pool of responses while the socket buffer is full. */
    private @Nullable Lease unread;

    private long lastActivityNanos;
    /** The time spent so far on reading the current incomplete request. */
    private Duration readTime = Duration.ZERO;

    KafkaConnection(
            Caller caller,
            @Nullable KafkaLogin sasl,
            KafkaApis apis,
            ThrottledLog errorLog,
            RequestFrames frames,
            Slot slot,
            MemoryPool responses,
            ResumeQueue resumeQueue,
            Duration maxIdle) {
        this.caller = caller;
        this.sasl = sasl;
        this.slot = slot;
        this.responses = responses;
        this.resumeQueue = resumeQueue;
        this.apis = apis;
        this.throttle = new ConnectionThrottle(apis.quotas());
        this.errorLog = errorLog;
        this.frames = frames;
        this.maxIdle = maxIdle;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        lastActivityNanos = nanoTime(context);
        var check = context.executor()
                .scheduleAtFixedRate(
                        () -> checkTimeouts(context),
                        CHECK_INTERVAL.toNanos(),
                        CHECK_INTERVAL.toNanos(),
                        TimeUnit.NANOSECONDS);
        context.channel().closeFuture().addListener(closed -> check.cancel(false));
    }

    private static long nanoTime(ChannelHandlerContext context) {
        return context.executor().ticker().nanoTime();
    }

    private void checkTimeouts(ChannelHandlerContext context) {
        Duration idle = Duration.ofNanos(nanoTime(context) - lastActivityNanos);
        if (idle.compareTo(maxIdle) > 0 && (inFlight.isEmpty() || unflushedResponses > 0)) {
            context.close();
        } else if (!frames.isWithinRequest()) {
            readTime = Duration.ZERO;
        } else if (context.channel().config().isAutoRead()) {
            readTime = readTime.plus(CHECK_INTERVAL);
            if (readTime.compareTo(READ_TIMEOUT) > 0) {
                closeFor(context, "has not finished a request within", READ_TIMEOUT.toSeconds() + " s");
            }
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Frame frame) {
        lastActivityNanos = nanoTime(context);
        readTime = Duration.ZERO;
        if (!context.channel().isActive() || !parse(context, frame)) {
            frame.memory().release();
        }
        updateAutoRead(context);
    }

    /** @return false if the request is invalid and the connection was closed */
    private boolean parse(ChannelHandlerContext context, Frame frame) {
        RequestHeader header;
        try {
            header = RequestHeader.parse(frame.bytes());
            header.data().unknownTaggedFields().clear();
        } catch (RuntimeException e) {
            closeFor(context, "sent an invalid request header:", String.valueOf(e.getMessage()));
            return false;
        }
        if (!apis.serves(header)) {
            closeFor(context, "sent an unsupported request:", header.apiKey() + " version " + header.apiVersion());
            return false;
        }
        RequestContext requestContext =
                contextOf(header, sasl == null ? caller : sasl.latestCaller().orElse(caller));
        Received next;
        try {
            next = parseBody(requestContext, frame);
        } catch (RuntimeException e) {
            closeFor(context, UNREADABLE, header.apiKey() + ", " + e.getMessage());
            return false;
        }
        pipelining |= !queued.isEmpty() || !inFlight.isEmpty();
        queued.add(next);
        pendingBytes += next.bytes();
        slot.markActive(true);
        return true;
    }

    /**
     * Parses a request and charges its list entries to its memory lease. If there are too many entries for a network
     * thread, or memory is short, both steps are deferred to a {@link BulkRequest}.
     */
    private Received parseBody(RequestContext context, Frame frame) {
        if (sasl != null && KafkaLogin.isSasl(context.header.apiKey())) {
            if (frame.bytes().capacity() > LoginPhase.MAX_REQUEST_BYTES) {
                throw new IllegalArgumentException("it has more than " + LoginPhase.MAX_REQUEST_BYTES + " bytes");
            }
            RequestParser.Parsed parsed = frame.parse(context, LoginPhase.MAX_REQUEST_BYTES);
            return new Received(context, new KafkaRequest(context, parsed.body(), order), null, frame);
        }
        ApiKeys key = context.header.apiKey();
        int maxInline = BulkRequest.inlineEntries(key);
        boolean isCostly = BulkRequest.embedsManyTopics(key, frame.bytes().remaining()) && apis.restricts(caller);
        // The request's size in bytes is an upper bound for the number of its list entries: each entry and each list
        // length takes at least one byte.
        int entries = frame.bytes().remaining();
        try {
            RequestParser.Parsed parsed = frame.parse(context, maxInline);
            entries = parsed.entries();
            if (entries <= maxInline && !isCostly && tryCount(frame, BulkRequest.chargedEntries(key, entries))) {
                return new Received(context, new KafkaRequest(context, parsed.body(), order), null, frame);
            }
        } catch (RequestParser.TooManyEntriesException e) {
            // The request is too large for a network thread. A bulk thread parses it again, with a higher limit.
        }
        return new Received(context, null, new BulkRequest(context, frame, entries), frame);
    }

    /**
     * Charges the heap that a request's list entries take once parsed to the request's memory lease. Returns false if
     * the memory pool has no room.
     */
    private boolean tryCount(Frame frame, int entries) {
        boolean first = pendingBytes == 0;
        long bytes = ListEntries.bytes(entries - (first ? ListEntries.FREE : FREE_PIPELINED_ENTRIES));
        if (bytes <= frame.bytes().capacity() / 8) {
            return true; // The entries of a produce request are small beside its batches.
        }
        if (first && entries <= ListEntries.CONTROL) {
            frame.memory().resize(frame.memory().bytes() + bytes);
            return true;
        }
        return frame.memory().tryAcquire(bytes);
    }

    /** Called after each socket read, and by {@link RequestFrames} when it resumes after waiting for memory. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        advance(context);
        context.fireChannelReadComplete();
    }

    /** Sends the responses that are ready, and starts the requests that may start. */
    private void advance(ChannelHandlerContext context) {
        boolean sent = writeResponses(context);
        while (context.channel().isActive() && context.channel().isWritable() && startRequests(context)) {
            sent |= writeResponses(context);
        }
        if (!context.channel().isWritable()) {
            inFlight.stream()
                    .filter(next -> next.reply().isDone())
                    .forEach(next -> next.received().frame().memory().unpin());
        }
        if (sent) {
            context.flush();
            if (unflushedBytes > 0) {
                countUnread(context);
            }
        }
        updateAutoRead(context);
        expireFences(context);
    }

    private void countUnread(ChannelHandlerContext context) {
        if (unread == null) {
            unread = responses.lease(
                    slot.userOrAddress(), () -> context.pipeline().fireUserEventTriggered(RequestFrames.EVICTED));
        }
        unread.resize(unflushedBytes);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (RequestFrames.EVICTED.equals(event)) {
            // Close in a later task: this connection may have triggered the eviction itself, in a call that is still on
            // the stack.
            context.executor()
                    .execute(() -> closeFor(
                            context,
                            "has stalled while others need its memory:",
                            "see max.in.flight.bytes and fetch.memory.bytes"));
        } else {
            context.fireUserEventTriggered(event);
        }
    }

    private void expireFences(ChannelHandlerContext context) {
        pipelining |= frames.isWithinRequest() && order.hasFences();
        if (!pipelining && inFlight.isEmpty()) {
            order.liftFences();
        } else if (!tickScheduled && order.hasFences() && context.channel().isActive()) {
            tickScheduled = true;
            context.executor().schedule(() -> tick(context), AppendOrder.TICK.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private void tick(ChannelHandlerContext context) {
        tickScheduled = false;
        // The client does not count as idle while a request is queued. Idleness would make AppendOrder lift its fences,
        // and a batch in the queued request could then overtake a batch that has failed.
        order.tick(context.channel().config().isAutoRead() && !frames.isWithinRequest() && queued.isEmpty());
        expireFences(context);
    }

    /** @return whether any request was started */
    private boolean startRequests(ChannelHandlerContext context) {
        if (nextTurn != null) {
            return false;
        }
        List<Received> started = new ArrayList<>();
        Received previous = inFlight.isEmpty() ? null : inFlight.getLast().received();
        while (!queued.isEmpty() && (previous == null || queued.getFirst().mayOverlap(previous))) {
            Received next = queued.getFirst();
            if (!throttle.tryStart(next.context(), next.request(), next.bytes())) {
                break;
            }
            previous = queued.remove();
            started.add(previous);
        }
        if (started.isEmpty()) {
            return false;
        }
        List<CompletableFuture<Reply>> replies = start(context, started);
        for (int i = 0; i < started.size(); i++) {
            CompletableFuture<Reply> reply = replies.get(i);
            inFlight.add(new InFlight(started.get(i), reply));
            if (!reply.isDone()) {
                KafkaRequest request = started.get(i).request();
                if (request != null && !request.endsWithConnection()) {
                    started.get(i).frame().memory().pin();
                }
                reply.whenCompleteAsync((done, failure) -> advance(context), context.executor());
            }
        }
        rounds = queued.isEmpty() ? 0 : rounds + 1;
        yieldIfDue(context);
        return true;
    }

    private List<CompletableFuture<Reply>> start(ChannelHandlerContext context, List<Received> started) {
        KafkaRequest first = started.get(0).request();
        if (sasl != null && first != null && KafkaLogin.isSasl(first.key())) {
            return List.of(sasl.handle(first.body()));
        }
        BulkRequest bulk = started.get(0).bulk();
        if (bulk == null) {
            return apis.handle(started.stream()
                    .map(next -> Objects.requireNonNull(next.request()))
                    .toList());
        }
        var client = (InetSocketAddress) context.channel().remoteAddress();
        ApiKeys key = started.get(0).context().header.apiKey();
        return List.of(bulk.start(apis, order, reason -> logFault(client, UNREADABLE, key + ", " + reason)));
    }

    private void yieldIfDue(ChannelHandlerContext context) {
        if (rounds >= MAX_ROUNDS && nextTurn == null) {
            nextTurn = () -> resume(context);
            resumeQueue.add(context.executor(), nextTurn);
        }
    }

    private void resume(ChannelHandlerContext context) {
        nextTurn = null;
        rounds = 0;
        advance(context);
    }

    static RequestContext contextOf(RequestHeader header, Caller caller) {
        SecurityProtocol protocol = caller.encrypted() ? SecurityProtocol.SSL : SecurityProtocol.PLAINTEXT;
        return new RequestContext(
                header,
                caller.connection(),
                caller.address(),
                KafkaGroups.principalOf(caller.withClientId(header.clientId())),
                ListenerName.forSecurityProtocol(protocol),
                protocol,
                ClientInformation.EMPTY,
                false);
    }

    /**
     * Writes the responses that are ready, while the channel is writable.
     *
     * @return whether there is anything to flush
     */
    private boolean writeResponses(ChannelHandlerContext context) {
        boolean sent = false;
        while (!inFlight.isEmpty()
                && inFlight.getFirst().reply().isDone()
                && context.channel().isWritable()) {
            InFlight next = inFlight.remove();
            pendingBytes -= next.received().bytes();
            slot.markActive(pendingBytes > 0);
            sent |= send(context, next.received().context(), finish(next).join());
        }
        return sent;
    }

    /**
     * Returns the handler's reply, or an error response if the handler has failed. Releases the request's memory on
     * completion.
     */
    private static CompletableFuture<Reply> finish(InFlight entry) {
        return entry.reply().handle((reply, failure) -> {
            entry.received().frame().memory().release();
            KafkaRequest request = entry.received().request();
            // The request is null for a BulkRequest. That class turns its handler's failures into error responses
            // itself, so a failure here means that the node is stopping.
            return failure == null ? reply : request == null ? Reply.CLOSE : request.failed(failure);
        });
    }

    private boolean send(ChannelHandlerContext context, RequestContext requestContext, Reply reply) {
        ApiMessage message = reply.message();
        if (message == null) {
            if (reply.closes()) {
                context.flush().close();
            }
            reply.done().run();
            return false;
        }
        throttle.beforeSend(requestContext, message);
        List<Object> response;
        try {
            response = ResponseWriter.write(
                    context.alloc(),
                    requestContext.header.apiKey(),
                    requestContext.apiVersion(),
                    requestContext.correlationId(),
                    message);
        } catch (RuntimeException e) {
            // Close the connection: responses must be sent in order, so the client would wait forever for the response
            // that cannot be serialized.
            LOG.error(
                    "cannot serialize a {} response of version {}; closing the connection of client {}",
                    requestContext.header.apiKey(),
                    requestContext.apiVersion(),
                    requestContext.clientId(),
                    e);
            reply.done().run();
            context.close();
            return false;
        }
        long bytes = 0;
        for (Object part : response) {
            bytes += PART_OVERHEAD_BYTES + (part instanceof ByteBuf buffer ? buffer.capacity() : 0);
        }
        boolean chunked = caller.encrypted() && response.size() > 1;
        if (chunked) {
            response = List.of(new ChunkedResponse(response, this::recordProgress));
            // A socket that is full holds back one chunk that has made the channel unwritable, and less than one more.
            bytes += 2 * ChunkedResponse.CHUNK_BYTES;
        }
        long responseBytes = bytes;
        unflushedBytes += responseBytes;
        unflushedResponses++;
        // Count a large response as several rounds of work, so that the connection yields its event loop to other
        // connections sooner. Produce and Fetch are exempt, because their responses grow only with the partitions that
        // the client named.
        if (!ConnectionThrottle.carriesRecords(requestContext.header.apiKey())) {
            rounds += (int) (responseBytes / ROUND_BYTES);
            yieldIfDue(context);
        }
        int last = response.size() - 1;
        response.subList(0, last).forEach(context::write);
        context.write(response.get(last)).addListener(written -> {
            unflushedResponses--;
            unflushedBytes -= responseBytes;
            if (unread != null && unread.bytes() > unflushedBytes) {
                unread.progress(responseBytes);
                unread.resize(unflushedBytes);
            }
            lastActivityNanos = nanoTime(context);
            reply.done().run();
            // If a chunk could not be read from its file, the client would take the next response for the rest.
            if (reply.closes() || (chunked && !written.isSuccess())) {
                context.close();
            }
        });
        return true;
    }

    private void recordProgress(int bytes) {
        if (unread != null) {
            unread.progress(bytes);
        }
    }

    private void updateAutoRead(ChannelHandlerContext context) {
        Duration delay = throttle.delay();
        if (!delay.isZero() && !recheckScheduled && context.channel().isActive()) {
            recheckScheduled = true;
            context.executor()
                    .schedule(
                            () -> recheck(context),
                            ClientQuotas.nextCheck(delay).toNanos(),
                            TimeUnit.NANOSECONDS);
        }
        boolean mayRead = delay.isZero() && !frames.isWaiting() && mayRead();
        if (context.channel().config().isAutoRead() != mayRead) {
            context.channel().config().setAutoRead(mayRead);
        }
        frames.setAwaitsQuorum(!mayRead && awaitsQuorum());
    }

    private void recheck(ChannelHandlerContext context) {
        recheckScheduled = false;
        throttle.recheck();
        advance(context);
    }

    /**
     * Whether the oldest request in flight is a produce request that waits for its quorum. Returns false for a
     * {@link BulkRequest}, which may be waiting not for a quorum but for memory that the connection's next request
     * holds.
     */
    private boolean awaitsQuorum() {
        InFlight oldest = inFlight.peekFirst();
        return oldest != null
                && oldest.received().request() != null
                && oldest.received().request().key() == ApiKeys.PRODUCE
                && !oldest.reply().isDone();
    }

    /**
     * Returns whether to keep reading the socket. Reading continues during a single pending request, so that a
     * disconnect during a long poll is noticed. Reading pauses while memory is scarce, so that the producers of one
     * busy partition cannot use it all.
     */
    private boolean mayRead() {
        int pending = queued.size() + inFlight.size();
        if (pending == 0) {
            return true;
        }
        Received oldest =
                inFlight.isEmpty() ? queued.getFirst() : inFlight.getFirst().received();
        return pending < MAX_PENDING
                && pendingBytes < MAX_PENDING_BYTES
                && !frames.isMemoryScarce()
                && (pending == 1 || queued.stream().allMatch(next -> next.mayOverlap(oldest)));
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        advance(context);
        context.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (nextTurn != null) {
            resumeQueue.remove(context.executor(), nextTurn);
        }
        queued.forEach(request -> request.frame().memory().release());
        queued.clear();
        List<CompletableFuture<Void>> ending = new ArrayList<>();
        while (!inFlight.isEmpty()) {
            InFlight next = inFlight.remove();
            Received received = next.received();
            // Exempt the request's memory from eviction. An eviction frees memory by closing the connection, so it
            // would free nothing here: the connection is already closed.
            received.frame().memory().pin();
            if (received.bulk() != null) {
                received.bulk().onDisconnect();
            } else if (received.request() != null && received.request().endsWithConnection()) {
                next.reply().cancel(false);
            }
            ending.add(finish(next).thenAccept(reply -> reply.done().run()));
        }
        Futures.all(ending).whenComplete((ended, failure) -> apis.disconnected(caller.connection()));
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof java.io.IOException || cause.getCause() instanceof SSLException) {
            LOG.debug("lost the connection of {}", context.channel().remoteAddress(), cause);
            context.close();
        } else if (cause instanceof io.netty.handler.codec.DecoderException) {
            closeFor(context, "announced", String.valueOf(cause.getMessage()));
        } else {
            LOG.error("the connection of {} is closed", context.channel().remoteAddress(), cause);
            context.close();
        }
    }

    private void closeFor(ChannelHandlerContext context, String fault, String detail) {
        logFault((InetSocketAddress) context.channel().remoteAddress(), fault, detail);
        context.close();
    }

    private void logFault(InetSocketAddress client, String fault, String detail) {
        errorLog.log(
                fault,
                client.getHostString(),
                () -> "closing the connection of the Kafka client at " + client + ": it " + fault + " " + detail);
    }
}
