package io.raftlog.tools.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node tells the offsets that a mirror has committed from those of a consumer. The source has a group that reads {@code input}. */
@Slow("starts a node process")
class MirroredGroupsTest implements Source, Fetcher {
    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final TopicPartition INPUT = new TopicPartition("input", 0);
    private static final TopicPartition OUTPUT = new TopicPartition("output", 0);
    private static final long END = 10;

    private volatile long committed = 7;
    private volatile boolean isLive = true;

    @TempDir
    Path folder;

    private LocalCluster cluster;
    private RaftlogClient client;

    @BeforeEach
    void start() throws Exception {
        cluster = LocalCluster.create(
                folder, LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()));
        cluster.start();
        client = RaftlogClient.connect(cluster.bootstrapServers());
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        cluster.close();
    }

    @Test
    void aGroupFollowsAResetUntilItHasMovedAndIsThenRefusedByARestore() throws Exception {
        assertThat(catchUp()).isEmpty();
        committed = 1;
        assertThat(catchUp()).isEmpty();
        assertThat(offsets(client)).as("after a reset while no mirror ran").containsExactly(1L);

        try (var consumer = client.consumer(Serdes.string(), Serdes.string())
                .group("billing")
                .topics("input")
                .build()) {
            await().atMost(DEADLINE).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(50));
                consumer.commitSync();
                return offsets(client).equals(List.of(END));
            });
            assertThat(catchUp()).isEmpty();

            isLive = false;
            assertThat(catchUp()).contains("group \"billing\" has running members");
            isLive = true;
        }

        assertThat(catchUp()).isEmpty();
        assertThat(offsets(client)).containsExactly(END);
    }

    /** Runs a new mirror once, and returns what it was refused. */
    private List<String> catchUp() throws Exception {
        var refusals = new Refusals();
        try (var mirror = new Mirror(client, this, Mirror.Options.DEFAULT, warning -> {})) {
            mirror.catchUp(refusals);
        }
        return refusals.lines();
    }

    private static List<Long> offsets(RaftlogClient client) {
        return client.admin().copies().offsets("billing").join().stream()
                .map(offset -> offset.offset())
                .toList();
    }

    @Override
    public String id() {
        return "source";
    }

    @Override
    public boolean isLive() {
        return isLive;
    }

    @Override
    public List<Topic> topics(TopicSelection names, Refusals refusals) {
        return List.of(new Topic("input", "1", 1, 0, Map.of()), new Topic("output", "2", 1, 0, Map.of()));
    }

    @Override
    public List<Group> groups(Refusals refusals) {
        return List.of(new Group("billing", Map.of(INPUT, new Offset(committed, "")), Map.of(), true, false));
    }

    @Override
    public Map<TopicPartition, Range> ranges(Set<TopicPartition> partitions) {
        return Map.of(INPUT, new Range(0, END, END), OUTPUT, new Range(0, END, END));
    }

    @Override
    public Fetcher fetcher() {
        return this;
    }

    @Override
    public List<Result> poll(Map<TopicPartition, Long> offsets, int maxBytes, boolean moreSoon, Duration timeout) {
        LockSupport.parkNanos(timeout.toNanos());
        return offsets.keySet().stream()
                .filter(partition -> offsets.getOrDefault(partition, END) == 0)
                .<Result>map(partition -> new Fetched(partition, 0, List.of(new Span.Gap(0, END))))
                .toList();
    }

    @Override
    public void wakeup() {}

    @Override
    public void close() {}
}
