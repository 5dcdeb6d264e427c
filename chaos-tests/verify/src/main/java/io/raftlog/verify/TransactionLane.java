package io.raftlog.verify;

import io.raftlog.client.RecordMetadata;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Value;
import io.raftlog.model.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A series of producers with one transactional id. Each writes to several partitions in a transaction, and commits or aborts
 * it. It leaves its last one open, and tries to commit that once its successor has begun: this must have no effect.
 *
 * <p>Confined to its thread.
 */
public final class TransactionLane implements Client {
    /** The first lane of these records; those of other clients are below. */
    private static final int FIRST_LANE = 2_000;

    private static final int MOST_TRANSACTIONS = 100;
    private static final int ONE_ABORTS_IN = 4;
    private static final int MOST_RECORDS = 6;

    private record Write(TopicPartition partition, long value) {}

    private final int number;
    private final Function<String, TransactionalSender> senders;
    private final WorkloadPlan copies;
    private final Journal journal;
    private final Stop stop;
    private final Random chance;
    private long counter;
    private @Nullable TransactionalSender replaced;

    public TransactionLane(
            int number, Function<String, TransactionalSender> senders, WorkloadPlan plan, Journal journal, Stop stop) {
        this.number = number;
        this.senders = senders;
        this.copies = plan.copies();
        this.journal = journal;
        this.stop = stop;
        this.chance = new Random(plan.seed() * 47 + number);
    }

    @Override
    public String name() {
        return "transactions-" + number;
    }

    @Override
    public void life() {
        TransactionalSender sender = senders.apply(copies.group() + "/" + name());
        commitTooLate();
        replaced = sender;
        long process = journal.newProcess();
        int count = chance.nextInt(MOST_TRANSACTIONS);
        for (int i = 0; i < count && !stop.requested(); i++) {
            if (!write(sender, process, chance.nextInt(ONE_ABORTS_IN) > 0)) {
                return;
            }
        }
        leaveOpen(sender, process);
    }

    @Override
    public void end() {
        if (replaced != null) {
            replaced.abandon();
        }
    }

    /** The history has this transaction as one that certainly never happens. */
    private void commitTooLate() {
        if (replaced != null) {
            try {
                replaced.commit();
            } catch (RaftlogException expected) {
                // Should it have had an effect, the checker finds records that must not be there.
            } finally {
                replaced.abandon();
            }
        }
    }

    /** Returns whether the producer may continue. */
    private boolean write(TransactionalSender sender, long process, boolean commits) {
        List<Write> records = records();
        EventPayload asked = asked(records);
        journal.recorder().invoke(process, "txn", asked, Details.NONE);
        EventPayload written;
        try {
            sender.begin();
            written = send(sender, records);
        } catch (RaftlogException e) {
            return neverCommitted(process, asked, false);
        }
        if (!commits) {
            return neverCommitted(process, asked, abort(sender));
        }
        try {
            sender.commit();
            journal.recorder().ok(process, "txn", written, Details.NONE);
            journal.tally().succeeded(0);
            return true;
        } catch (RaftlogException e) {
            journal.failed(process, "txn", asked, Details.NONE, e);
            return false;
        }
    }

    /** Returns whether the producer may continue. */
    private boolean abort(TransactionalSender sender) {
        try {
            sender.abort();
            return true;
        } catch (RaftlogException e) {
            // Kafka's producer allows no commit while an abort is pending.
            replaced = null;
            sender.abandon();
            return false;
        }
    }

    private boolean neverCommitted(long process, EventPayload asked, boolean continues) {
        journal.recorder().fail(process, "txn", asked, Details.NONE);
        journal.tally().refused();
        return continues;
    }

    private void leaveOpen(TransactionalSender sender, long process) {
        List<Write> records = records();
        EventPayload asked = asked(records);
        journal.recorder().invoke(process, "txn", asked, Details.NONE);
        try {
            sender.begin();
            send(sender, records);
        } catch (RaftlogException e) {
            // Less is left open, then.
        }
        neverCommitted(process, asked, false);
    }

    /** Returns the answer once all records are written. */
    private static EventPayload send(TransactionalSender sender, List<Write> records) {
        List<CompletableFuture<RecordMetadata>> answers = new ArrayList<>();
        for (Write record : records) {
            var checked = new CheckedValue(record.value(), "transaction", 0);
            answers.add(sender.send(record.partition(), checked.keyBytes(), checked.encode()));
        }
        List<MicroOp> written = new ArrayList<>();
        for (int i = 0; i < records.size(); i++) {
            Write record = records.get(i);
            try {
                long offset = answers.get(i).join().offset();
                written.add(new MicroOp.Sent(TopicScan.key(record.partition()), offset, Value.of(record.value())));
            } catch (CompletionException e) {
                throw e.getCause() instanceof RaftlogException known ? known : e;
            }
        }
        return EventPayload.of(written);
    }

    private static EventPayload asked(List<Write> records) {
        return EventPayload.of(records.stream()
                .map(record -> (MicroOp) Journal.send(record.partition(), record.value()))
                .toList());
    }

    private List<Write> records() {
        List<Write> records = new ArrayList<>();
        for (int i = 1 + chance.nextInt(MOST_RECORDS); i > 0; i--) {
            records.add(new Write(
                    new TopicPartition(copies.topic(), chance.nextInt(copies.partitions())),
                    CheckedValue.value(FIRST_LANE + number, counter++)));
        }
        return records;
    }
}
