package io.raftlog.verify;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/**
 * Creates and deletes topics continuously. Most topics are written and read, and the others are deleted while their
 * replicas are still being opened. The workload checks these guarantees itself, and throws if one is violated:
 *
 * <ul>
 *   <li>A topic whose creation was acknowledged accepts records and returns them.
 *   <li>A topic whose deletion was acknowledged can be created again at once, and is then empty.
 *   <li>The files of a deleted topic disappear from all disks, also while other topics are being created.
 * </ul>
 *
 * <p>Confined to one thread at a time.
 */
final class ChurnWorkload implements WorkloadClient {
    private static final String NAME = "churn";
    private static final String USED = "topics used";
    private static final String DELETED = "deleted";
    private static final int PARTITIONS = 2;
    private static final int UNUSED_ONE_IN = 3;
    private static final int MAX_PAUSE_MS = 500;
    private static final Duration USUAL_ROUND = Duration.ofSeconds(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

    /**
     * How long the workload waits for an expected result, such as the removal of a deleted topic's files. This is
     * longer than any fault and the recovery from it.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    private final LocalCluster cluster;
    private final WorkloadPlan plan;
    private final StopSignal stop;
    private final Activity activity;
    private final Random random;
    private final DeletedTopics deleted;
    private int names;

    ChurnWorkload(LocalCluster cluster, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        this.cluster = cluster;
        this.plan = plan;
        this.stop = stop;
        this.activity = journal.activity(NAME).require(USED).require(DELETED);
        this.random = new Random(plan.seed() * 53 + NAME.hashCode());
        this.deleted =
                new DeletedTopics(cluster.nodes().stream().map(NodeReport::data).toList());
    }

    @Override
    public String name() {
        return NAME;
    }

    /**
     * Returns the prefix of this workload's topic names. The health checks between faults ignore these topics, because
     * at any time one of them may still be starting.
     */
    private String prefix() {
        return plan.topic() + "-" + NAME + "-";
    }

    /**
     * Creates and deletes topics of one name until a request fails. The next call uses another name, because a request
     * with an unknown outcome may still take effect.
     */
    @Override
    public void run() throws InterruptedException {
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            deleteAll(client);
            String name = prefix() + ++names;
            do {
                Topic topic = create(client, name);
                if (random.nextInt(UNUSED_ONE_IN) > 0) {
                    use(client, topic);
                }
                delete(client, topic);
                requireNone(deleted.leftovers(TIMEOUT, System.nanoTime()));
            } while (!stop.await(plan.pauseAfter(USUAL_ROUND).plusMillis(random.nextInt(MAX_PAUSE_MS))));
        }
    }

    @Override
    public void finish() throws InterruptedException {
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            deleteAll(client);
        }
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!deleted.leftovers(Duration.ZERO, System.nanoTime()).isEmpty() && deadline - System.nanoTime() > 0) {
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
        requireNone(deleted.leftovers(Duration.ZERO, System.nanoTime()));
    }

    private Topic create(RaftlogClient client, String name) {
        try {
            return await(client.admin()
                    .createTopic(NewTopic.of(name)
                            .withPartitions(PARTITIONS)
                            .withReplicationFactor(plan.replicationFactor())));
        } catch (RaftlogException e) {
            if (e.code() == ErrorCode.TOPIC_EXISTS) {
                throw new IllegalStateException("topic " + name + " exists although its deletion was acknowledged", e);
            }
            throw e;
        }
    }

    /** Writes to and reads from each partition. Retries until that succeeds, or the workload is stopped. */
    private void use(RaftlogClient client, Topic topic) throws InterruptedException {
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(topic.name(), partition))
                .toList();
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!stop.requested()) {
            String problem = "its acknowledged records are not returned";
            try {
                write(client, topic, partitions);
                if (read(client, topic, partitions)) {
                    activity.add(USED, 1);
                    return;
                }
            } catch (RaftlogException e) {
                problem = e.toString();
            }
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("topic " + topic.name() + " is not usable " + TIMEOUT.toSeconds()
                        + " s after its creation was acknowledged: " + problem);
            }
            stop.await(POLL_INTERVAL);
        }
    }

    /**
     * Writes the topic's id to each partition, so that the reader can detect a record from an earlier topic with the
     * same name.
     */
    private static void write(RaftlogClient client, Topic topic, List<TopicPartition> partitions) {
        try (Producer<String, UUID> producer = client.producer(Serdes.string(), Serdes.uuid())
                .deliveryTimeout(ATTEMPT_TIMEOUT)
                .maxBlock(ATTEMPT_TIMEOUT)
                .build()) {
            await(Futures.all(partitions.stream()
                    .map(partition -> producer.send(ProducerRecord.<String, UUID>of(topic.name(), topic.id())
                            .withPartition(partition.partition())))
                    .toList()));
        }
    }

    /** Reads the partitions from offset 0, and returns whether each of them returned a record before the timeout. */
    private static boolean read(RaftlogClient client, Topic topic, List<TopicPartition> partitions) {
        Set<TopicPartition> unread = new HashSet<>(partitions);
        try (Consumer<String, UUID> consumer =
                client.consumer(Serdes.string(), Serdes.uuid()).build()) {
            consumer.assign(partitions);
            partitions.forEach(partition -> consumer.seek(partition, 0));
            long deadline = System.nanoTime() + ATTEMPT_TIMEOUT.toNanos();
            while (!unread.isEmpty() && deadline - System.nanoTime() > 0) {
                for (ConsumerRecord<String, UUID> record : consumer.poll(POLL_INTERVAL)) {
                    if (!topic.id().equals(record.value())) {
                        throw new IllegalStateException(record.topicPartition() + " of the topic with id " + topic.id()
                                + " has a record of the deleted topic " + record.value());
                    }
                    unread.remove(record.topicPartition());
                }
            }
        }
        return unread.isEmpty();
    }

    /** Deletes the topics that failed requests have left behind. */
    private void deleteAll(RaftlogClient client) {
        for (Topic topic : await(client.admin().listTopics())) {
            try {
                if (topic.name().startsWith(prefix())) {
                    delete(client, topic);
                }
            } catch (RaftlogException e) {
                if (e.code() != ErrorCode.UNKNOWN_TOPIC) {
                    throw e;
                }
            }
        }
    }

    private void delete(RaftlogClient client, Topic topic) {
        await(client.admin().deleteTopic(topic.name()));
        deleted.add(topic.id(), System.nanoTime());
        activity.add(DELETED, 1);
    }

    private void requireNone(List<Path> leftovers) {
        if (!leftovers.isEmpty()) {
            deleted.clear(); // Otherwise every round would report them again.
            throw new IllegalStateException(leftovers.size() + " directories of deleted topics still exist after "
                    + TIMEOUT.toSeconds() + " s, such as " + leftovers.get(0));
        }
    }

    private static <T> T await(CompletableFuture<T> response) {
        try {
            return response.join();
        } catch (CompletionException e) {
            throw Futures.cause(e) instanceof RaftlogException known ? known : e;
        }
    }
}
