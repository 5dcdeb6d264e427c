package io.raftlog.broker.cluster.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.v1.NodeAt;
import io.raftlog.metadata.v1.VoterView;
import io.raftlog.raft.EntryPosition;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which voter an observer follows. The two voters have real Raft ports and state machines, but no Raft group. */
@Slow("three Raft ports")
class FeedReceiverTest {
    /** An even id, so that the observer begins with the first of two voters. */
    private static final int OBSERVER = 4;

    private static final int LEADER = 3;

    private static final class Voter {
        final MetadataStateMachine machine = new MetadataStateMachine(new LatestMetadata());
        final AtomicInteger responses = new AtomicInteger();
        volatile int leaderId = LEADER;
        private long index = -1;

        FeedSender sender() {
            return new FeedSender(() -> Optional.of(machine), () -> {
                responses.incrementAndGet();
                return leaderId;
            });
        }

        void applyUpTo(long last) {
            while (index < last) {
                machine.apply(
                        new EntryPosition(1, ++index),
                        MetadataCodec.encodeCommand(Commands.allocateProducerIds(1, 10), 1));
            }
        }
    }

    private final Voter first = new Voter();
    private final Voter second = new Voter();
    private final LatestMetadata images = new LatestMetadata();
    private final Set<Integer> suspected = ConcurrentHashMap.newKeySet();
    private final AtomicLong nanos = new AtomicLong();
    private final VoterView.Builder view = VoterView.newBuilder();
    private PeerPorts ports;
    private KnownVoters voters;
    private FeedReceiver receiver;

    @BeforeEach
    void followTheFirstVoter(@TempDir Path folder) throws IOException {
        ports = new PeerPorts(folder);
        ports.start(1).serveStreams(FeedSender.METHOD, first.sender());
        ports.start(2).serveStreams(FeedSender.METHOD, second.sender());
        ports.members()
                .forEach(voter -> view.addVoters(NodeAt.newBuilder()
                        .setNodeId(voter.nodeId())
                        .setRaftAddress(voter.address().toString())));
        voters = new KnownVoters(new LocalDisk(), folder);
        voters.learn(view.build());
        receiver = new FeedReceiver(OBSERVER, ports.start(OBSERVER), images, voters, suspected::contains, nanos::get);
        first.applyUpTo(5);
        second.applyUpTo(9);
        receiver.start();
        eventually(() -> images.index() == 5);
    }

    @AfterEach
    void close() throws IOException {
        receiver.close();
        ports.close();
    }

    @Test
    void itLeavesAVoterThatHasStopped() throws IOException {
        ports.stop(1);

        eventually(() -> images.index() == 9);
    }

    @Test
    void itLeavesAVoterWithoutALeader() {
        first.leaderId = 0;

        eventually(() -> images.index() == 9);
    }

    @Test
    void itLeavesASuspectedVoter() {
        suspected.add(1);
        receiver.leaveSuspectedSource();

        eventually(() -> images.index() == 9);
    }

    @Test
    void itLeavesAVoterOnlyAfterItHasLaggedForThreeSeconds() {
        voters.learn(view.setIndex(9).build());
        awaitTwoResponsesOf(first);
        nanos.addAndGet(Duration.ofMillis(2_999).toNanos());
        awaitTwoResponsesOf(first);
        assertThat(images.index()).isEqualTo(5);

        nanos.addAndGet(Duration.ofMillis(1).toNanos());

        eventually(() -> images.index() == 9);
    }

    @Test
    void itForgetsTheLeaderWhenNoVoterResponds() throws IOException {
        assertThat(receiver.leaderId()).isEqualTo(LEADER);
        ports.stop(1);
        ports.stop(2);

        eventually(() -> nanos.addAndGet(Duration.ofSeconds(3).toNanos()) > 0 && receiver.leaderId() == 0);
    }

    /** The observer has handled the first of two responses, because it has asked again. */
    private static void awaitTwoResponsesOf(Voter voter) {
        int before = voter.responses.get();
        eventually(() -> voter.responses.get() >= before + 2);
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(10))
                .until(condition);
    }
}
