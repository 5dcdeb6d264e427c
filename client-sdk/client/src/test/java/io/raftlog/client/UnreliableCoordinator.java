package io.raftlog.client;

import io.raftlog.client.fake.ModelCoordinator;
import io.raftlog.client.group.CoordinatorClient;
import io.raftlog.client.group.MemberHeartbeat;
import io.raftlog.client.group.MemberHeartbeatResponse;
import io.raftlog.client.group.MemberIdentity;
import io.raftlog.client.group.MemberProfile;
import io.raftlog.client.group.OpenTransaction;
import io.raftlog.client.routing.CallFailedException;
import io.raftlog.client.routing.Failure;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** A coordinator whose answers about transactions and offsets are sometimes lost, before or after it has obeyed. */
final class UnreliableCoordinator implements CoordinatorClient {
    static final int LOST_REQUEST = 0;
    static final int LOST_ANSWER = 1;

    private final ModelCoordinator model;
    private final IntSupplier luck;

    /** @param luck asked before each call: {@link #LOST_REQUEST}, {@link #LOST_ANSWER}, else neither */
    UnreliableCoordinator(ModelCoordinator model, IntSupplier luck) {
        this.model = model;
        this.luck = luck;
    }

    private <T> CompletableFuture<T> unreliable(Supplier<CompletableFuture<T>> call) {
        int drawn = luck.getAsInt();
        if (drawn != LOST_REQUEST) {
            CompletableFuture<T> answer = call.get();
            if (drawn != LOST_ANSWER) {
                return answer;
            }
        }
        return CompletableFuture.failedFuture(
                new CallFailedException(Failure.of(ErrorCode.TIMED_OUT, "no answer, on purpose")));
    }

    @Override
    public CompletableFuture<MemberHeartbeatResponse> beat(
            MemberProfile member, MemberHeartbeat beat, Progress progress) {
        return model.beat(member, beat, progress);
    }

    @Override
    public CompletableFuture<Boolean> news(MemberProfile member, Duration longest) {
        return model.news(member, longest);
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
    public CompletableFuture<OpenTransaction> begin(
            MemberIdentity member, Collection<PartitionId> partitions, Duration timeout) {
        return unreliable(() -> model.begin(member, partitions, timeout));
    }

    @Override
    public CompletableFuture<Void> commit(
            MemberIdentity member, Map<PartitionId, Long> offsets, OpenTransaction transaction) {
        return unreliable(() -> model.commit(member, offsets, transaction));
    }

    @Override
    public CompletableFuture<Void> abort(OpenTransaction transaction) {
        return unreliable(() -> model.abort(transaction));
    }
}
