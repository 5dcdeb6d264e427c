package io.raftlog.metadata.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.transaction.Transaction.Outcome;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Compares the outcomes that the metadata keeps for a transactional id with a model that lists all its transactions.
 */
class TransactionOutcomeProperties {

    private static final Set<PartitionId> PARTITIONS = Set.of(new PartitionId(new UUID(1, 0), 0));

    private record Past(long producerId, Outcome outcome) {}

    @Property(tries = 200)
    void everyOutcomeSinceTheLatestAbortIsKnownAndNoOtherIsClaimed(@ForAll long seed) {
        var random = new Random(seed);
        var transactions = new Transactions(List.of());
        List<Past> history = new ArrayList<>();
        transactions.apply(TransactionChanges.begin("tx", 1_000, 1, -1, (short) -1, 0), id -> true);

        for (int step = 0; step < 60; step++) {
            Transaction before = transactions.find("tx").orElseThrow();
            if (random.nextInt(20) == 0) {
                transactions.fenceAll(0);
            } else {
                transactions.apply(change(before, random), id -> true);
            }
            Transaction now = transactions.find("tx").orElseThrow();
            if (now.number() > before.number()) {
                history.add(new Past(now.producerId(), Outcome.UNDECIDED));
            } else if (before.phase() == Phase.ONGOING && now.phase() != Phase.ONGOING) {
                Outcome outcome = now.phase() == Phase.PREPARE_COMMIT ? Outcome.COMMITTED : Outcome.ABORTED;
                history.set(history.size() - 1, new Past(before.producerId(), outcome));
            }
            check(now, history);
        }
    }

    private static TransactionChange change(Transaction now, Random random) {
        long producer = now.producerId();
        return switch (random.nextInt(12)) {
            case 0 -> TransactionChanges.begin("tx", 1_000, producer + 1, -1, (short) -1, 0);
            case 1 -> TransactionChanges.timeOut("tx", now.number(), 0);
            case 2 -> TransactionChanges.end("tx", producer, now.epoch(), false, producer + 1, 0);
            case 3, 4 -> TransactionChanges.end("tx", producer, now.epoch(), true, producer + 1, 0);
            case 5 -> TransactionChanges.decide("tx", producer, now.epoch(), random.nextBoolean(), 0);
            case 6, 7, 8 -> TransactionChanges.enlist("tx", producer, now.epoch(), PARTITIONS, false, 0);
            default -> TransactionChanges.finished("tx", now.number(), PARTITIONS, false);
        };
    }

    private static void check(Transaction now, List<Past> history) {
        boolean abortedSince = false;
        for (int number = history.size(); number > 0; number--) {
            Past past = history.get(number - 1);
            if (past.producerId() >= now.producerId() - 1) {
                assertThat(now.outcomeOf(past.producerId(), number))
                        .isEqualTo(abortedSince ? Outcome.UNKNOWN : past.outcome());
            }
            if (past.producerId() == now.producerId()) {
                // For another producer id the outcome is unknown: that producer may have used the same transaction
                // number in lost Raft entries.
                assertThat(now.outcomeOf(now.producerId() - 1, number)).isEqualTo(Outcome.UNKNOWN);
            }
            abortedSince |= past.outcome() == Outcome.ABORTED;
        }
        assertThat(now.outcomeOf(now.producerId(), history.size() + 1)).isEqualTo(Outcome.UNKNOWN);
    }
}
