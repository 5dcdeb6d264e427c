package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.api.Caller;
import java.util.Objects;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;

/**
 * A parsed request of a client.
 *
 * @param order the ordering state that all requests of the connection share
 */
record KafkaRequest(RequestContext context, AbstractRequest body, AppendOrder order) {
    static Caller caller(RequestContext context) {
        return new Caller(context.principal().toString(), context.clientAddress(), context.connectionId());
    }

    ApiKeys key() {
        return context.header.apiKey();
    }

    /**
     * Returns whether this request may start while an earlier request of its connection is in flight. This is allowed
     * only for produce requests with the same transactional id: a transactional batch may wait for its transaction, and
     * batches of other producers would overtake it.
     */
    boolean mayOverlap(KafkaRequest earlier) {
        return body instanceof ProduceRequest next
                && earlier.body instanceof ProduceRequest previous
                && Objects.equals(next.transactionalId(), previous.transactionalId());
    }
}
