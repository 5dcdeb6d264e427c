package io.raftlog.client.internal.routing;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A produce stream to one node. Batches arrive in the order in which they are sent, until the stream fails.
 *
 * <p>Confined to one sending thread.
 */
public final class ProduceStream {
    private static final int RESPONSE_WINDOW = 64;

    private final ClientCall<ProduceRequest, ProduceResponse> call;

    ProduceStream(NodeAddress node, ClientCall<ProduceRequest, ProduceResponse> call, ProduceListener listener) {
        this.call = call;
        call.start(new ResponseListener(node, listener), new Metadata());
        call.request(RESPONSE_WINDOW);
    }

    /**
     * Sends batches of one partition in one request, in this order. Each gets its own response.
     *
     * @param correlationId the correlation id of the first batch; each following batch has the next higher id
     * @param transactionalId the transactional id of the batches' producer; empty outside a transaction
     * @param batches 1 to 64 batches, which must not be modified afterwards; any other count makes the node close the
     *     stream
     */
    public void send(long correlationId, PartitionId partition, String transactionalId, List<ByteBuffer> batches) {
        ProduceRequest.Builder request = ProduceRequest.newBuilder()
                .setCorrelationId(correlationId)
                .setPartition(ClientWire.encode(partition))
                .setTransactionalId(transactionalId);
        batches.forEach(batch -> request.addBatches(UnsafeByteOperations.unsafeWrap(batch)));
        call.sendMessage(request.build());
    }

    /** Half-closes the stream. No more batches may be sent. */
    public void finish() {
        call.halfClose();
    }

    private final class ResponseListener extends ClientCall.Listener<ProduceResponse> {
        private final NodeAddress node;
        private final ProduceListener listener;

        ResponseListener(NodeAddress node, ProduceListener listener) {
            this.node = node;
            this.listener = listener;
        }

        @Override
        public void onMessage(ProduceResponse response) {
            call.request(1);
            if (response.hasError()) {
                listener.refused(response.getCorrelationId(), Failure.of(response.getError()));
            } else {
                listener.appended(response.getCorrelationId(), response.getBaseOffset(), response.getDuplicate());
            }
        }

        @Override
        public void onClose(Status status, @Nullable Metadata trailers) {
            Status reason = status.isOk() ? Status.UNAVAILABLE.withDescription("the node ended the stream") : status;
            Failure failure = Failure.of(node, reason, trailers, call);
            // If the node was reached, it may have appended batches that were already sent, so the outcome is unknown.
            // Only a stream that was not admitted is known to be unread.
            boolean unread = failure.code() == ErrorCode.UNREACHABLE || Failure.isBeforeLogin(reason, trailers, call);
            listener.broken(unread ? failure : failure.unknown());
        }
    }
}
