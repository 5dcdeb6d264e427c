package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.transport.CoalescedHeartbeat.Led;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica must confirm only the leader that it follows, or it would keep its group from electing a new leader. */
class LeaderConfirmationsTest {
    private static final long TERM = Follower.TERM;

    private final List<RaftServer.Division> postponed = new ArrayList<>();

    @TempDir
    private Path folder;

    private Follower follower;
    private RaftGroupId led;

    @BeforeEach
    void start() throws IOException {
        follower = new Follower(folder, () -> (position, command) -> command);
        led = follower.open();
        assertThat(follower.handle(Follower.heartbeat(led))).succeedsWithin(Duration.ofSeconds(60));
    }

    @AfterEach
    void stop() throws IOException {
        follower.close();
    }

    @Test
    void onlyAFollowerOfThisLeaderInThisTermConfirmsAndResetsItsTimeout() throws IOException {
        assertThat(confirm(RaftPeerId.valueOf("n9"), new Led(led, TERM))).isEqualTo(bits());
        assertThat(confirm(Follower.LEADER, new Led(led, TERM - 1), new Led(led, TERM), new Led(led, TERM + 1)))
                .isEqualTo(bits(1));

        assertThat(postponed).containsExactly(follower.replicas().get(led).division());
    }

    @Test
    void aReplicaWithoutALeaderOrThatIsNotOpenConfirmsNone() throws IOException {
        RaftGroupId leaderless = follower.open();
        follower.replicas().get(led).close().join();

        assertThat(confirm(
                        Follower.LEADER,
                        new Led(leaderless, 0),
                        new Led(led, TERM),
                        new Led(RaftGroupId.randomId(), TERM)))
                .isEqualTo(bits());
        assertThat(postponed).isEmpty();
    }

    private BitSet confirm(RaftPeerId leader, Led... groups) {
        return new LeaderConfirmations(follower.replicas(), postponed::add)
                .confirm(new CoalescedHeartbeat(leader, List.of(groups)));
    }

    private static BitSet bits(Integer... set) {
        var bits = new BitSet();
        Stream.of(set).forEach(bits::set);
        return bits;
    }
}
