package io.raftlog.verify;

import io.raftlog.client.RecordMetadata;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Value;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a series of producers with the same transactional id. Each writes to several partitions in transactions, which
 * it commits or aborts. Each producer leaves its last transaction open, and tries to commit it after being fenced by
 * the next producer. That commit must have no effect.
 *
 * <p>Confined to its thread.
 */
public final class TransactionWorkload implements WorkloadClient {
    /**
     * The first lane number of this workload. A lane number is the producer's part of a unique {@code CheckedValue}.
     * Ordinary producers and {@code CopyWorkload} use lower numbers.
     */
    private static final int FIRST_LANE = 2_000;

    /** About how long a transaction takes on a busy machine. */
    static final Duration USUAL_DURATION = Duration.ofMillis(100);

    private static final int MAX_TRANSACTIONS = 100;
    private static final int ABORT_ONE_IN = 4;
    private static final int MAX_RECORDS = 6;

    private record Write(TopicPartition partition, long value) {}

    private final int number;
    private final Function<String, TransactionalSender> senders;
    private final WorkloadPlan copies;
    private final WorkloadJournal journal;
    private final StopSignal stop;
    private final Random random;
    /**
     * The partitions of failed transactions, which each later one includes until it commits. Otherwise the checker would
     * take them for unavailable until they are chosen again by chance.
     */
    private final Set<TopicPartition> retried = new LinkedHashSet<>();

    private long counter;
    private @Nullable TransactionalSender predecessor;

    public TransactionWorkload(
            int number,
            Function<String, TransactionalSender> senders,
            WorkloadPlan plan,
            WorkloadJournal journal,
            StopSignal stop) {
        this.number = number;
        this.senders = senders;
        this.copies = plan.copies();
        this.journal = journal;
        this.stop = stop;
        this.random = new Random(plan.seed() * 47 + number);
    }

    @Override
    public String name() {
        return "transactions-" + number;
    }

    @Override
    public void run() throws InterruptedException {
        TransactionalSender sender = senders.apply(copies.group() + "/" + name());
        commitFenced();
        predecessor = sender;
        long process = journal.newProcess();
        int count = random.nextInt(MAX_TRANSACTIONS);
        for (int i = 0; i < count && !stop.requested(); i++) {
            if (!write(sender, process, random.nextInt(ABORT_ONE_IN) > 0)) {
                return;
            }
            stop.await(copies.pauseAfter(USUAL_DURATION));
        }
        leaveOpen(sender, process);
    }

    @Override
    public void end() {
        if (predecessor != null) {
            predecessor.abandon();
        }
    }

    /** Tries to commit the fenced producer's open transaction, which the history already records as failed. */
    private void commitFenced() {
        if (predecessor != null) {
            try {
                predecessor.commit();
            } catch (RaftlogException expected) {
                // A fenced producer's commit must fail. If it had an effect anyway, the checker reports an aborted
                // read.
            } finally {
                predecessor.abandon();
            }
        }
    }

    /** Runs one transaction. Returns false if the producer has failed and must be replaced. */
    private boolean write(TransactionalSender sender, long process, boolean commits) {
        List<Write> records = records();
        EventPayload request = request(records);
        journal.recorder().invoke(process, "txn", request, Details.NONE);
        EventPayload written;
        try {
            sender.begin();
            written = send(sender, records);
        } catch (RaftlogException e) {
            neverCommitted(process, request, WorkloadJournal.withError(Details.NONE, e));
            retry(records);
            return false;
        }
        if (!commits) {
            boolean aborted = abort(sender);
            neverCommitted(process, request, Details.NONE);
            return aborted;
        }
        try {
            sender.commit();
            journal.recorder().ok(process, "txn", written, Details.NONE);
            journal.counters().succeeded(0);
            journal.counters().progressed("transactions");
            retried.clear();
            return true;
        } catch (RaftlogException e) {
            journal.failed(process, "txn", request, Details.NONE, e);
            retry(records);
            return false;
        }
    }

    private void retry(List<Write> records) {
        records.forEach(record -> retried.add(record.partition()));
    }

    /** Aborts the transaction. Returns false if the producer has failed and must be replaced. */
    private boolean abort(TransactionalSender sender) {
        try {
            sender.abort();
            return true;
        } catch (RaftlogException e) {
            // Forget this producer, so that commitFenced() does not use it. Kafka's producer does not allow a commit
            // while an abort is pending.
            predecessor = null;
            sender.abandon();
            return false;
        }
    }

    /**
     * @param details the error that ended the transaction, if any. Without an error, the checker treats the abort as
     *     intentional
     */
    private void neverCommitted(long process, EventPayload request, Details details) {
        journal.recorder().fail(process, "txn", request, details);
        journal.counters().refused();
    }

    private void leaveOpen(TransactionalSender sender, long process) {
        List<Write> records = records();
        EventPayload request = request(records);
        journal.recorder().invoke(process, "txn", request, Details.NONE);
        try {
            sender.begin();
            send(sender, records);
            neverCommitted(process, request, Details.NONE);
        } catch (RaftlogException e) {
            neverCommitted(process, request, WorkloadJournal.withError(Details.NONE, e));
            retry(records);
        }
    }

    /** Sends the records, waits until all are acknowledged, and returns their offsets as a payload for the history. */
    private static EventPayload send(TransactionalSender sender, List<Write> records) {
        List<CompletableFuture<RecordMetadata>> responses = new ArrayList<>();
        for (Write record : records) {
            var checked = new CheckedValue(record.value(), "transaction", 0);
            responses.add(sender.send(record.partition(), checked.keyBytes(), checked.encode()));
        }
        List<MicroOp> written = new ArrayList<>();
        for (int i = 0; i < records.size(); i++) {
            Write record = records.get(i);
            try {
                long offset = responses.get(i).join().offset();
                written.add(new MicroOp.Sent(TopicScan.key(record.partition()), offset, Value.of(record.value())));
            } catch (CompletionException e) {
                throw e.getCause() instanceof RaftlogException known ? known : e;
            }
        }
        return EventPayload.of(written);
    }

    private static EventPayload request(List<Write> records) {
        return EventPayload.of(records.stream()
                .map(record -> (MicroOp) WorkloadJournal.send(record.partition(), record.value()))
                .toList());
    }

    private List<Write> records() {
        List<TopicPartition> partitions = new ArrayList<>(retried);
        for (int i = 1 + random.nextInt(MAX_RECORDS); i > 0; i--) {
            partitions.add(new TopicPartition(copies.topic(), random.nextInt(copies.partitions())));
        }
        List<Write> records = new ArrayList<>();
        for (TopicPartition partition : partitions) {
            records.add(new Write(partition, CheckedValue.value(FIRST_LANE + number, counter++)));
        }
        return records;
    }
}
