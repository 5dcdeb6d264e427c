package io.raftlog.verify.kafka;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * A raw connection that sends pipelined {@code Produce} requests. Kafka's client cannot be used for this, because it
 * manages connections and retries internally.
 *
 * <p>Confined to one thread.
 */
final class ProduceConnection implements AutoCloseable {
    /**
     * The version of Produce that this class sends. It is the first with tagged fields, and Kafka has supported it
     * since 2.8.
     */
    private static final short VERSION = 9;

    private static final int CONNECT_TIMEOUT_MS = 5_000;
    private static final int LIFETIME_MS = 30_000;

    private final Socket socket = new Socket();
    private int sent;
    private int received;

    /**
     * Connects, and schedules the socket to be closed after 30 seconds, because a blocked write has no other timeout.
     */
    void connect(Node node) throws IOException {
        CompletableFuture.runAsync(this::close, CompletableFuture.delayedExecutor(LIFETIME_MS, TimeUnit.MILLISECONDS));
        socket.connect(new InetSocketAddress(node.host(), node.port()), CONNECT_TIMEOUT_MS);
        socket.setTcpNoDelay(true);
    }

    /** Sends a batch with {@code acks=all}. Blocks while the node does not read from the connection. */
    void send(TopicPartition partition, MemoryRecords batch) throws IOException {
        var data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(LIFETIME_MS);
        data.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(partition.topic())
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setIndex(partition.partition())
                                .setRecords(batch))));
        ByteBuffer request = new ProduceRequest(data, VERSION).serializeWithHeader(header(sent++));
        socket.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES + request.remaining())
                        .putInt(request.remaining())
                        .put(request)
                        .array());
    }

    /** Reads the response to the oldest request in flight. */
    PartitionProduceResponse receive() throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        var response = (ProduceResponse) AbstractResponse.parseResponse(ByteBuffer.wrap(frame), header(received++));
        return response.data()
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
    }

    private static RequestHeader header(int correlationId) {
        return new RequestHeader(ApiKeys.PRODUCE, VERSION, "verify", correlationId);
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // The failure does not matter, because the socket is not used again.
        }
    }
}
