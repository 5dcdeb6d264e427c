package io.raftlog.client.fake;

import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.MemberHeartbeat;
import io.raftlog.client.internal.group.MemberHeartbeatResponse;
import io.raftlog.client.internal.group.MemberIdentity;
import io.raftlog.client.internal.group.MemberProfile;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** A coordinator client that drops some of the requests and responses for transactions and offsets. */
public final class UnreliableCoordinator implements CoordinatorClient {
    public static final int LOST_REQUEST = 0;
    public static final int LOST_RESPONSE = 1;

    private final ModelCoordinator model;
    private final IntSupplier faults;

    /**
     * Wraps the model coordinator.
     *
     * @param faults called before each request; returns {@link #LOST_REQUEST}, {@link #LOST_RESPONSE}, or any other
     *     value for no fault
     */
    public UnreliableCoordinator(ModelCoordinator model, IntSupplier faults) {
        this.model = model;
        this.faults = faults;
    }

    private <T> CompletableFuture<T> unreliable(Supplier<CompletableFuture<T>> call) {
        int drawn = faults.getAsInt();
        if (drawn != LOST_REQUEST) {
            CompletableFuture<T> response = call.get();
            if (drawn != LOST_RESPONSE) {
                return response;
            }
        }
        return CompletableFuture.failedFuture(
                new CallFailedException(Failure.of(ErrorCode.TIMED_OUT, "injected timeout")));
    }

    @Override
    public CompletableFuture<MemberHeartbeatResponse> heartbeat(
            MemberProfile member, MemberHeartbeat heartbeat, Progress progress) {
        return model.heartbeat(member, heartbeat, progress);
    }

    @Override
    public CompletableFuture<Boolean> awaitAssignmentChange(MemberProfile member, Duration maxWait) {
        return model.awaitAssignmentChange(member, maxWait);
    }

    @Override
    public CompletableFuture<Map<PartitionId, Failure>> commit(
            MemberIdentity member, Map<PartitionId, Long> offsets, boolean rewind) {
        return unreliable(() -> model.commit(member, offsets, rewind));
    }

    @Override
    public CompletableFuture<Map<PartitionId, CommittedOffset>> committed(
            MemberIdentity member, Collection<PartitionId> partitions) {
        return unreliable(() -> model.committed(member, partitions));
    }

    @Override
    public CompletableFuture<ProducerIdentity> begin(
            MemberIdentity member, Collection<PartitionId> partitions, Duration timeout) {
        return unreliable(() -> model.begin(member, partitions, timeout));
    }

    @Override
    public CompletableFuture<Void> commit(
            MemberIdentity member, Map<PartitionId, Long> offsets, ProducerIdentity transaction) {
        return unreliable(() -> model.commit(member, offsets, transaction));
    }

    @Override
    public CompletableFuture<Void> abort(ProducerIdentity transaction) {
        return unreliable(() -> model.abort(transaction));
    }
}
