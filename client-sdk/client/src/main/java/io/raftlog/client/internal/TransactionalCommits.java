package io.raftlog.client.internal;

import io.raftlog.client.internal.producer.DeliveryCallback;
import io.raftlog.client.internal.producer.EncodedRecord;
import io.raftlog.client.internal.producer.ProducerSettings;
import io.raftlog.client.internal.producer.RecordSender;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClusterMetadata;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Sequences;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Commits the offsets of a group member atomically with the output of the processed records. If the member no longer
 * owns one of the partitions, the coordinator refuses the whole transaction.
 *
 * <p>Output is kept in memory until it is committed. After a failed commit, the next commit resends that output, so
 * this member does not process the records again. If the outcome of a commit is unknown, this class fetches the
 * committed offsets to learn whether the commit succeeded.
 *
 * <p>Thread-safe.
 */
final class TransactionalCommits implements OffsetCommits {
    /**
     * If a member crashes, its open transaction blocks the consumers of the output and the next owner of the input
     * partitions. This timeout limits that delay.
     */
    private static final Duration TRANSACTION_TIMEOUT = Duration.ofSeconds(10);

    private static final int BATCH_BYTES = 64 << 10;
    private static final long BUFFER_BYTES = 32L << 20;

    private final GroupCommits commits;
    private final UncommittedOutput<?, ?> output;
    private final RecordSender sender;
    private final ClusterMetadata metadata;
    private final Consumer<Throwable> stop;
    private final Executor executor;
    private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

    /** The offsets of a transaction whose outcome is unknown. Accessed only by the commit in progress. */
    private Map<OwnedPartition, Long> inDoubt = Map.of();

    /**
     * Creates the committer of a member.
     *
     * @param sender a transactional sender, used by this object only
     * @param stop called with the reason if the output can never be written
     * @param executor runs the commits, which are blocking tasks
     */
    TransactionalCommits(
            GroupCommits commits,
            UncommittedOutput<?, ?> output,
            RecordSender sender,
            ClusterMetadata metadata,
            Consumer<Throwable> stop,
            Executor executor) {
        this.commits = commits;
        this.output = output;
        this.sender = sender;
        this.metadata = metadata;
        this.stop = stop;
        this.executor = executor;
    }

    /** Creates the sender for the records that a group member produces in its transactions. */
    static RecordSender sender(ClusterRouter router) {
        return RecordSender.ofTransactions(
                router,
                new ProducerSettings(
                        BATCH_BYTES,
                        Duration.ZERO,
                        CompressionCodec.NONE,
                        BUFFER_BYTES,
                        TRANSACTION_TIMEOUT,
                        Sequences.REMEMBERED_BATCHES));
    }

    @Override
    public synchronized CompletableFuture<Void> commit(Map<OwnedPartition, Long> offsets, boolean rewind) {
        if (offsets.isEmpty()) {
            return last.handle((done, thrown) -> null);
        }
        Map<OwnedPartition, Long> copy = Map.copyOf(offsets);
        last = last.handle((done, thrown) -> null).thenRunAsync(() -> commit(copy), executor);
        return last.copy();
    }

    private void commit(Map<OwnedPartition, Long> offsets) {
        resolveInDoubt();
        List<EncodedRecord> records = output.before(offsets);
        if (records.isEmpty()) {
            commits.commitIfStillHeld(offsets, null).join();
        } else {
            commit(offsets, records);
        }
        output.committed(offsets);
    }

    private void commit(Map<OwnedPartition, Long> offsets, List<EncodedRecord> records) {
        ProducerIdentity transaction = begin(records);
        try {
            send(records, transaction);
            inDoubt = offsets;
            commits.commitIfStillHeld(offsets, transaction).join();
            inDoubt = Map.of();
        } catch (RuntimeException e) {
            // The commit may have succeeded despite the exception. Aborting is still safe, because it has no effect on
            // a committed transaction.
            commits.abort(transaction);
            throw e;
        }
    }

    private ProducerIdentity begin(List<EncodedRecord> records) {
        Set<PartitionId> partitions =
                records.stream().map(EncodedRecord::partitionId).collect(Collectors.toSet());
        try {
            return commits.begin(partitions, TRANSACTION_TIMEOUT).join();
        } catch (CompletionException e) {
            Failure failure = CallFailedException.failureOf(e);
            throw refused(
                    failure.code() == ErrorCode.UNKNOWN_PARTITION
                            ? deletedTopic(records).orElse(failure)
                            : failure);
        }
    }

    /**
     * Returns a failure that names the deleted output topic, if there is one. The node's own error contains only the
     * topic id.
     */
    private Optional<Failure> deletedTopic(List<EncodedRecord> records) {
        return records.stream()
                .map(EncodedRecord::topic)
                .distinct()
                .flatMap(topic -> metadata.endOf(topic).join().stream()
                        .map(end -> end.failure(topic, "call process again: its output will go to the new topic")))
                .findFirst();
    }

    /** Sends the records in the transaction, and waits until all are acknowledged. */
    private void send(List<EncodedRecord> records, ProducerIdentity transaction) {
        sender.begin(transaction);
        Refusals refusals = new Refusals();
        for (EncodedRecord record : records) {
            sender.append(record, refusals, TRANSACTION_TIMEOUT.toNanos()).ifPresent(refusals::failed);
        }
        sender.flush();
        Failure failure = refusals.worst();
        if (failure != null) {
            throw refused(failure);
        }
    }

    private CallFailedException refused(Failure failure) {
        if (isFatal(failure)) {
            stop.accept(Failures.exception(failure));
        }
        return new CallFailedException(failure);
    }

    /** Returns whether the failure is permanent, so that a new transaction would fail in the same way. */
    private static boolean isFatal(Failure failure) {
        return switch (failure.code()) {
            case INVALID_TRANSACTION_STATE, STALE_PRODUCER_EPOCH, UNKNOWN_PRODUCER -> false;
            default -> !failure.allowsIdempotentRetry();
        };
    }

    /**
     * Resolves a commit with an unknown outcome. Offsets and output are committed atomically, so the committed offsets
     * show whether the commit succeeded.
     */
    private void resolveInDoubt() {
        if (inDoubt.isEmpty()) {
            return;
        }
        // A begin request without partitions fences the old transaction, so its outcome cannot change after the
        // committed offsets are read.
        begin(List.of());
        Map<OwnedPartition, Long> committed = new HashMap<>();
        commits.committed(inDoubt.keySet()).join().forEach((partition, offset) -> {
            if (offset >= inDoubt.getOrDefault(partition, Long.MAX_VALUE)) {
                partition.committed(offset);
                committed.put(partition, offset);
            }
        });
        output.committed(committed);
        inDoubt = Map.of();
    }

    /** Collects the most severe failure among the records of a transaction. */
    private static final class Refusals implements DeliveryCallback {
        private @Nullable Failure worst;

        @Override
        public void appended(long offset, boolean duplicate) {}

        @Override
        public synchronized void failed(Failure failure) {
            // Keep the first failure unless a fatal one follows. Later failures are usually just consequences of the
            // first.
            if (worst == null || (!isFatal(worst) && isFatal(failure))) {
                worst = failure;
            }
        }

        synchronized @Nullable Failure worst() {
            return worst;
        }
    }
}
