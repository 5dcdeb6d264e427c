package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.api.ClientQuotas.Direction;
import io.raftlog.broker.api.ClientQuotas.Pacer;
import io.raftlog.broker.group.hosted.KafkaGroups;
import java.time.Duration;
import java.util.function.Supplier;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Applies the quotas to one connection (KIP-219). A response is sent at once, and tells the client how long to pause. The
 * connection starts no request during that time, so a client gains nothing by ignoring the pause.
 *
 * <p>Confined to the connection's event loop.
 */
final class ConnectionThrottle {
    private final ClientQuotas quotas;
    private final Pacer produce;
    private final Pacer consume;
    /** Asks the pacer that has caused the latest pause. */
    private Supplier<Duration> remaining = () -> Duration.ZERO;

    private Duration delay = Duration.ZERO;

    ConnectionThrottle(ClientQuotas quotas) {
        this.quotas = quotas;
        this.produce = quotas.newPacer(Direction.PRODUCE);
        this.consume = quotas.newPacer(Direction.CONSUME);
    }

    /** How long the connection must pause; zero if it may read and start requests. Only {@link #recheck} ends a pause. */
    Duration delay() {
        return delay;
    }

    void recheck() {
        delay = remaining.get();
    }

    /**
     * Returns whether a request may start now. If it may, a produce request is charged and the size of a fetch is
     * limited.
     *
     * @param request null if the request is not parsed yet
     * @param bytes the size of the request, which has arrived completely
     */
    boolean tryStart(RequestContext context, @Nullable KafkaRequest request, int bytes) {
        if (!delay.isZero()) {
            return false;
        }
        ApiKeys key = context.header.apiKey();
        if (!carriesRecords(key) || quotas.isEmpty()) {
            return true;
        }
        Caller caller = KafkaGroups.callerOf(context);
        Pacer pacer = key == ApiKeys.PRODUCE ? produce : consume;
        pause(pacer, caller, pacer.delay(caller));
        if (!delay.isZero()) {
            return false;
        }
        if (key == ApiKeys.PRODUCE) {
            pause(produce, caller, produce.charge(caller, bytes));
        } else if (request != null && request.body() instanceof FetchRequest fetch) {
            int maxBytes = quotas.maxFetchBytes(caller, Integer.MAX_VALUE);
            fetch.data()
                    .setMaxBytes(Math.min(fetch.maxBytes(), maxBytes))
                    .setMinBytes(Math.min(fetch.minBytes(), maxBytes));
        } else if (request != null && request.body().data() instanceof ShareFetchRequestData fetch) {
            fetch.setMaxBytes(quotas.maxFetchBytes(caller, fetch.maxBytes()));
        }
        return true;
    }

    static boolean carriesRecords(ApiKeys key) {
        return key == ApiKeys.PRODUCE || key == ApiKeys.FETCH || key == ApiKeys.SHARE_FETCH;
    }

    /** Charges the records of a fetch response, and sets {@code throttle_time_ms}. */
    void beforeSend(RequestContext context, ApiMessage response) {
        if (quotas.isEmpty()) {
            return;
        }
        if (response instanceof ProduceResponseData produced) {
            produced.setThrottleTimeMs(
                    (int) produce.delay(KafkaGroups.callerOf(context)).toMillis());
        } else if (response instanceof FetchResponseData fetched) {
            long bytes = fetched.responses().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .mapToLong(FetchResponse::recordsSize)
                    .sum();
            fetched.setThrottleTimeMs(chargeFetch(context, bytes));
        } else if (response instanceof ShareFetchResponseData fetched) {
            long bytes = fetched.responses().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .mapToLong(ShareFetchResponse::recordsSize)
                    .sum();
            fetched.setThrottleTimeMs(chargeFetch(context, bytes));
        }
    }

    /** Returns the throttle time in milliseconds. */
    private int chargeFetch(RequestContext context, long bytes) {
        Caller caller = KafkaGroups.callerOf(context);
        pause(consume, caller, consume.charge(caller, bytes));
        return (int) delay.toMillis();
    }

    private void pause(Pacer pacer, Caller caller, Duration duration) {
        delay = duration;
        remaining = () -> pacer.delay(caller);
    }
}
