package io.raftlog.client.internal;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerBuilder;
import io.raftlog.client.ProducerBuilder;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serde;
import io.raftlog.client.Subscription;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.RecoveryReport;
import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.internal.admin.Descriptions;
import io.raftlog.client.internal.admin.RoutedAdmin;
import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.RoutedCoordinatorClient;
import io.raftlog.client.internal.producer.RecordSender;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientClock;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.common.DaemonThreads;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.RecoverRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** The client implementation, based on a {@link ClusterRouter}. It owns the producers and consumers that it creates. */
public final class RoutedClient implements RaftlogClient {
    private static final long IDLE_CALLBACK_THREAD_SECONDS = 10;

    private final ClusterRouter router;
    private final Observers observers;
    private final CoordinatorClient coordinator;
    private final ExecutorService callbacks;
    private final Admin admin;
    private final Set<AutoCloseable> open = ConcurrentHashMap.newKeySet();

    private RoutedClient(
            ClusterRouter router, Observers observers, Function<ClusterRouter, CoordinatorClient> coordinator) {
        this.router = router;
        this.observers = observers;
        this.coordinator = coordinator.apply(router);
        // The pool is unbounded, because a callback may wait for a future that needs another pool thread to complete. A
        // bounded pool could deadlock.
        this.callbacks = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                IDLE_CALLBACK_THREAD_SECONDS,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                DaemonThreads.named("raftlog-client-callbacks"),
                // After shutdown, callbacks run on the calling thread, so that every future still completes.
                (task, closed) -> task.run());
        this.admin = new RoutedAdmin(router, callbacks);
    }

    public static RoutedClient connect(ClientConfig config) {
        return connect(config, ClientClock.SYSTEM, RoutedCoordinatorClient::new);
    }

    /** Connects with a custom clock and coordinator client. Visible for testing. */
    public static RoutedClient connect(
            ClientConfig config, ClientClock clock, Function<ClusterRouter, CoordinatorClient> coordinator) {
        try {
            return new RoutedClient(
                    ClusterRouter.connect(config, clock), new Observers(config.observers()), coordinator);
        } catch (CallFailedException e) {
            throw new RefusedException(e.failure().refusal(), e);
        }
    }

    /** See {@link RaftlogClient#recover}. */
    public static RecoveryReport recover(ClientConfig config, String planId, ChangeMode mode) {
        RecoverRequest request = RecoverRequest.newBuilder()
                .setPlanId(planId)
                .setApply(mode == ChangeMode.APPLY)
                .build();
        try {
            return Descriptions.recovery(
                    ClusterRouter.callWithoutMetadata(config, ClusterGrpc.getRecoverMethod(), request));
        } catch (CallFailedException e) {
            throw e.failure().definite() || mode == ChangeMode.DRY_RUN
                    ? new RefusedException(e.failure().refusal(), e)
                    : new OutcomeUnknownException(e.failure().refusal(), e);
        }
    }

    @Override
    public String clusterId() {
        return router.metadata().view().clusterId();
    }

    @Override
    public Admin admin() {
        return admin;
    }

    @Override
    public <K, V> ProducerBuilder<K, V> producer(Serde<K> keys, Serde<V> values) {
        return new TypedProducerBuilder<>(router, observers, keys, values, open);
    }

    @Override
    public <K, V> ConsumerBuilder<K, V> consumer(Serde<K> keys, Serde<V> values) {
        return new TypedConsumerBuilder<>(router, observers, keys, values, open, coordinator, callbacks);
    }

    @Override
    public void close() {
        try {
            closeAll();
        } finally {
            router.close();
            callbacks.shutdown();
        }
    }

    /** Producers close last, because a handler or a rebalance listener may still send, or even create one. */
    private void closeAll() {
        var failures = new ArrayList<RuntimeException>();
        closeEach(Subscription.class, failures);
        closeEach(Consumer.class, failures);
        closeEach(RecordSender.class, failures);
        if (!failures.isEmpty()) {
            failures.stream().skip(1).forEach(failures.getFirst()::addSuppressed);
            throw failures.getFirst();
        }
    }

    private void closeEach(Class<?> kind, List<RuntimeException> failures) {
        for (AutoCloseable each : open.stream().filter(kind::isInstance).toList()) {
            try {
                each.close();
            } catch (Exception e) {
                failures.add(e instanceof RuntimeException known ? known : new IllegalStateException(e));
            }
        }
    }
}
