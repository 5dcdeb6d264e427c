package io.raftlog.client.fake;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.raftlog.client.internal.group.CoordinatorClient;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * Holds the group coordinator of a {@link FakeCluster}, and injects faults into its responses.
 *
 * <p>Thread-safe.
 */
public final class FakeGroups {
    private final AtomicLong heartbeats = new AtomicLong();
    private volatile Optional<CoordinatorClient> coordinator = Optional.empty();
    private volatile UnaryOperator<byte[]> bytes = UnaryOperator.identity();

    /** Sets the coordinator. Group calls fail until there is one. */
    public void coordinatedBy(CoordinatorClient now) {
        coordinator = Optional.of(now);
    }

    /** Transforms the encoded bytes of every response to a group call. */
    public void onBytes(UnaryOperator<byte[]> newBytes) {
        bytes = newBytes;
    }

    /** The number of heartbeats that all nodes have received. */
    public long heartbeats() {
        return heartbeats.get();
    }

    CoordinatorClient coordinator() {
        return coordinator.orElseThrow();
    }

    void heartbeat() {
        heartbeats.incrementAndGet();
    }

    ServerServiceDefinition serviceOf(FakeCluster cluster, FakeNode node) {
        return RawResponseInterceptor.around(
                ServerInterceptors.intercept(new FakeGroupService(cluster, node), new ResponseInterceptor(cluster)),
                encoded -> bytes.apply(encoded));
    }
}
