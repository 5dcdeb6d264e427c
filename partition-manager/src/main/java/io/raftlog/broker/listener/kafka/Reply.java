package io.raftlog.broker.listener.kafka;

import java.util.List;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.jspecify.annotations.Nullable;

/**
 * The result of a request: a response, no response, or closing the connection.
 *
 * <p>Immutable.
 *
 * @param message the response; null for a produce request with {@code acks=0}, which gets no response
 * @param closes whether to close the connection, after the message if there is one
 * @param done called once the message has been sent or discarded
 */
record Reply(@Nullable ApiMessage message, boolean closes, Runnable done) {
    static final Reply NONE = new Reply(null, false, () -> {});

    /** Closes the connection, which is the only way to signal an error to a client that expects no response. */
    static final Reply CLOSE = new Reply(null, true, () -> {});

    /**
     * Creates Kafka's error response to a request. For a produce request with {@code acks=0}, closes the connection
     * instead.
     */
    static Reply error(AbstractRequest request, ApiException error) {
        if (request instanceof DescribeUserScramCredentialsRequest describe
                && describe.data().users() == null) {
            // Kafka's class throws on the null that stands for all users. An empty list means the same.
            describe.data().setUsers(List.of());
        }
        var response = request.getErrorResponse(error);
        return response == null ? CLOSE : of(response.data());
    }

    static Reply of(ApiMessage message) {
        return new Reply(message, false, () -> {});
    }

    Reply thenClose() {
        return new Reply(message, true, done);
    }
}
