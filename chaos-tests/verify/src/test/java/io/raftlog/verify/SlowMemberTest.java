package io.raftlog.verify;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.TestCluster;
import io.raftlog.history.Details;
import io.raftlog.history.HistoryRecorder;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.LongRunning;
import io.raftlog.verify.kafka.KafkaLibrary;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Records and checks a rebalance of KIP-848 in which the old owner is slow. The node runs in this JVM, so that a mutant can be applied.
 */
@LongRunning("the detector of a mutant; in CI, the checker's fixtures have such histories")
class SlowMemberTest {
    /** These polls take as long as 40 heartbeats. */
    private static final int POLLS_OF_NEW_MEMBER = 20;

    private static final WorkloadPlan PLAN = WorkloadPlan.of("verify", 1).withReplicationFactor(1);

    @TempDir
    private Path folder;

    @Test
    void aPartitionIsHandedOverOnlyAfterItsOwnerHasRevokedIt() throws Exception {
        Path history = folder.resolve("history.jsonl");
        var cluster = new TestCluster(folder, 1)
                .withKafka()
                .with(Map.of(
                        "default.replication.factor", "1",
                        "group.consumer.min.heartbeat.interval.ms", "100",
                        "group.consumer.heartbeat.interval.ms", "100"));
        var clients = new KafkaLibrary("127.0.0.1:" + cluster.port("kafka", 1), "consumer");
        var counters = new WorkloadCounters(PLAN.partitions(), System.nanoTime());
        try (cluster;
                HistoryRecorder recorder = HistoryRecorder.create(history)) {
            cluster.start();
            clients.createTopic(PLAN);
            var journal = new WorkloadJournal(recorder, counters);
            writeToEveryPartition(clients, journal);
            try (var slow = new GroupWorkloadMember(clients, PLAN, journal)) {
                eventually()
                        .pollInSameThread()
                        .until(() -> slow.poll() && counters.counts(0).read() > 0);
                try (var next = new GroupWorkloadMember(clients, PLAN, journal)) {
                    // The slow member sends heartbeats meanwhile, but it revokes partitions only in a poll.
                    for (int poll = 0; poll < POLLS_OF_NEW_MEMBER; poll++) {
                        next.poll();
                    }
                    slow.commit();
                    eventually()
                            .pollInSameThread()
                            .until(() ->
                                    slow.poll() && next.poll() && !next.owned().isEmpty());
                }
            }
        }

        assertThat(counters.progress()).containsKey("offset commits");
        assertThat(CheckerResult.of(history, CheckerResult.config(PLAN.group())).examples())
                .isEmpty();
    }

    private static void writeToEveryPartition(ClientLibrary clients, WorkloadJournal journal) {
        long process = journal.newProcess();
        try (RecordSender sender = clients.sender(TestCluster.TIMEOUT, TestCluster.TIMEOUT)) {
            for (int index = 0; index < PLAN.partitions(); index++) {
                var partition = new TopicPartition(PLAN.topic(), index);
                var record = new CheckedValue(CheckedValue.value(1, index), "k", 0);
                journal.call(
                        process, "send", WorkloadJournal.sendRequest(partition, record.value()), Details.NONE, () -> {
                            long offset = sender.send(partition, record.keyBytes(), record.encode())
                                    .join()
                                    .offset();
                            return WorkloadJournal.sent(partition, offset, record.value());
                        });
            }
        }
    }
}
