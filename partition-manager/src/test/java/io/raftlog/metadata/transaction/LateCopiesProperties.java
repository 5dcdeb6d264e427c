package io.raftlog.metadata.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.transaction.TransactionReply.Begun;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks that a delayed command of an earlier transaction does not affect the current one, even when the epochs of a
 * producer id are exhausted. This holds because each transaction has its own producer epoch, both for Kafka clients
 * (KIP-890) and for SDK group members.
 */
class LateCopiesProperties {
    private static final UUID TOPIC = new UUID(1, 0);
    private static final int TIMEOUT_MS = 100;

    @Property(tries = 500)
    void aCommandOfAnEarlierTransactionHasNoEffect(@ForAll long seed, @ForAll boolean member) {
        Client client = new Client(new Random(seed), member);
        Set<Begun> producers = new HashSet<>();
        for (int i = 0; i < 12; i++) {
            client.transaction();
            assertThat(producers.add(client.producer)).isTrue();
        }
    }

    private static final class Client {
        private final Random random;
        private final boolean member;
        private final Transactions transactions;
        private final List<TransactionChange> earlier = new ArrayList<>();
        private final List<TransactionChange> sent = new ArrayList<>();
        private Begun producer;
        private long nowMs;
        private long lastProducerId;

        Client(Random random, boolean member) {
            this.random = random;
            this.member = member;
            producer = new Begun(0, (short) (Short.MAX_VALUE - 1 - random.nextInt(8)));
            transactions = new Transactions(List.of(Transaction.ofNewProducer("t", 0, TIMEOUT_MS, 0, "")
                    .reinitialized(0, producer.epoch(), (short) -1, TIMEOUT_MS, 0)));
        }

        void transaction() {
            if (member) {
                producer = (Begun)
                        apply(TransactionChanges.begin("t", TIMEOUT_MS, ++lastProducerId, -1, (short) -1, nowMs));
            }
            boolean commits = random.nextBoolean();
            for (int partition = commits ? 0 : random.nextInt(2); partition < 2; partition++) {
                PartitionId written = new PartitionId(TOPIC, partition);
                assertThat(send(TransactionChanges.enlist(
                                "t", producer.producerId(), producer.epoch(), Set.of(written), false, nowMs)))
                        .isInstanceOf(TransactionReply.Done.class);
                lateCopy();
            }
            if (!member && !commits && random.nextInt(3) == 0) {
                nowMs += TIMEOUT_MS + 1;
                send(TransactionChanges.timeOut("t", now().number(), nowMs));
            }
            TransactionReply next = end(commits);
            if (random.nextBoolean()) {
                // The response was lost.
                assertThat(end(commits)).isEqualTo(next);
            }
            producer = next instanceof Begun begun ? begun : producer;
            earlier.addAll(sent);
            sent.clear();
            if (!member) {
                lateCopy();
            }
        }

        /** Retries until it succeeds, as clients do. */
        private TransactionReply end(boolean commits) {
            TransactionReply reply;
            int attempts = 0;
            do {
                assertThat(++attempts).isLessThan(4);
                reply = send(
                        member
                                ? TransactionChanges.decide(
                                        "t", producer.producerId(), producer.epoch(), commits, nowMs)
                                : TransactionChanges.end(
                                        "t",
                                        producer.producerId(),
                                        producer.epoch(),
                                        commits,
                                        ++lastProducerId,
                                        nowMs));
                Transaction now = now();
                apply(TransactionChanges.finished("t", now.number(), now.partitions(), false));
            } while (reply instanceof TransactionReply.Refused);
            return reply;
        }

        private void lateCopy() {
            if (!earlier.isEmpty()) {
                Transaction before = now();
                apply(earlier.get(random.nextInt(earlier.size())));
                assertThat(now()).isEqualTo(before);
            }
        }

        private Transaction now() {
            return transactions.find("t").orElseThrow();
        }

        private TransactionReply send(TransactionChange command) {
            sent.add(command);
            return apply(command);
        }

        private TransactionReply apply(TransactionChange command) {
            return transactions.apply(command, partition -> true);
        }
    }
}
