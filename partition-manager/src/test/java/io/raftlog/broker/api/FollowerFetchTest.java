package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.FetchReply.Fetched;
import io.raftlog.broker.api.FetchRequest.Rack;
import io.raftlog.broker.api.FetchRequest.Target;
import io.raftlog.model.PartitionId;
import io.raftlog.peer.v1.ReadLeaseResponse;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.RaftGroupStatus.Follower;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader in the rack {@code far} and a follower in the rack {@code near}. Each is the other's node 2. */
class FollowerFetchTest {
    private static final int OTHER = 2;
    private static final int MAX_BYTES = 1 << 20;
    private static final Duration LONG_POLL = Duration.ofSeconds(30);
    private static final Optional<Rack> NEAR = Rack.of("near", node -> true);

    private final MemoryNode leaderNode = new MemoryNode(List.of("far", "near", "third"));
    private final MemoryNode followerNode = new MemoryNode(List.of("near", "far", "third"));
    private final PartitionId id = leaderNode.topic("orders", 1).partitionId(0);
    private final MemoryPartition leader = leaderNode.host(id);
    private final MemoryPartition follower =
            followerNode.host(followerNode.topic("orders", 1).partitionId(0));
    private final FetchHandler atLeader = leaderNode.fetch(MAX_BYTES);
    private final FetchHandler atFollower = followerNode.fetch(MAX_BYTES);
    private boolean cutOff;
    private int offers;

    @BeforeEach
    void replicateOneRecord() {
        follower.leaderId = OTHER;
        leader.followers = List.of(new Follower(OTHER, 0, 0, true));
        leaderNode.followers = (nodeId, request) -> {
            offers++;
            return cutOff
                    ? CompletableFuture.failedFuture(new IOException("cut off"))
                    : CompletableFuture.completedFuture(followerNode.readLeases.accept(
                            request.toBuilder().setLeaderId(OTHER).build()));
        };
        append(leader);
        append(follower);
    }

    @Test
    void theLeaderSendsAConsumerToTheFollowerInItsRack() {
        Fetched<ByteBuffer> redirect =
                poll(atLeader, target(0, NEAR), LONG_POLL).getNow(null);

        assertThat(outcome(redirect)).isEqualTo("node 2");
        assertThat(redirect.batches().remaining()).isZero();
        assertThat(fetch(atFollower, 0)).isEqualTo("records");
        assertThat(leader.announcements).isPositive();
    }

    /** Without an epoch, the consumer could not detect a later truncation. */
    @Test
    void aConsumerThatBeginsAtAFollowerLearnsTheLeaderEpoch() {
        fetch(atLeader, 0);

        assertThat(poll(atFollower, target(0, NEAR), Duration.ZERO).join().leaderEpoch())
                .isEqualTo(leader.leaderEpoch);
    }

    @Test
    void otherConsumersReadFromTheLeaderAndCauseNoOffer() {
        List<Optional<Rack>> racks = List.of(
                Rack.of("", node -> true),
                Rack.of("far", node -> true),
                Rack.of("unknown", node -> true),
                Rack.of("near", node -> false));

        assertThat(racks)
                .allSatisfy(rack -> assertThat(fetch(atLeader, target(0, rack))).isEqualTo("records"));
        assertThat(offers + leader.announcements + leaderNode.pendingAlarms()).isZero();
    }

    @Test
    void aFollowerServesOnlyItsRackUnderALeaseOfTheConsumersEpoch() {
        assertThat(fetch(atFollower, 0)).isEqualTo("NOT_LEADER");
        fetch(atLeader, 0);

        assertThat(fetch(atFollower, target(0, Optional.empty()))).isEqualTo("NOT_LEADER");
        assertThat(fetch(atFollower, target(0, Rack.of("far", node -> true)))).isEqualTo("NOT_LEADER");
        assertThat(fetch(atFollower, new Target(id, 0, MAX_BYTES, leader.leaderEpoch - 1, NEAR)))
                .isEqualTo("NOT_LEADER");
        assertThat(fetch(atFollower, new Target(id, 0, MAX_BYTES, leader.leaderEpoch, NEAR)))
                .isEqualTo("records");
        follower.loseLeadershipTo(3);
        assertThat(fetch(atFollower, 0)).isEqualTo("NOT_LEADER");
    }

    @Test
    void theFirstFetchWaitsForTheFollowersResponse() {
        var response = new CompletableFuture<ReadLeaseResponse>();
        leaderNode.followers = (nodeId, request) -> response;
        CompletableFuture<Fetched<ByteBuffer>> waiting = poll(atLeader, target(0, NEAR), LONG_POLL);
        assertThat(waiting).isNotDone();
        assertThat(fetch(atLeader, 0)).as("a fetch that cannot wait").isEqualTo("records");

        response.completeExceptionally(new IOException("no response"));

        assertThat(outcome(waiting.getNow(null))).isEqualTo("records");
    }

    @Test
    void aConsumerAheadOfItsFollowerWaitsForIt() {
        append(leader);
        append(leader);
        assertThat(fetch(atLeader, 2)).isEqualTo("node 2");
        CompletableFuture<Fetched<ByteBuffer>> waiting = poll(atFollower, target(2, NEAR), LONG_POLL);

        append(follower);
        assertThat(waiting).isNotDone();
        append(follower);

        assertThat(outcome(waiting.getNow(null))).isEqualTo("records");
    }

    @Test
    void anOffsetBeyondTheEndIsLeftToTheLeader() {
        fetch(atLeader, 0);

        assertThat(fetch(atFollower, 9)).isEqualTo("NOT_LEADER");
        assertThat(fetch(atLeader, 9)).isEqualTo("OFFSET_OUT_OF_RANGE");
    }

