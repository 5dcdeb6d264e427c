package io.raftlog.broker.transaction;

import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.metadata.v1.TransactionChange;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds timed-out transactions and expired transactional ids. Only the leader of the metadata group searches, and
 * proposes the result, so that applying an entry never requires a scan. See {@code docs/design/coordinators.md}.
 *
 * <p>Confined to one thread.
 */
public final class TransactionExpiration {
    /** How often {@link #propose} is to be called. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The interval between searches for expired ids. Each search reads all ids. */
    private static final Duration ID_CHECK_INTERVAL = Duration.ofMinutes(1);

    private static final int MAX_IDS_PER_COMMAND = 10_000;
    /**
     * The maximum number of transactional ids that one call of {@link #propose} expires. The call's commands may be
     * batched, so together they must fit into one Raft entry.
     */
    private static final int MAX_IDS_PER_CALL = 5 * MAX_IDS_PER_COMMAND;

    /**
     * Matches the parts of a transactional id that an application typically generates: counters, and the hexadecimal
     * groups of a UUID.
     */
    private static final Pattern NUMBER = Pattern.compile("(?<!\\p{Alnum})\\p{XDigit}++(?!\\p{Alnum})");

    private static final Pattern SUBTASK_AND_CHECKPOINT = Pattern.compile("-\\d{1,5}-\\d{1,19}$");

    private record TransactionKey(long producerId, long number) {}

    /** @param newer how many transactional ids of the same {@link #series} were used more recently than this id */
    private record Unused(Transaction transaction, int newer) {}

    private final TransactionLimits limits;
    private final InstantSource clock;
    private final LongSupplier nanoTime;
    private Map<TransactionKey, Long> deadlinesNanos = Map.of();
    private long lastIdCheckNanos;
    private CompletableFuture<?> proposed = CompletableFuture.completedFuture(null);

    /** @param nanoTime a monotonic clock */
    public TransactionExpiration(TransactionLimits limits, InstantSource clock, LongSupplier nanoTime) {
        this.limits = limits;
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.lastIdCheckNanos = nanoTime.getAsLong();
    }

    /**
     * Proposes the commands that are due. Does nothing while earlier commands are in flight, so that commands do not
     * pile up when the metadata group is slow.
     */
    public void propose(Transactions transactions, TransactionCommands commands) {
        if (proposed.isDone()) {
            proposed = CompletableFuture.allOf(
                    due(transactions).stream().map(commands::send).toArray(CompletableFuture[]::new));
        }
    }

    /** The commands to propose now. If a command is lost, a later call returns it again. */
    List<TransactionChange> due(Transactions transactions) {
        List<TransactionChange> commands = timedOut(transactions);
        long sinceCheckNanos = nanoTime.getAsLong() - lastIdCheckNanos;
        if (transactions.bytes() > limits.maxIdBytes()
                || sinceCheckNanos
                        >= Math.min(
                                ID_CHECK_INTERVAL.toNanos(),
                                limits.idExpiration().toNanos())) {
            lastIdCheckNanos += sinceCheckNanos;
            List<Transaction> unused = idsToEvict(transactions);
            for (int from = 0; from < unused.size(); from += MAX_IDS_PER_COMMAND) {
                List<Transaction> chunk = unused.subList(from, Math.min(unused.size(), from + MAX_IDS_PER_COMMAND));
                commands.add(TransactionChanges.forget(
                        chunk.stream().map(Transaction::producerId).toList(),
                        chunk.stream().mapToLong(Transaction::changedAtMs).max().orElseThrow()));
            }
        }
        return commands;
    }

    /**
     * Returns a command for each transaction that has timed out. The wall clock may jump, so it is used only once per
     * transaction, to find its initial age. Further time is measured with the monotonic clock.
     */
    private List<TransactionChange> timedOut(Transactions transactions) {
        List<Transaction> unfinished = transactions.unfinished();
        long nowMs = clock.millis();
        long nowNanos = nanoTime.getAsLong();
        List<TransactionChange> commands = new ArrayList<>();
        Map<TransactionKey, Long> deadlines = new HashMap<>();
        for (Transaction transaction : unfinished) {
            if (transaction.phase() == Phase.ONGOING) {
                var open = new TransactionKey(transaction.producerId(), transaction.number());
                long remainingMs = transaction.timeoutMs() - Math.max(0, nowMs - transaction.startedAtMs());
                long deadline = deadlinesNanos.getOrDefault(
                        open, nowNanos + TimeUnit.MILLISECONDS.toNanos(Math.max(-1, remainingMs)));
                deadlines.put(open, deadline);
                if (nowNanos - deadline > 0) {
                    commands.add(TransactionChanges.timeOut(transaction.id(), transaction.number(), nowMs));
                }
            }
        }
        deadlinesNanos = deadlines;
        return commands;
    }

