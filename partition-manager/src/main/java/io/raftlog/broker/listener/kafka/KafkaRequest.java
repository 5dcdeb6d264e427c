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
 * @param order shared by all requests of a connection
 */
record KafkaRequest(RequestContext context, AbstractRequest body, AppendOrder order) {
    static Caller caller(RequestContext context) {
        return new Caller(context.principal().toString(), context.clientAddress());
    }

    ApiKeys key() {
        return context.header.apiKey();
    }

    /**
     * Whether this request may start before an earlier one of its connection has its response. Partitions append
     * batches in the order of arrival, but a transactional batch may first wait for its transaction, and others would
     * overtake it.
     */
    boolean mayOverlap(KafkaRequest earlier) {
        return body instanceof ProduceRequest next
                && earlier.body instanceof ProduceRequest previous
                && Objects.equals(next.transactionalId(), previous.transactionalId());
    }
}
