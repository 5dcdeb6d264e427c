package io.raftlog.broker.transaction;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.common.Futures;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.ForwardedCommands;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.Partition;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/**
 * Proposes transaction commands to the metadata group. One entry is in flight at a time; commands that arrive meanwhile
 * are batched into the next one.
 *
 * <p>Thread-safe.
 */
public final class TransactionCommands {

    private static final int MAX_COMMANDS_PER_ENTRY = ForwardedCommands.MAX_TRANSACTION_CHANGES;
    /**
     * The maximum number of queued commands. Without it, retries would pile up while the metadata group has no leader.
     */
    private static final int MAX_QUEUED = 10 * MAX_COMMANDS_PER_ENTRY;

    /** Commands are batched into one Raft entry until the entry has reached this size. */
    private static final int FULL_ENTRY_BYTES = 256 << 10;

    static final long ANY_EPOCH = 0;

    /** Decides whether a partition has room for one more transaction of a producer. */
    @FunctionalInterface
    public interface PartitionLimits {
        PartitionLimits NONE = (partition, producerId) -> Optional.empty();

        Optional<Refusal> refusal(PartitionId partition, long producerId);
    }

    private record Queued(
            TransactionChange.Builder command, long coordinatorEpoch, CompletableFuture<TransactionReply> reply) {}

    private final MetadataGroup group;
    private final Function<TransactionChange, Optional<Refusal>> capacity;
    private final PartitionLimits limits;
    private final long sender = ThreadLocalRandom.current().nextLong();
    private final List<Queued> queue = new ArrayList<>();

    /** For each transactional id, the latest queued command that reports written markers. */
    private final Map<String, Queued> reports = new HashMap<>();

    private boolean inFlight;
    private boolean held;
    private long entries;

    public TransactionCommands(MetadataGroup group) {
        this(group, enlist -> Optional.empty(), PartitionLimits.NONE);
    }

    /** @param capacity refuses a command that opens or extends a transaction, if open transactions have no memory left */
    public TransactionCommands(
            MetadataGroup group, Function<TransactionChange, Optional<Refusal>> capacity, PartitionLimits limits) {
        this.limits = limits;
        this.capacity = capacity;
        this.group = group;
    }

    /** Proposes a command. The future never fails: if the outcome is unknown, the reply is a refusal that says so. */
    public CompletableFuture<TransactionReply> send(TransactionChange command) {
        return send(command, ANY_EPOCH);
    }

    /**
     * Like {@link #send(TransactionChange)}, but the command is ignored if another coordinator has started in the
     * meantime. By then, the producer has retried on the new coordinator and may have begun its next transaction.
     *
     * @param coordinatorEpoch the epoch in which this node received the command
     */
    public CompletableFuture<TransactionReply> send(TransactionChange command, long coordinatorEpoch) {
        Optional<Refusal> full = command.hasEnlist() ? capacity.apply(command) : Optional.empty();
        if (full.isPresent()) {
            return CompletableFuture.completedFuture(new TransactionReply.Refused(full.get()));
        }
        for (Partition partition : command.getEnlist().getPartitionsList()) {
            Optional<Refusal> refusal = limits.refusal(
                    PartitionIds.fromProto(partition), command.getEnlist().getProducerId());
            if (refusal.isPresent()) {
                return CompletableFuture.completedFuture(new TransactionReply.Refused(refusal.get()));
            }
        }
        Queued one = new Queued(command.toBuilder(), coordinatorEpoch, new CompletableFuture<>());
        synchronized (this) {
            Queued report = command.hasFinished() ? reports.get(command.getId()) : null;
            if (report != null
                    && report.command().getFinishedBuilder().getNumber()
                            == command.getFinished().getNumber()) {
                // Merge the marker reports of a transaction. One command per partition would repeat the transactional
                // id, which can take 32 KiB.
                report.command().getFinishedBuilder().mergeFrom(command.getFinished());
                return report.reply();
            }
            if (queue.size() >= MAX_QUEUED) {
                return CompletableFuture.completedFuture(new TransactionReply.Refused(Refusal.of(
                        ErrorCode.METADATA_UNAVAILABLE, MAX_QUEUED + " commands are waiting for the metadata group")));
            }
            queue.add(one);
            if (command.hasFinished()) {
                reports.put(command.getId(), one);
            }
            if (inFlight) {
                return one.reply();
            }
            inFlight = true;
        }
        sendQueued();
        return one.reply();
    }

    /**
     * Keeps the commands that can decide a transaction in the queue until {@link #release}.
     *
     * @return false if they are held already
     */
    synchronized boolean hold() {
        boolean wasHeld = held;
        held = true;
        return !wasHeld;
    }

    void release() {
        synchronized (this) {
            held = false;
            if (inFlight) {
                return;
            }
            inFlight = true;
        }
        sendQueued();
    }

    private boolean maySend(Queued one) {
        return !held || one.command().hasEnlist() || one.command().hasFinished();
    }

    private void sendQueued() {
        List<Queued> batch = new ArrayList<>();
        List<TransactionChange> changes = new ArrayList<>();
        long number;
        long coordinatorEpoch;
        synchronized (this) {
            Optional<Queued> first = queue.stream().filter(this::maySend).findFirst();
            if (first.isEmpty()) {
                inFlight = false;
                return;
            }
            coordinatorEpoch = first.get().coordinatorEpoch();
            int bytes = 0;
            // A Raft entry holds the commands of one coordinator epoch, so commands of other epochs wait for a later
            // entry. This cannot reorder the commands of one producer, because a producer waits for each response.
            for (Iterator<Queued> all = queue.iterator();
                    all.hasNext() && batch.size() < MAX_COMMANDS_PER_ENTRY && bytes < FULL_ENTRY_BYTES; ) {
                Queued one = all.next();
                if (one.coordinatorEpoch() == coordinatorEpoch && maySend(one)) {
                    batch.add(one);
                    TransactionChange change = one.command().build();
                    changes.add(change);
                    bytes += change.getSerializedSize();
                    reports.remove(change.getId(), one);
                    all.remove();
                }
            }
            number = ++entries;
        }
        group.propose(Commands.changeTransactions(sender, number, coordinatorEpoch, changes))
                .whenComplete((reply, failure) -> {
                    sendQueued();
                    complete(batch, reply, failure);
                });
    }

    private static void complete(List<Queued> batch, MetadataReply reply, Throwable failure) {
        if (reply instanceof MetadataReply.Transactions transactions
                && transactions.replies().size() == batch.size()) {
            for (int i = 0; i < batch.size(); i++) {
                batch.get(i).reply().complete(transactions.replies().get(i));
            }
            return;
        }
        TransactionReply unknown = new TransactionReply.Refused(
                reply instanceof MetadataReply.Refused refused
                        ? refused.refusal()
                        : Refusal.of(
                                ErrorCode.METADATA_UNAVAILABLE,
                                "the metadata group did not respond: "
                                        + (failure == null ? String.valueOf(reply) : Futures.cause(failure))));
        batch.forEach(one -> one.reply().complete(unknown));
    }
}
