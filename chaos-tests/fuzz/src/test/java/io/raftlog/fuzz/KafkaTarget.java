package io.raftlog.fuzz;

import io.raftlog.fault.hostile.KafkaFrames;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Sends requests to the Kafka port on one connection. A message is a header and a body; the length is added. */
record KafkaTarget(FuzzedNode node) implements PortTarget {
    private static final Set<Short> LONG_POLLS = Set.of(ApiKeys.FETCH.id, ApiKeys.JOIN_GROUP.id, ApiKeys.SYNC_GROUP.id);

    /** Follows each Produce request, so that there is a response to wait for even with {@code acks=0}. */
    private static final byte[] BARRIER = KafkaFrames.request(new ApiVersionsRequestData(), 0);

    private static final int BARRIER_ID = 0x7ead_beef;
    private static final int CORRELATION_ID_AT = 8;
    /** The position of the producer id and epoch in a response to version 0 of InitProducerId. */
    private static final int PRODUCER_AT = 10;

    @Override
    public List<byte[]> seeds() {
        return KafkaSeeds.all();
    }

    @Override
    public void run(byte[] input) throws IOException {
        byte[] producer = new byte[KafkaSeeds.PRODUCER.length()];
        try (Socket socket = FuzzedNode.connect(node.target().kafka())) {
            for (byte[] message : Inputs.messages(input)) {
                byte[] request = Inputs.replace(node.withTopicId(message), KafkaSeeds.PRODUCER, producer);
                short key = ByteBuffer.wrap(Arrays.copyOf(request, Short.BYTES)).getShort();
                socket.setSoTimeout(LONG_POLLS.contains(key) ? FuzzedNode.LONG_POLL_MS : FuzzedNode.TIMEOUT_MS);
                socket.getOutputStream().write(KafkaFrames.framed(Checksums.ofBatches(request)));
                if (key == ApiKeys.PRODUCE.id) {
                    awaitBarrier(socket);
                    continue;
                }
                try {
                    ByteBuffer response = read(socket);
                    if (key == ApiKeys.INIT_PRODUCER_ID.id && response.limit() == PRODUCER_AT + producer.length) {
                        response.get(PRODUCER_AT, producer);
                    }
                } catch (SocketTimeoutException e) {
                    if (!LONG_POLLS.contains(key)) {
                        throw e;
                    }
                    return;
                }
            }
        } catch (EOFException | SocketException closed) {
            // The node may close the connection.
        }
    }

    private static void awaitBarrier(Socket socket) throws IOException {
        socket.getOutputStream()
                .write(ByteBuffer.wrap(BARRIER.clone())
                        .putInt(CORRELATION_ID_AT, BARRIER_ID)
                        .array());
        if (read(socket).getInt() != BARRIER_ID) {
            read(socket);
        }
    }

    private static ByteBuffer read(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        byte[] response = new byte[in.readInt()];
        in.readFully(response);
        return ByteBuffer.wrap(response);
    }
}
