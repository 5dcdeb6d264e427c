package io.raftlog.fault.hostile;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.PartitionId;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceResponse;

/**
 * A well-behaved client. It uses new connections and never retries, so a refused connection or request is a failure.
 *
 * <p>Immutable.
 */
public final class Bystander {
    private static final int TIMEOUT_MS = (int) Victim.TIMEOUT.toMillis();
    private static final Duration BACKOFF = Duration.ofMillis(10);
    private static final byte[] VALUE = "bystander".getBytes(US_ASCII);
    private static final String HTTP_OK = "HTTP/1.1 200";

    private final Target target;
    private final Transport transport;

    /** Creates a client of a node without security. */
    public Bystander(Target target) {
        this(target, Transport.PLAIN);
    }

    /** @param transport for the Kafka and gRPC ports; the other two answer a plain caller in any mode */
    Bystander(Target target, Transport transport) {
        this.target = target;
        this.transport = transport;
    }

    /**
     * Writes a record on the Kafka port, reads it on the gRPC port, checks liveness on the HTTP port, and exchanges
     * handshakes on the Raft port.
     */
    public void call() throws IOException {
        String port = "Kafka";
        try {
            long offset = produce();
            port = "gRPC";
            fetch(offset);
            port = "HTTP";
            checkLiveness();
            port = "Raft";
            exchange(target.raft(), Transport.PLAIN, RaftFrames.open(target.clusterId(), RaftFrames.UNKNOWN_NODE));
        } catch (IOException | StatusRuntimeException e) {
            throw new IOException("another client was not served on the " + port + " port: " + e, e);
        }
    }

    /** Waits until the partition has elected its leader. */
    public void awaitLeader() throws IOException {
        long deadline = System.nanoTime() + Victim.TIMEOUT.toNanos();
        while (true) {
            try {
                call();
                return;
            } catch (IOException e) {
                if (System.nanoTime() - deadline > 0) {
                    throw e;
                }
                LockSupport.parkNanos(BACKOFF.toNanos());
            }
        }
    }

    /** Writes a record on the Kafka port, and returns its offset. */
    public long produce() throws IOException {
        var batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(System.currentTimeMillis(), VALUE));
        byte[] request = KafkaFrames.produce(target.topic(), target.partition(), batch);
        var response = (ProduceResponse) KafkaFrames.response(request, exchange(target.kafka(), transport, request));
        var partition = response.data()
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
        if (partition.errorCode() != Errors.NONE.code()) {
            throw new IOException(Errors.forCode(partition.errorCode()) + ": " + partition.errorMessage());
        }
        return partition.baseOffset();
    }

    /** Sends a request, and returns the response without its length prefix. */
    private static ByteBuffer exchange(NodeAddress port, Transport transport, byte[] request) throws IOException {
        try (Socket socket = connect(port)) {
            Socket stream = transport.over(socket, port);
            stream.getOutputStream().write(request);
            var in = new DataInputStream(stream.getInputStream());
            byte[] response = new byte[in.readInt()];
            in.readFully(response);
            return ByteBuffer.wrap(response);
        }
    }

    private void fetch(long offset) throws IOException {
        FetchRequest request = FetchRequest.newBuilder()
                .setMaxBytes(1)
                .setMinBytes(1)
                .setMaxWaitMs(TIMEOUT_MS)
                .addPartitions(FetchPartition.newBuilder()
                        .setPartition(PartitionId.newBuilder()
                                .setTopicId(ByteStrings.of(target.topicId()))
                                .setPartition(target.partition()))
                        .setOffset(offset)
                        .setMaxBytes(1))
                .build();
        ManagedChannel channel = transport.grpc(target.grpc()).disableRetry().build();
        try {
            FetchedPartition fetched = BrokerGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .fetch(request)
                    .getPartitions(0);
            if (fetched.getBatches().isEmpty()) {
                throw new IOException("no record at offset " + offset + ": "
                        + fetched.getError().getMessage());
            }
        } finally {
            channel.shutdownNow();
        }
    }

    private void checkLiveness() throws IOException {
        try (Socket socket = connect(target.http())) {
            socket.getOutputStream().write("GET /health/live HTTP/1.1\r\nHost: h\r\n\r\n".getBytes(US_ASCII));
            String status = new String(socket.getInputStream().readNBytes(HTTP_OK.length()), US_ASCII);
            if (!status.equals(HTTP_OK)) {
                throw new IOException("the response begins with \"" + status + "\"");
            }
        }
    }

    private static Socket connect(NodeAddress address) throws IOException {
        var socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(address.host(), address.port()), TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.setSoLinger(true, 0);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }
}
