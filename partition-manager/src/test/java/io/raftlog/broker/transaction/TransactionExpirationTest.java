package io.raftlog.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionExpirationTest {
    private static final int TIMEOUT_MS = 3_600_000;
    private static final long WEEK_MS = Duration.ofDays(7).toMillis();
    private static final TransactionLimits LIMITS =
            new TransactionLimits(Duration.ofHours(1), Duration.ofMillis(WEEK_MS), 100_000);

    private final Transactions transactions = new Transactions(List.of());
    private long nowMs = 10 * WEEK_MS;
    private long nowNanos;
    private long producers;
    private final TransactionExpiration expiration =
            new TransactionExpiration(LIMITS, () -> Instant.ofEpochMilli(nowMs), () -> nowNanos);

    @ParameterizedTest
    @ValueSource(longs = {0, -1_800_000, -864_000_000, 86_400_000})
    void clockJumpsDoNotAffectTransactionTimeouts(long jumpMs) {
        open("t");
        pass(1_000);
        nowMs += jumpMs;

        pass(TIMEOUT_MS - 1_000);
        assertThat(phase("t")).isEqualTo(Phase.ONGOING);
        pass(1);
        assertThat(phase("t")).isEqualTo(Phase.COMPLETE_ABORT);
    }

    @Test
    void aTransactionThatBeganInTheFutureTimesOut() {
        open("t");
        nowMs -= WEEK_MS;
        pass(0);

        pass(TIMEOUT_MS + 1);

        assertThat(phase("t")).isEqualTo(Phase.COMPLETE_ABORT);
    }

    @Test
    void anIdExpiresUnlessItIsUsedBeforeTheCommandIsApplied() {
        commit("idle");
        commit("busy");
        pass(WEEK_MS);
        assertThat(transactions.all()).hasSize(2);
        nowMs += 60_000;
        nowNanos += Duration.ofMinutes(1).toNanos();

        List<TransactionChange> due = expiration.due(transactions);
        apply(TransactionChanges.begin("busy", TIMEOUT_MS, ++producers, -1, (short) -1, nowMs));
        due.forEach(this::apply);

        assertThat(transactions.find("idle")).isEmpty();
        assertThat(transactions.bytes()).isEqualTo(Transactions.bytesOf("busy"));
    }

    @Test
    void aStoppedJobCanRepeatItsLastCommitsHoweverManyIdsOthersUse() {
        open("job-2-0-0");
        TransactionChange last = commit("job-1-0-0");
        for (int checkpoint = 1; checkpoint < 200; checkpoint++) {
            last = commit("job-1-0-" + checkpoint);
        }

        for (int checkpoint = 1; checkpoint < 2_000; checkpoint++) {
            commit("job-2-0-" + checkpoint);
            pass(1);
            assertThat(transactions.bytes()).isLessThanOrEqualTo(LIMITS.maxIdBytes());
        }

        assertThat(apply(last)).isEqualTo(new TransactionReply.Done());
        assertThat(phase("job-2-0-0")).isEqualTo(Phase.ONGOING);
        assertThat(phase("job-2-0-1999")).isEqualTo(Phase.COMPLETE_COMMIT);
        assertThat(transactions.find("job-2-0-1")).isEmpty();
    }

    @Test
    void aUserThatFloodsTheClusterWithIdsLosesOnlyItsOwn() {
        begin("shop", "User:shop");
        for (int i = 0; i < 2_000; i++) {
            begin("flood" + i + "x", "User:flooder");
            pass(1);
        }

        assertThat(transactions.bytes()).isLessThanOrEqualTo(LIMITS.maxIdBytes());
        assertThat(transactions.find("shop")).isPresent();
        assertThat(TransactionCapacity.pressure(transactions, LIMITS).isHigh()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop-%d", "V1St%xGXR8", "pod%x-1-1800000000000"})
    void oneTimeIdsOfAnyShapeDoNotEvictIdleLongLivedProducers(String shape) {
        List<String> longLived = List.of("shop-0", "shop-1", "shop-2");
        for (String id : longLived) {
            TransactionChange commit = commit(id);
            apply(TransactionChanges.enlist(id, producers, (short) 0, Set.of(), false, nowMs));
            apply(commit);
        }

        for (int i = 10; i < 1_000; i++) {
            pass(200);
            commit(shape.formatted(i));
        }

        assertThat(transactions.all())
                .map(Transaction::id)
                .containsAll(longLived)
                .doesNotContain(shape.formatted(10));
    }

    @Test
    void aUserThatIsFasterThanEvictionGetsOnlyItsShareOfTheIds() {
        int ids = 0;
        while (TransactionCapacity.checkId(transactions, LIMITS, "flood" + ids, "User:flooder")
                .isEmpty()) {
            begin("flood" + ids++, "User:flooder");
        }

        assertThat(TransactionCapacity.checkId(transactions, LIMITS, "shop", "User:shop"))
                .isEmpty();
        assertThat(TransactionCapacity.checkId(transactions, LIMITS, "flood0", "User:flooder"))
                .isEmpty();
        pass(1);
        assertThat(TransactionCapacity.checkId(transactions, LIMITS, "more", "User:flooder"))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void aUsersOpenTransactionsLeaveRoomForThoseOfOthers(int partitionCount) {
        Set<PartitionId> partitions = IntStream.range(0, partitionCount)
                .mapToObj(partition -> new PartitionId(PartitionId.toTopicId(new UUID(5, 0)), partition))
                .collect(Collectors.toSet());
        begin("idle", "User:shop");
        BudgetPressure warning = TransactionCapacity.pressure(transactions, LIMITS);
        Optional<Refusal> refusal = Optional.empty();
        for (int i = 0; refusal.isEmpty() && i < 1_000; i++) {
            warning = TransactionCapacity.pressure(transactions, LIMITS);
            refusal = tryToOpen("flood" + i, "User:flooder", partitions);
            pass(1);
        }

        assertThat(warning.isHigh()).isTrue();
        assertThat(warning.holder()).isEqualTo("User:flooder");
        assertThat(refusal.orElseThrow().message())
                .contains("open transactions", "share")
                .doesNotContain("flooder");
        assertThat(tryToOpen("shop", "User:shop", partitions)).isEmpty();
        assertThat(transactions.find("idle")).isPresent();
    }

    private void begin(String id, String owner) {
        apply(TransactionChanges.ownedBy(
                owner, TransactionChanges.begin(id, TIMEOUT_MS, ++producers, -1, (short) -1, nowMs)));
    }

    private Optional<Refusal> tryToOpen(String id, String owner, Set<PartitionId> partitions) {
        begin(id, owner);
        TransactionChange enlist = TransactionChanges.enlist(id, producers, (short) 0, partitions, true, nowMs);
        Optional<Refusal> refusal = TransactionCapacity.checkEnlist(transactions, LIMITS, enlist);
        if (refusal.isEmpty()) {
            apply(enlist);
        }
        return refusal;
    }

    @Test
    void thePartitionsOfATransactionCountUntilItHasEnded() {
        var partitions = Set.of(new PartitionId(PartitionId.toTopicId(new UUID(5, 0)), 0));
        open("t");
        apply(TransactionChanges.enlist("t", producers, (short) 0, partitions, false, nowMs));
        long open = transactions.partitionBytes();

        apply(TransactionChanges.decide("t", producers, (short) 0, true, nowMs));
        apply(TransactionChanges.finished(
                "t", transactions.find("t").orElseThrow().number(), partitions, true));

        assertThat(open).isPositive();
        assertThat(transactions.partitionBytes()).isZero();
    }

    private void open(String id) {
        apply(TransactionChanges.begin(id, TIMEOUT_MS, ++producers, -1, (short) -1, nowMs));
        apply(TransactionChanges.enlist(id, producers, (short) 0, Set.of(), false, nowMs));
    }

    private TransactionChange commit(String id) {
        open(id);
        var commit = TransactionChanges.decide(id, producers, (short) 0, true, nowMs);
        apply(commit);
        return commit;
    }

    private void pass(long millis) {
        nowMs += millis;
        nowNanos += millis * 1_000_000;
        expiration.due(transactions).forEach(this::apply);
    }

    private TransactionReply apply(TransactionChange command) {
        return transactions.apply(command, partition -> true);
    }

    private Phase phase(String id) {
        return transactions.find(id).orElseThrow().phase();
    }
}
