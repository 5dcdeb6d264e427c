package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.gate.Marks;
import io.raftlog.raft.gate.StartGate;
import io.raftlog.raft.journal.JournalFiles;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the loss of half of one replica's Raft log while the only other replica with those acknowledged writes is down.
 * Unmodified Ratis would elect the truncated replica, and the logs would diverge.
 */
@Slow("restarts three Raft servers")
class ShortenedReplicaTest {
    private static final int ALL_UP = 20;
    private static final int RECORDS = 100;
    /**
     * Disables checkpoints. A checkpoint would also reveal the loss, but this test checks that the durable mark reveals
     * it.
     */
    private static final RaftLogPolicy NO_CHECKPOINTS = new RaftLogPolicy(1 << 20, Duration.ofDays(1_000), 4 << 20);

    @TempDir
    Path directory;

    private ReplicaCluster cluster;

    @BeforeEach
    void start() {
        cluster = ReplicaCluster.started(directory, NO_CHECKPOINTS);
    }

    @AfterEach
    void stop() {
        cluster.close();
        assertThat(cluster.halts()).isEmpty();
    }

    @Test
    void aShortenedReplicaDoesNotVote() throws Exception {
        for (int i = 0; i < ALL_UP; i++) {
            cluster.append(Batches.of("value " + i));
        }
        cluster.awaitAllAt(ALL_UP);
        int lagging = cluster.followerOf(cluster.awaitLeader());
        cluster.stop(lagging);
        for (int i = ALL_UP; i < RECORDS; i++) {
            cluster.append(Batches.of("value " + i));
        }
        cluster.awaitAllAt(RECORDS);
        int intact = cluster.awaitLeader();
        int shortened = 6 - lagging - intact;
        Path killed = directory.resolve("killed");
        await().until(() -> Marks.indexIn(cluster.logDirectory(shortened)) >= RECORDS);
        copy(cluster.nodeDirectory(shortened), killed);
        cluster.stopAll();
        Files.move(cluster.nodeDirectory(shortened), directory.resolve("stopped"));
        Files.move(killed, cluster.nodeDirectory(shortened));
        loseHalf(cluster.raftDirectory(shortened));

        cluster.start(shortened);
        cluster.start(lagging);

        assertThat(cluster.quarantined()).containsOnlyKeys(shortened);
        assertThat(cluster.quarantined().get(shortened))
                .contains("the Raft log in")
                .contains("records entry");
        AppendResult alone =
                cluster.replica(lagging).append(Batches.of("too early")).get(30, TimeUnit.SECONDS);
        assertThat(((AppendResult.Refused) alone).refusal().code()).isEqualTo(ErrorCode.NOT_LEADER);

        cluster.start(intact);

        assertThat(cluster.append(Batches.of("value " + RECORDS)))
                .isEqualTo(new AppendResult.Appended(RECORDS, false, 0));
        cluster.awaitAllAt(RECORDS + 1);
        List<String> expected = IntStream.rangeClosed(0, RECORDS)
                .mapToObj(i -> i + "=value " + i)
                .toList();
        PartitionReplica leader = cluster.replica(cluster.awaitLeader());
        assertThat(Batches.read(((FetchResult.Fetched) leader.fetch(0, 1 << 20)).batches()))
                .isEqualTo(expected);
    }

    @Test
    void aReplicaWhoseLogCannotBeOpenedStopsNeitherItsNodeNorTheOthers() throws Exception {
        cluster.append(Batches.of("a"));
        cluster.awaitAllAt(1);
        int victim = cluster.followerOf(cluster.awaitLeader());
        cluster.stop(victim);
        Files.delete(cluster.logDirectory(victim).resolve("00000000000000000000.log"));

        cluster.start(victim);

        assertThat(cluster.quarantined()).containsOnlyKeys(victim);
        assertThat(cluster.append(Batches.of("b"))).isEqualTo(new AppendResult.Appended(1, false, 0));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : all.toList()) {
                Files.copy(path, to.resolve(from.relativize(path).toString()));
            }
        }
    }

    private static void loseHalf(Path raftDirectory) throws IOException {
        Path journal = StartGate.journalsIn(raftDirectory).resolve("partitions.0");
        byte[] bytes = Files.readAllBytes(journal);
        Files.write(journal, Arrays.copyOf(bytes, JournalFiles.usedBytes(bytes) / 2));
    }
}
