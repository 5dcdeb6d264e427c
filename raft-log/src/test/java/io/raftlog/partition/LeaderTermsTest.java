package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.LogSettings;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link LeaderTerms} on an empty partition, with a Raft group whose proposals the test completes manually. */
class LeaderTermsTest {
    private static final long TERM = 3;

    @TempDir
    Path directory;

    private final HeldRaftGroup group = new HeldRaftGroup();
    private final HighWatermark highWatermark = new HighWatermark(Runnable::run, 0);
    private OpenFiles files;
    private LeaderTerms terms;

    @BeforeEach
    void open() throws IOException {
        files = OpenFiles.open(directory, new LogSettings(1 << 20, 4096), new LocalDisk());
        terms = new LeaderTerms(
                new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0),
                () -> files,
                highWatermark::wakeAll,
                new PartitionLeader.Limits(1 << 20, ProducerThrottle.NONE, ProposalRounds.NONE),
                Runnable::run,
                () -> group);
    }

    @AfterEach
    void close() throws IOException {
        terms.end();
        files.log().close();
    }

    @Test
    void onlyTheLeaderAcceptsAppends() {
        assertThat(terms.term()).isZero();
        assertThat(terms.leader()).isNull();

        terms.begin(TERM);

        assertThat(terms.term()).isEqualTo(TERM);
        assertThat(leader().term()).isEqualTo(TERM);
    }

    @Test
    void afterAFailedProposalANewLeaderStartsAfterABarrier() {
        terms.begin(TERM);
        PartitionLeader first = leader();
        first.append(List.of(Batches.of("a")), "").get(0);

        group.failNext(new IOException("reply lost"));

        assertThat(terms.leader()).isNull();
        assertThat(terms.term()).isEqualTo(TERM);
        assertThat(group.held.element().command()).isEqualTo(new Barrier(TERM));
        terms.continueAfterBarrier(TERM);
        assertThat(leader()).isNotSameAs(first);
    }

    @Test
    void aBarrierStartsNoLeaderInAnotherTermOrBesideARunningOne() {
        terms.begin(TERM);
        PartitionLeader running = leader();
        terms.continueAfterBarrier(TERM);
        assertThat(leader()).isSameAs(running);

        running.append(List.of(Batches.of("a")), "").get(0);
        group.failNext(new IOException("reply lost"));
        terms.continueAfterBarrier(TERM - 1);

        assertThat(terms.leader()).isNull();
    }

    @Test
    void aFailedBarrierIsProposedAgain() {
        terms.begin(TERM);
        leader().append(List.of(Batches.of("a")), "").get(0);
        group.failNext(new IOException("no majority"));

        group.failNext(new IOException("no majority"));

        await().until(() -> !group.held.isEmpty());
        assertThat(group.held.element().command()).isEqualTo(new Barrier(TERM));
    }

    @Test
    void theEndOfLeadershipWakesReadersAndFailsAppends() {
        terms.begin(TERM);
        PartitionLeader ended = leader();
        CompletableFuture<Void> reader = highWatermark.above(0);

        terms.end();

        assertThat(reader).isDone();
        assertThat(terms.term()).isZero();
        assertThat(terms.leader()).isNull();
        assertThat(ended.append(List.of(Batches.of("a")), "").get(0).join()).isInstanceOf(AppendResult.Refused.class);
    }

    private PartitionLeader leader() {
        return Objects.requireNonNull(terms.leader());
    }
}
