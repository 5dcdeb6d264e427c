package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import com.google.protobuf.ByteString;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.HoldTransactionsRequest;
import io.raftlog.protocol.v1.HoldTransactionsResponse;
import io.raftlog.protocol.v1.OffsetToCommit;
import io.raftlog.protocol.v1.TakeMomentRequest;
import io.raftlog.protocol.v1.TakeMomentResponse;
import io.raftlog.raft.PeerPort;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Reads the ends of partitions and the offsets of transactional groups at one moment, to which a standby can be promoted.
 *
 * <p>The metadata group decides all transactions. Values that were read while it decided none belong together, so they are read between
 * two fingerprints of its decisions. If those differ, all nodes hold their commits during a second attempt. That takes only round trips
 * within the cluster, however far away the caller is. Holds are paced, so that they take a small share of the time. A mere reader gets none,
 * because it could use up those of a mirror.
 *
 * <p>Thread-safe.
 */
public final class MomentHandler {
    private static final PeerPort.Method<HoldTransactionsRequest, HoldTransactionsResponse> HOLD =
            new PeerPort.Method<>(
                    "hold-transactions", HoldTransactionsRequest.parser(), HoldTransactionsResponse.parser());

    private static final Duration MAX_HOLD = Duration.ofSeconds(1);

    /** After a hold, commits flow freely for this many times as long. */
    private static final int PAUSE_PER_HOLD = 50;

    private static final int MAX_HELD_ATTEMPTS = 3;
    private static final int MAX_GROUPS = 10_000;
    private static final int MAX_IN_FLIGHT = 256;

    /** @param isDisturbed whether only a decision has made the moment inconsistent, so that a hold helps */
    private record Attempt(TakeMomentResponse moment, boolean isDisturbed) {}

    private final int nodeId;
    private final TransactionHandler transactions;
    private final GroupCoordinator groups;
    private final LeaderQueryHandler leaders;
    private final MetadataAccess metadata;
    private final PeerPort port;
    private final IntPredicate suspects;
    private final InstantSource clock;
    private final LongSupplier nanoTime;

    /** The {@link #nanoTime} at which the next hold may begin. */
    private final AtomicLong nextHoldNanos;

    /** @param suspects whether the failure detector suspects a node */
    public MomentHandler(
            int nodeId,
            TransactionHandler transactions,
            GroupCoordinator groups,
            LeaderQueryHandler leaders,
            MetadataAccess metadata,
            PeerPort port,
            IntPredicate suspects,
            InstantSource clock,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.transactions = transactions;
        this.groups = groups;
        this.leaders = leaders;
        this.metadata = metadata;
        this.port = port;
        this.suspects = suspects;
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.nextHoldNanos = new AtomicLong(nanoTime.getAsLong());
    }

    /** Serves the holds that the coordinator asks for. */
    public PeerPort.Registration serve(Executor executor) {
        return port.serveCalls(
                HOLD,
                request -> CompletableFuture.completedFuture(request).thenComposeAsync(transactions::hold, executor));
    }

    public static boolean mayHold(CallerView view) {
        return view.allows(view.toHoldCommits());
    }

    /** Fails with {@link RequestException} unless this node is the coordinator. */
    public CompletableFuture<TakeMomentResponse> take(TakeMomentRequest request, CallerView view) {
        transactions.requireCoordinator();
        MetadataImage image = metadata.image();
        boolean mayHold = mayHold(view);
        // A mirror names the transactional groups of all users, so this limit would let one of them end its moments.
        if (!mayHold && request.getGroupIdsCount() > MAX_GROUPS) {
            throw RequestException.invalid("more than " + MAX_GROUPS + " groups in one request");
        }
        List<PartitionId> partitions = request.getTopicIdsList().stream()
                .distinct()
                .flatMap(id -> image.topic(Protos.uuid("topic_ids", id)).stream())
                .flatMap(RegisteredTopic::partitionIds)
                .toList();
        return attempt(request, partitions, view).thenCompose(first -> {
            long beganNanos = nanoTime.getAsLong();
            long allowedNanos = nextHoldNanos.get();
            if (!first.isDisturbed()
                    || !mayHold
                    || beganNanos - allowedNanos < 0
                    || !nextHoldNanos.compareAndSet(allowedNanos, beganNanos + PAUSE_PER_HOLD * MAX_HOLD.toNanos())) {
                return CompletableFuture.completedFuture(first.moment());
            }
            // The hold does not wait for the partitions that were unavailable just now.
            List<PartitionId> available = first.moment().getEndsList().stream()
                    .map(end -> Protos.partitionId(end.getPartition()))
                    .toList();
            return hold(MAX_HOLD)
                    .thenCompose(held -> attemptHeld(request, available, view, MAX_HELD_ATTEMPTS))
                    .whenComplete((second, failure) -> {
                        var _ = hold(Duration.ZERO);
                        long heldNanos = Math.min(MAX_HOLD.toNanos(), nanoTime.getAsLong() - beganNanos);
                        nextHoldNanos.set(nanoTime.getAsLong() + PAUSE_PER_HOLD * heldNanos);
                    });
        });
    }

