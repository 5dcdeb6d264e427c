package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.error.HandlerFailedException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.routing.ClientTimer;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.function.Function;

/**
 * A publisher that creates a group member for each subscriber, and delivers records according to the subscriber's
 * demand.
 */
final class RecordPublisher<K, V> implements Flow.Publisher<ConsumerRecord<K, V>> {
    private static final HandlerOptions IN_ORDER = HandlerOptions.defaults().withRetryDelays();

    private final String groupId;
    private final ClientTimer timer;
    private final Function<HandlerProcessing<K, V>, HandlerSubscription<K, V>> join;

    /**
     * Creates a publisher.
     *
     * @param join joins the group, and returns a subscription that has not been started yet
     */
    RecordPublisher(
            String groupId, ClientTimer timer, Function<HandlerProcessing<K, V>, HandlerSubscription<K, V>> join) {
        this.groupId = groupId;
        this.timer = timer;
        this.join = join;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ConsumerRecord<K, V>> subscriber) {
        Objects.requireNonNull(subscriber, "subscriber");
        HandlerProcessing.Results<K, V> stopOnFailure = (record, attempts, why) -> {
            throw new HandlerFailedException(record.topicPartition(), record.offset(), attempts, why);
        };
        var work = new HandlerProcessing<K, V>(
                groupId, subscriber::onNext, stopOnFailure, IN_ORDER, record -> "all", 0, timer);
        Demand demand = new Demand(work);
        HandlerSubscription<K, V> subscription;
        try {
            subscription = join.apply(work);
        } catch (RaftlogException e) {
            subscriber.onSubscribe(demand);
            subscriber.onError(e);
            return;
        }
        subscriber.onSubscribe(demand);
        subscription.begin().whenStopped().whenComplete((nothing, thrown) -> {
            if (demand.cancelled) {
                return;
            }
            if (thrown == null) {
                subscriber.onComplete();
            } else {
                subscriber.onError(thrown);
            }
        });
    }

    private static final class Demand implements Flow.Subscription {
        private final HandlerProcessing<?, ?> work;
        private volatile boolean cancelled;

        Demand(HandlerProcessing<?, ?> work) {
            this.work = work;
        }

        @Override
        public void request(long count) {
            if (count < 1) {
                work.stopRequested()
                        .completeExceptionally(new IllegalArgumentException("request(" + count + ") is not positive"));
            } else {
                work.permit(count);
            }
        }

        @Override
        public void cancel() {
            cancelled = true;
            work.stopRequested().complete(null);
        }
    }
}
