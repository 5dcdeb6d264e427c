package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.common.Futures;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A parsed request of a client.
 *
 * @param order the ordering state that all requests of the connection share
 */
record KafkaRequest(RequestContext context, AbstractRequest body, AppendOrder order) {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);

    Caller caller() {
        return KafkaGroups.callerOf(context);
    }

    ApiKeys key() {
        return context.header.apiKey();
    }

    /**
     * Returns whether this request may start while an earlier request of its connection is in flight. Only produce
     * requests may overlap, and only if they have the same transactional id. A transactional batch may have to wait for
     * its transaction, and a batch with another id could then overtake it.
     */
    boolean mayOverlap(KafkaRequest earlier) {
        return body instanceof ProduceRequest next
                && earlier.body instanceof ProduceRequest previous
                && Objects.equals(next.transactionalId(), previous.transactionalId());
    }

    /**
     * Whether a disconnect cancels the request and frees its memory. A request that keeps running after the disconnect
     * must keep its memory lease, or reconnecting clients could fill the heap. JoinGroup and SyncGroup keep running but
     * may release the lease, because the coordinator itself accounts for the memory of a waiting member.
     */
    boolean endsWithConnection() {
        return switch (key()) {
            case FETCH, SHARE_FETCH, ELECT_LEADERS, JOIN_GROUP, SYNC_GROUP -> true;
            default -> false;
        };
    }

    /** Logs the unexpected failure of the request's handler, and returns the error response. */
    Reply failed(Throwable failure) {
        if (Futures.cause(failure) instanceof CancellationException) {
            return Reply.NONE;
        }
        LOG.error("a {} request of client {} failed", key(), context.clientId(), failure);
        return Reply.error(body, Errors.UNKNOWN_SERVER_ERROR.exception());
    }
}