    /** The decisions that were in flight when the hold began may disturb the first attempt. */
    private CompletableFuture<TakeMomentResponse> attemptHeld(
            TakeMomentRequest request, List<PartitionId> partitions, CallerView view, int attempts) {
        return attempt(request, partitions, view)
                .thenCompose(result -> result.isDisturbed() && attempts > 1
                        ? attemptHeld(request, partitions, view, attempts - 1)
                        : CompletableFuture.completedFuture(result.moment()));
    }

    /** A node that misses the hold costs this attempt, and never a wrong result. */
    private CompletableFuture<Void> hold(Duration timeout) {
        var request = HoldTransactionsRequest.newBuilder()
                .setTimeoutMs((int) timeout.toMillis())
                .build();
        return CompletableFuture.allOf(metadata.image().nodes().keySet().stream()
                .filter(node -> node == nodeId || !suspects.test(node))
                .map(node -> (node == nodeId ? transactions.hold(request) : port.call(node, HOLD, request, MAX_HOLD))
                        .handle((held, failure) -> true))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Attempt> attempt(
            TakeMomentRequest request, List<PartitionId> partitions, CallerView view) {
        Set<ByteString> topics = Set.copyOf(request.getTopicIdsList());
        var moment = TakeMomentResponse.newBuilder().setTimeMs(clock.millis());
        // Without its markers, a decided transaction would look open. The groups are needed nevertheless.
        return transactions
                .awaitMarkers(topics)
                .handle((fingerprint, failure) -> Optional.ofNullable(fingerprint))
                // The ends come after the offsets, so that no group is ahead of its input.
                .thenCompose(before -> offsets(request, topics, view)
                        .thenApply(moment::addAllGroups)
                        .thenCompose(withGroups -> ends(partitions))
                        .thenApply(moment::addAllEnds)
                        .thenCompose(withEnds -> transactions.fingerprint())
                        .thenApply(after -> new Attempt(
                                moment.setConsistent(before.equals(Optional.of(after)))
                                        .build(),
                                before.isPresent() && !moment.getConsistent())));
    }

    private CompletableFuture<List<TakeMomentResponse.Group>> offsets(
            TakeMomentRequest request, Set<ByteString> topics, CallerView view) {
        List<String> ids = Stream.concat(request.getGroupIdsList().stream(), groups.transactionalGroups().stream())
                .distinct()
                .filter(id -> view.allows(DESCRIBE.group(id)))
                .toList();
        return Futures.inBatches(
                ids,
                MAX_IN_FLIGHT,
                id -> groups.offsets(id, Optional.empty())
                        .thenApply(found -> found.offsets().values())
                        .exceptionallyCompose(failure -> RequestException.find(failure)
                                        .filter(error -> error.code() == ErrorCode.UNKNOWN_GROUP)
                                        .isPresent()
                                ? CompletableFuture.completedFuture(List.of())
                                : CompletableFuture.failedFuture(failure))
                        .thenApply(offsets -> TakeMomentResponse.Group.newBuilder()
                                .setGroupId(id)
                                .addAllOffsets(offsets.stream()
                                        .filter(offset -> offset.offset() >= 0
                                                && topics.contains(ByteStrings.of(
                                                        offset.partition().topicId())))
                                        .map(offset -> OffsetToCommit.newBuilder()
                                                .setPartition(Protos.partitionId(offset.partition()))
                                                .setOffset(offset.offset())
                                                .setMetadata(offset.metadata())
                                                .build())
                                        .toList())
                                .build()));
    }

    private CompletableFuture<List<TakeMomentResponse.PartitionEnd>> ends(List<PartitionId> partitions) {
        return Futures.inBatches(
                        partitions,
                        MAX_IN_FLIGHT,
                        id -> leaders.end(id).handle((end, unavailable) -> Optional.ofNullable(end)))
                .thenApply(ends -> ends.stream().flatMap(Optional::stream).toList());
    }
}