    @Test
    void aFollowerThatIsCutOffSendsItsConsumersBack() {
        fetch(atLeader, 0);
        cutOff = true;
        append(leader);

        pass(ReadLeases.DURATION);

        assertThat(fetch(atFollower, 1)).as("at a follower that is cut off").isEqualTo("NOT_LEADER");
        assertThat(fetch(atLeader, 1)).isEqualTo("records");
    }

    @Test
    void aFollowerThatLagsIsLeftUntilItHasCaughtUp() {
        fetch(atLeader, 0);
        append(leader);

        pass(ReadLeases.DURATION.plusSeconds(1));

        assertThat(fetch(atFollower, 1)).as("at a follower that lags").isEqualTo("NOT_LEADER");
        assertThat(fetch(atLeader, 1)).isEqualTo("records");
        append(follower);
        pass(Duration.ofSeconds(1));
        assertThat(fetch(atLeader, 1)).isEqualTo("node 2");
    }

    @Test
    void aFollowerThatIsBehindOrDoesNotVoteOrIsStoppingIsNotSelected() {
        append(leader);
        leader.followers = List.of(new Follower(OTHER, 1, 0, true));
        assertThat(fetch(atLeader, 0)).as("behind").isEqualTo("records");

        append(follower);
        leader.followers = List.of();
        pass(Duration.ofSeconds(1));
        assertThat(fetch(atLeader, 0)).as("no voter").isEqualTo("records");

        leader.followers = List.of(new Follower(OTHER, 1, 0, false));
        pass(Duration.ofSeconds(1));
        assertThat(fetch(atLeader, 0)).as("out of sync").isEqualTo("records");

        leader.followers = List.of(new Follower(OTHER, 0, 0, true));
        followerNode.gate.stop();
        pass(Duration.ofSeconds(1));
        assertThat(fetch(atLeader, 0)).as("stopping").isEqualTo("records");
    }

    @Test
    void onlyAStickyConsumerAtADeadFollowerCostsAChangeOfLeader() {
        fetch(atLeader, 0);
        leaderNode.suspected.add(OTHER);
        assertThat(atLeader.withStrandedConsumers()).isEmpty();

        leaderNode.suspected.clear();
        fetch(atLeader, target(0, NEAR.map(Rack::asSticky)));
        assertThat(atLeader.withStrandedConsumers()).isEmpty();
        leaderNode.suspected.add(OTHER);
        assertThat(atLeader.withStrandedConsumers()).containsExactly(id);

        leader.loseLeadershipTo(3);
        pass(Duration.ofSeconds(1));
        assertThat(atLeader.withStrandedConsumers()).isEmpty();
    }

    @Test
    void aLeaseIsRenewedOnlyWhileItIsUsed() {
        fetch(atLeader, 0);
        for (int i = 0; i < 5; i++) {
            pass(ReadReplicaSelector.IDLE_TIMEOUT.dividedBy(2));
            assertThat(fetch(atFollower, 0)).isEqualTo("records");
        }

        pass(ReadReplicaSelector.IDLE_TIMEOUT.plus(ReadLeases.DURATION).plusSeconds(1));

        assertThat(fetch(atFollower, 0)).isEqualTo("NOT_LEADER");
        assertThat(leaderNode.pendingAlarms()).isZero();
    }

    @Test
    void whateverItsFollowerDoesAConsumerGetsEachRecordWithinALease() {
        var random = new Random(1);
        FetchHandler node = atLeader;
        boolean lags = false;
        for (long offset = 1; offset < 200; offset++) {
            cutOff ^= random.nextInt(5) == 0;
            lags ^= random.nextInt(5) == 0;
            append(leader);
            String outcome = "";
            for (int seconds = 0; !outcome.equals("records"); seconds++) {
                assertThat(seconds).isLessThanOrEqualTo((int) ReadLeases.DURATION.toSeconds() + 3);
                while (!cutOff && !lags && follower.highWatermark < leader.highWatermark) {
                    append(follower);
                }
                outcome = fetch(node, offset);
                assertThat(outcome).isIn("records", "nothing", "node 2", "NOT_LEADER");
                node = outcome.equals("node 2") ? atFollower : outcome.equals("NOT_LEADER") ? atLeader : node;
                pass(Duration.ofSeconds(1));
            }
        }
        assertThat(follower.reads).hasPositiveValue();
        assertThat(leader.reads).hasPositiveValue();
    }

    private static void append(MemoryPartition partition) {
        partition.replicate(MemoryNode.batch(10));
    }

    private void pass(Duration time) {
        for (int second = 0; second < time.toSeconds(); second++) {
            followerNode.runTimersAfter(Duration.ofSeconds(1));
            leaderNode.runTimersAfter(Duration.ofSeconds(1));
        }
    }

    private Target target(long offset, Optional<Rack> rack) {
        return new Target(id, offset, MAX_BYTES, 0, rack);
    }

    private String fetch(FetchHandler node, long offset) {
        return fetch(node, target(offset, NEAR));
    }

    private static String fetch(FetchHandler node, Target target) {
        return outcome(poll(node, target, Duration.ZERO).join());
    }

    private static CompletableFuture<Fetched<ByteBuffer>> poll(FetchHandler node, Target target, Duration maxWait) {
        return node.read(new FetchRequest(maxWait, 1, MAX_BYTES, List.of(target)))
                .thenApply(reply -> {
                    try (reply) {
                        return reply.partitions().get(0);
                    }
                });
    }

    private static String outcome(Fetched<ByteBuffer> fetched) {
        if (fetched.failure().isPresent()) {
            ErrorCode code = fetched.failure().get().code();
            return code.name();
        } else if (fetched.preferredReadReplica() != 0) {
            return "node " + fetched.preferredReadReplica();
        }
        return fetched.batches().hasRemaining() ? "records" : "nothing";
    }
}
