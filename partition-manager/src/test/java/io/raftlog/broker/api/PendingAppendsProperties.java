package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;

class PendingAppendsProperties {
    private static final int POLLS = 4;
    private static final int OTHER_NODE = 3;

    enum Step {
        SEND,
        LEAD,
        LOSE_LEADER,
        FOLLOW,
        PASS_TIME,
        RUN_OLDEST_TASK,
        RUN_NEWEST_TASK,
        FILL_MEMORY,
        FREE_MEMORY
    }

    @Property
    void noBatchOvertakesAnotherAndNoneWaitsForEver(@ForAll @Size(max = 50) List<Step> steps) {
        Producer producer = new Producer();
        steps.forEach(producer::take);
        for (int poll = 0; poll <= POLLS; poll++) {
            producer.node.runTimers();
            while (!producer.tasks.isEmpty()) {
                producer.tasks.remove().run();
            }
        }
        producer.take(Step.LEAD);
        producer.take(Step.SEND);

        assertThat(producer.appended).isSorted();
        assertThat(producer.results).allMatch(CompletableFuture::isDone);
    }

    @Example
    void onlyAPartitionWithoutALeaderHereIsReported() {
        Producer producer = new Producer();

        List.of(Step.LEAD, Step.SEND, Step.LOSE_LEADER, Step.SEND).forEach(producer::take);

        assertThat(producer.reported).containsExactly(producer.partition.id());
    }

    /** A producer whose node runs queued tasks in any order, as a thread pool may. */
    private static final class Producer {
        final MemoryNode node = new MemoryNode();
        final MemoryPartition partition = node.host(node.topic("orders", 1).partitionId(0));
        final Deque<Runnable> tasks = new ArrayDeque<>();
        final List<PartitionId> reported = new ArrayList<>();
        final PendingAppends appends = new PendingAppends(
                node.routing,
                node.leaders(tasks::add),
                node.inFlight,
                reported::add,
                Duration.ofMillis(50 * POLLS),
                node,
                tasks::add);
        final List<Integer> appended = new ArrayList<>();
        final List<CompletableFuture<AppendResult>> results = new ArrayList<>();

        private void take(Step step) {
            switch (step) {
                case SEND -> send(results.size());
                case LEAD -> partition.loseLeadershipTo(MemoryNode.NODE);
                case LOSE_LEADER -> partition.loseLeadershipTo(0);
                case FOLLOW -> partition.loseLeadershipTo(OTHER_NODE);
                case PASS_TIME -> node.runTimers();
                case RUN_OLDEST_TASK -> run(tasks.pollFirst());
                case RUN_NEWEST_TASK -> run(tasks.pollLast());
                case FILL_MEMORY -> node.inFlight.add(MemoryNode.IN_FLIGHT - node.inFlight.usedBytes());
                case FREE_MEMORY -> node.inFlight.add(-node.inFlight.usedBytes());
            }
        }

        private void send(int number) {
            results.addAll(appends.append(partition, List.of(MemoryNode.batch(10, 7)), (to, batches) -> {
                if (partition.leaderId == MemoryNode.NODE) {
                    appended.add(number);
                }
                return to.append(batches, "");
            }));
        }

        private static void run(Runnable task) {
            if (task != null) {
                task.run();
            }
        }
    }
}
