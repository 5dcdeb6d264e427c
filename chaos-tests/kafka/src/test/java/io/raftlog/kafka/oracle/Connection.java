package io.raftlog.kafka.oracle;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import javax.net.SocketFactory;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * A raw connection to a broker. Unlike a client, it neither validates nor retries requests. It reconnects on the next
 * request if the broker has closed it.
 *
 * <p>Confined to one thread.
 */
final class Connection implements AutoCloseable {
    /** The socket timeout, which is longer than the wait time of any request in a scenario. */
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final String CLIENT_ID = "oracle";

    /** A request and its response. */
    final class Call<R extends ApiMessage> {
        final RequestHeader header;
        final ApiMessage request;
        private ApiMessage response;
        private String failure;

        private Call(RequestHeader header, ApiMessage request) {
            this.header = header;
            this.request = request;
        }

        /**
         * Waits for the response. If none arrives, returns an empty message, and {@link #failure} returns the reason.
         */
        @SuppressWarnings("unchecked") // The caller chooses R to match the request.
        R get() {
            flush();
            while (response == null && failure == null) {
                receive();
            }
            return (R) (response == null ? header.apiKey().messageType.newResponse() : response);
        }

        /** Why the request got no response; null if it got one. */
        String failure() {
            get();
            return failure;
        }
    }

    private final String address;
    private final SocketFactory sockets;
    private final Consumer<Call<?>> observer;
    private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
    private final Queue<Call<?>> inFlight = new ArrayDeque<>();
    private Socket socket;
    private int correlationId;

    /** @param observer called for each request that is queued */
    Connection(String address, Consumer<Call<?>> observer) {
        this(address, SocketFactory.getDefault(), observer);
    }

    Connection(String address, SocketFactory sockets, Consumer<Call<?>> observer) {
        this.address = address;
        this.sockets = sockets;
        this.observer = observer;
    }

    /**
     * Queues a request. All queued requests are sent in one write, by {@link #flush} or the first {@link Call#get}.
     * Fields of {@code request} that do not exist in this version are reset to their defaults.
     */
    <R extends ApiMessage> Call<R> queue(ApiMessage request, int version) {
        var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, CLIENT_ID, correlationId++);
        Messages.downgrade(request, header.apiVersion());
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
        unsent.writeBytes(
                ByteBuffer.allocate(Integer.BYTES).putInt(bytes.remaining()).array());
        unsent.writeBytes(Utils.toArray(bytes));
        Call<R> call = new Call<>(header, (ApiMessage) request.duplicate());
        if (request instanceof ProduceRequestData produce && produce.acks() == 0) {
            call.failure = "no response";
        } else {
            inFlight.add(call);
        }
        observer.accept(call);
        return call;
    }

    /** Sends a request and waits for the response, as {@link Call#get} does. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // Kafka's types do not link a response to its request.
    <R extends ApiMessage> R send(ApiMessage request, int version) {
        return this.<R>queue(request, version).get();
    }

    void flush() {
        if (unsent.size() == 0) {
            return;
        }
        try {
            if (socket == null) {
                socket = sockets.createSocket(Utils.getHost(address), Utils.getPort(address));
                socket.setTcpNoDelay(true);
                socket.setSoTimeout((int) TIMEOUT.toMillis());
            }
            unsent.writeTo(socket.getOutputStream());
        } catch (IOException e) {
            // Fail only if connecting failed. After a write error, earlier responses can still be read.
            if (socket == null) {
                fail("connection refused");
            }
        }
        unsent.reset();
    }

    private void receive() {
        try {
            var in = new DataInputStream(socket.getInputStream());
            byte[] frame = new byte[in.readInt()];
            in.readFully(frame);
            parse(inFlight.remove(), ByteBuffer.wrap(frame));
        } catch (SocketTimeoutException e) {
            fail("timeout");
        } catch (IOException e) {
            fail("connection closed");
        }
    }

    private static void parse(Call<?> call, ByteBuffer frame) {
        ApiKeys api = call.header.apiKey();
        short version = call.header.apiVersion();
        try {
            var header = ResponseHeader.parse(frame, api.responseHeaderVersion(version));
            ApiMessage response = api.messageType.newResponse();
            response.read(new ByteBufferAccessor(frame), version);
            if (header.correlationId() != call.header.correlationId()) {
                call.failure = "the response to another request";
            } else if (frame.hasRemaining()) {
                call.failure = "bytes after the response";
            } else {
                call.response = response;
            }
        } catch (RuntimeException e) {
            call.failure = "unreadable response: " + e;
        }
    }

    private void fail(String failure) {
        inFlight.forEach(call -> call.failure = failure);
        inFlight.clear();
        unsent.reset();
        Utils.closeQuietly(socket, "socket");
        socket = null;
    }

    @Override
    public void close() {
        fail("abandoned");
    }
}