    private List<Transaction> idsToEvict(Transactions transactions) {
        long expiredMs = clock.millis() - limits.idExpiration().toMillis();
        List<Transaction> evicted = new ArrayList<>();
        List<Transaction> kept = new ArrayList<>();
        long bytes = transactions.bytes();
        for (Transaction transaction : transactions.all()) {
            if (transaction.phase().unfinished()) {
                continue;
            }
            if (transaction.changedAtMs() < expiredMs) {
                evicted.add(transaction);
                bytes -= Transactions.bytesOf(transaction.id());
            } else {
                kept.add(transaction);
            }
        }
        if (bytes > limits.maxIdBytes()) {
            // Evict down to 90% of the limit, so that the next few new ids do not trigger another eviction.
            for (Transaction transaction : largestOwnerFirst(kept)) {
                if (bytes <= limits.maxIdBytes() / 10 * 9) {
                    break;
                }
                evicted.add(transaction);
                bytes -= Transactions.bytesOf(transaction.id());
            }
        }
        return evicted.subList(0, Math.min(evicted.size(), MAX_IDS_PER_CALL));
    }

    /**
     * Sorts unused ids so that each eviction hits the owner whose unused ids then take the most bytes. A user that floods
     * the cluster with ids therefore loses only its own, until it has as few as the others.
     */
    private static List<Transaction> largestOwnerFirst(List<Transaction> unused) {
        return largestFirst(unused, Transaction::owner, TransactionExpiration::largestCohortFirst);
    }

    /**
     * Sorts one owner's unused ids by cohort: the ids that have had about equally many transactions. One-time ids then
     * evict each other, whatever their names, and not the id of a long-lived producer that is idle.
     */
    private static List<Transaction> largestCohortFirst(List<Transaction> unused) {
        return largestFirst(
                unused,
                transaction -> Long.highestOneBit(transaction.number()),
                TransactionExpiration::inOrderOfEviction);
    }

    /** Groups ids by a key, sorts each group, and always takes the next id from the group with the most bytes left. */
    private static List<Transaction> largestFirst(
            List<Transaction> unused, Function<Transaction, Object> key, UnaryOperator<List<Transaction>> sortGroup) {
        record Candidate(Transaction transaction, long groupBytes) {}
        List<Candidate> candidates = new ArrayList<>(unused.size());
        for (List<Transaction> group :
                unused.stream().collect(Collectors.groupingBy(key)).values()) {
            long bytes = group.stream()
                    .mapToLong(one -> Transactions.bytesOf(one.id()))
                    .sum();
            for (Transaction transaction : sortGroup.apply(new ArrayList<>(group))) {
                candidates.add(new Candidate(transaction, bytes));
                bytes -= Transactions.bytesOf(transaction.id());
            }
        }
        candidates.sort(Comparator.comparingLong(Candidate::groupBytes).reversed());
        return candidates.stream().map(Candidate::transaction).toList();
    }

    /**
     * Sorts a cohort's ids for eviction, starting with the oldest ids of the longest series. A series is a set of ids that
     * differ only in their numbers. Flink uses a new id for each checkpoint and needs the newest ids to restore a job.
     * With this order, a stopped job keeps its newest ids no matter how many ids other jobs use.
     */
    private static List<Transaction> inOrderOfEviction(List<Transaction> unused) {
        Comparator<Transaction> oldestFirst =
                Comparator.comparingLong(Transaction::changedAtMs).thenComparingLong(Transaction::producerId);
        unused.sort(oldestFirst.reversed());
        Map<String, Integer> lengths = new HashMap<>();
        List<Unused> ranked = new ArrayList<>(unused.size());
        for (Transaction transaction : unused) {
            ranked.add(new Unused(transaction, lengths.merge(series(transaction), 1, Integer::sum) - 1));
        }
        ranked.sort(Comparator.comparingInt(Unused::newer).reversed().thenComparing(Unused::transaction, oldestFirst));
        return ranked.stream().map(Unused::transaction).toList();
    }

    /**
     * Returns the key of an id's series, which is the set of ids that differ only in their numbers. For Flink's ids,
     * only the subtask and checkpoint numbers are ignored, so jobs {@code job-1} and {@code job-2} have separate
     * series. Each series is split in two: the ids whose last transaction was committed, and the others.
     */
    private static String series(Transaction transaction) {
        Matcher flink = SUBTASK_AND_CHECKPOINT.matcher(transaction.id());
        return (transaction.phase() == Phase.COMPLETE_COMMIT ? "+" : "-")
                + (flink.find()
                        ? transaction.id().substring(0, flink.start())
                        : NUMBER.matcher(transaction.id()).replaceAll("0"));
    }
}
