package io.raftlog.tools.cli.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.TransactionListing;
import io.raftlog.client.admin.TransactionListing.State;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the hint about long-running transactions in {@code topic describe}. */
class LongTransactionTest {
    @Test
    void onlyOldTransactionsOnTheTopicAreListed() {
        List<TransactionListing> all = List.of(
                open("till-1", 42, new TopicPartition("orders", 2), new TopicPartition("orders", 0)),
                open("till-2", 1, new TopicPartition("orders", 1)),
                open("cook-1", 42, new TopicPartition("meals", 0)));

        assertThat(LongTransaction.of(all, "orders").stream().flatMap(one -> one.lines().stream()))
                .containsExactly(
                        "readers of 0,2 wait for a transaction that began 42.0 s ago",
                        "  show its owner: raftlog transaction describe till-1");
    }

    private static TransactionListing open(String id, int seconds, TopicPartition... partitions) {
        return new TransactionListing(
                id,
                7,
                0,
                State.OPEN,
                Optional.empty(),
                Instant.EPOCH,
                Duration.ofSeconds(seconds),
                Duration.ofMinutes(1),
                List.of(partitions));
    }
}
