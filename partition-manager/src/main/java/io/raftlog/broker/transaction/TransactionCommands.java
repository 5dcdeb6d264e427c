package io.raftlog.broker.transaction;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.common.Futures;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Sends commands to the coordinator of transactions. Those that come while an entry is on its way gather, and become the
 * next one.
 *
 * <p>Thread-safe.
 */
public final class TransactionCommands {
    /** Bounds an entry; the rest waits for the next one. */
    private static final int MOST_IN_ONE = 1_000;
    /** While the metadata group has no leader, clients ask again and again. */
    private static final int MOST_WAITING = 10 * MOST_IN_ONE;

    /** Of the transactional ids in an entry, which may be long. */
    private static final int MAX_ID_CHARACTERS = 256 << 10;

    static final long ANY = 0;

    private record Waiting(TransactionChange command, long coordinator, CompletableFuture<TransactionReply> reply) {}

    private final MetadataGroup group;
    private final long sender = ThreadLocalRandom.current().nextLong();
    private final List<Waiting> waiting = new ArrayList<>();
    private boolean busy;
    private long entries;

    public TransactionCommands(MetadataGroup group) {
        this.group = group;
    }

    /** Never fails: if the outcome is unknown, the reply is a refusal that says so. */
    public CompletableFuture<TransactionReply> send(TransactionChange command) {
        return send(command, ANY);
    }

    /**
     * As {@link #send(TransactionChange)}, but without effect once another coordinator has started: the producer has repeated the
     * command there, and may be in its next transaction.
     *
     * @param coordinator the epoch in which the command was taken
     */
    public CompletableFuture<TransactionReply> send(TransactionChange command, long coordinator) {
        Waiting one = new Waiting(command, coordinator, new CompletableFuture<>());
        synchronized (this) {
            if (waiting.size() >= MOST_WAITING) {
                return CompletableFuture.completedFuture(new TransactionReply.Refused(Refusal.of(
                        ErrorCode.METADATA_UNAVAILABLE, MOST_WAITING + " commands wait for the metadata group")));
            }
            waiting.add(one);
            if (busy) {
                return one.reply();
            }
            busy = true;
        }
        sendWaiting();
        return one.reply();
    }

    private void sendWaiting() {
        List<Waiting> sent = new ArrayList<>();
        long number;
        long coordinator;
        synchronized (this) {
            if (waiting.isEmpty()) {
                busy = false;
                return;
            }
            coordinator = waiting.get(0).coordinator();
            int characters = 0;
            // Past others: a producer waits for each answer, so its own commands keep their order.
            for (Iterator<Waiting> all = waiting.iterator();
                    all.hasNext() && sent.size() < MOST_IN_ONE && characters < MAX_ID_CHARACTERS; ) {
                Waiting one = all.next();
                if (one.coordinator() == coordinator) {
                    sent.add(one);
                    characters += one.command().getId().length();
                    all.remove();
                }
            }
            number = ++entries;
        }
        group.propose(Commands.changeTransactions(
                        sender,
                        number,
                        coordinator,
                        sent.stream().map(Waiting::command).toList()))
                .whenComplete((reply, failure) -> {
                    sendWaiting();
                    answer(sent, reply, failure);
                });
    }

    private static void answer(List<Waiting> sent, MetadataReply reply, Throwable failure) {
        if (reply instanceof MetadataReply.Transactions transactions
                && transactions.replies().size() == sent.size()) {
            for (int i = 0; i < sent.size(); i++) {
                sent.get(i).reply().complete(transactions.replies().get(i));
            }
            return;
        }
        TransactionReply unknown = new TransactionReply.Refused(
                reply instanceof MetadataReply.Refused refused
                        ? refused.refusal()
                        : Refusal.of(
                                ErrorCode.METADATA_UNAVAILABLE,
                                "the metadata group did not answer: "
                                        + (failure == null ? String.valueOf(reply) : Futures.cause(failure))));
        sent.forEach(one -> one.reply().complete(unknown));
    }
}
