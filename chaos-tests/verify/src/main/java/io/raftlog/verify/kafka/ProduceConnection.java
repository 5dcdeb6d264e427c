package io.raftlog.verify.kafka;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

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

    private static final String ID = "leader";
    private static final int LIFETIME_MS = 30_000;
    private static final int POLL_TIMEOUT_MS = 100;

    private final Metrics metrics = new Metrics();
    /** Kafka's network layer, which does TLS and SASL. */
    private final Selector selector;

    private final long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LIFETIME_MS);
    private final Queue<ByteBuffer> responses = new ArrayDeque<>();
    private boolean closedByNode;
    private int sent;
    private int written;
    private int received;

    /** Creates a connection that fails after 30 seconds, with the security settings of a client's configuration. */
    ProduceConnection(Map<String, Object> config) {
        var log = new LogContext();
        this.selector = new Selector(
                Selector.NO_IDLE_TIMEOUT_MS,
                metrics,
                Time.SYSTEM,
                "verify",
                ClientUtils.createChannelBuilder(new AdminClientConfig(config), Time.SYSTEM, log),
                log);
    }

    /** Connects and logs in. */
    void connect(Node node) throws IOException {
        var address = new InetSocketAddress(node.host(), node.port());
        selector.connect(ID, address, Selectable.USE_DEFAULT_BUFFER_SIZE, Selectable.USE_DEFAULT_BUFFER_SIZE);
        pollUntil(() -> selector.isChannelReady(ID));
    }

    private void pollUntil(BooleanSupplier done) throws IOException {
        while (!done.getAsBoolean()) {
            if (closedByNode) {
                throw new EOFException("the node has closed the connection");
            } else if (System.nanoTime() - deadlineNanos > 0
                    || Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("the node has not responded in time");
            }
            selector.poll(POLL_TIMEOUT_MS);
            written += selector.completedSends().size();
            selector.completedReceives().forEach(response -> responses.add(response.payload()));
            closedByNode = !selector.disconnected().isEmpty();
        }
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
        if (closedByNode) {
            throw new EOFException("the node has closed the connection");
        }
        selector.send(new NetworkSend(ID, new ProduceRequest(data, VERSION).toSend(header(sent++))));
        pollUntil(() -> written == sent);
    }

    /** Reads the response to the oldest request in flight. */
    PartitionProduceResponse receive() throws IOException {
        pollUntil(() -> !responses.isEmpty());
        var response = (ProduceResponse) AbstractResponse.parseResponse(responses.remove(), header(received++));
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
        try (metrics) {
            selector.close();
        }
    }
}
