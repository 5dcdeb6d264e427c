package io.raftlog.verify.kafka;

import io.raftlog.verify.ClusterHealth;
import io.raftlog.verify.WorkloadPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * A health check over Kafka's protocol: each partition has a leader, all replicas are in sync, and no transaction is
 * open.
 */
record KafkaHealth(Admin admin, WorkloadPlan workload) implements ClusterHealth {
    private static final int REQUEST_TIMEOUT_SECONDS = 10;
    private static final Set<TransactionState> ENDED =
            Set.of(TransactionState.EMPTY, TransactionState.COMPLETE_COMMIT, TransactionState.COMPLETE_ABORT);

    @Override
    public List<String> problems(boolean idle) throws InterruptedException {
        List<String> problems = new ArrayList<>();
        try {
            for (WorkloadPlan each : workload.topics()) {
                partitions(each.topic(), problems);
            }
            if (idle && workload.copiers() > 0) {
                admin.listTransactions().all().get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS).stream()
                        .filter(transaction ->
                                workload.isOwn(transaction.transactionalId()) && !ENDED.contains(transaction.state()))
                        .forEach(transaction -> problems.add(
                                "transaction " + transaction.transactionalId() + " is " + transaction.state()));
            }
        } catch (ExecutionException | TimeoutException e) {
            problems.add("cannot describe " + workload.topic() + ": " + e.getMessage());
        }
        return problems;
    }

    private void partitions(String topic, List<String> problems)
            throws ExecutionException, TimeoutException, InterruptedException {
        for (TopicPartitionInfo partition : Objects.requireNonNull(admin.describeTopics(List.of(topic))
                        .allTopicNames()
                        .get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .get(topic))
                .partitions()) {
            String name = topic + "/" + partition.partition();
            if (partition.leader() == null || partition.leader().isEmpty()) {
                problems.add(name + " has no leader");
            } else if (partition.isr().size() < partition.replicas().size()) {
                problems.add(name + " has replicas that are not in sync");
            }
        }
    }

    @Override
    public void close() {
        admin.close();
    }
}
