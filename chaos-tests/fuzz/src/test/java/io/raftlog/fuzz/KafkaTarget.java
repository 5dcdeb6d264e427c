package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.fault.hostile.Bytes;
import io.raftlog.fault.hostile.KafkaFrames;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.Set;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.requests.ResponseHeader;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the Kafka port. A message is a header and a body; the length is added. Invariant: the node closes
 * the connection, or its response matches Kafka's schema and has no internal error.
 */
record KafkaTarget(FuzzedNode node) implements PortTarget {
    /** The requests that block while they wait for the other members of a group. */
    private static final Set<ApiKeys> BLOCKING = EnumSet.of(ApiKeys.JOIN_GROUP, ApiKeys.SYNC_GROUP);

    private static final Set<ApiKeys> CHANGING_TOPICS = EnumSet.of(
            ApiKeys.CREATE_TOPICS,
            ApiKeys.DELETE_TOPICS,
            ApiKeys.CREATE_PARTITIONS,
            ApiKeys.ALTER_CONFIGS,
            ApiKeys.INCREMENTAL_ALTER_CONFIGS);

    private static final int BARRIER_ID = 0x7ead_beef;
    private static final int CORRELATION_ID_AT = 8;
    /** Follows each Produce request, so that there is a response to wait for even with {@code acks=0}. */
    private static final byte[] BARRIER = ByteBuffer.wrap(KafkaFrames.request(new ApiVersionsRequestData(), 0))
            .putInt(CORRELATION_ID_AT, BARRIER_ID)
            .array();

    @Override
    public Grammar grammar() {
        return KafkaGrammar.GRAMMAR;
    }

    @Override
    public void run(byte[] input) throws IOException {
        Variables variables = node.newVariables();
        Iterator<byte[]> messages = Inputs.messages(input).iterator();
        while (messages.hasNext()) {
            try (Socket socket = node.connect(node.target().kafka())) {
                boolean open = true;
                while (open && messages.hasNext()) {
                    open = exchange(socket, variables.resolve(messages.next()), variables);
                }
            }
        }
    }

    /** Returns whether the connection can take another request. */
    private boolean exchange(Socket socket, byte[] request, Variables variables) throws IOException {
        ByteBuffer header = ByteBuffer.wrap(Arrays.copyOf(request, Integer.BYTES));
        short key = header.getShort();
        short version = header.getShort();
        @Nullable ApiKeys api = ApiKeys.hasId(key) ? ApiKeys.forId(key) : null;
        if (CHANGING_TOPICS.contains(api)) {
            node.markChanged();
        }
        try {
            socket.setSoTimeout(BLOCKING.contains(api) ? FuzzedNode.BLOCKING_TIMEOUT_MS : FuzzedNode.TIMEOUT_MS);
            byte[] frame = KafkaFrames.framed(request);
            socket.getOutputStream().write(api == ApiKeys.PRODUCE ? Bytes.concat(frame, BARRIER) : frame);
            ByteBuffer response = read(socket);
            if (api != null && api.isVersionSupported(version) && response.getInt(0) != BARRIER_ID) {
                ResponseHeader.parse(response, api.responseHeaderVersion(version));
                inspect("", api.messageType.responseSchemas()[version].read(response), variables);
                assertThat(response.remaining()).as("bytes after the response").isZero();
                if (api == ApiKeys.PRODUCE) {
                    read(socket);
                }
            }
            return true;
        } catch (SocketTimeoutException e) {
            if (!BLOCKING.contains(api)) {
                throw e;
            }
            return false;
        } catch (EOFException | SocketException closed) {
            return false;
        }
    }

    private static void inspect(String name, @Nullable Object value, Variables variables) {
        if (value instanceof Struct struct) {
            for (BoundField field : struct.schema().fields()) {
                inspect(field.def.name, struct.get(field), variables);
            }
        } else if (value instanceof Object[] elements) {
            Arrays.stream(elements).forEach(element -> inspect(name, element, variables));
        } else if (value != null) {
            if (name.endsWith("error_code")) {
                assertThat(value).as("an internal error").isNotEqualTo(Errors.UNKNOWN_SERVER_ERROR.code());
            }
            variables.learn(name, value);
        }
    }

    private static ByteBuffer read(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        byte[] response = new byte[in.readInt()];
        in.readFully(response);
        return ByteBuffer.wrap(response);
    }
}
