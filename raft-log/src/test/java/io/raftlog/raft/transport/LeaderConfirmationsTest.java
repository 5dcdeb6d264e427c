package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.transport.CoalescedHeartbeat.Led;
import io.raftlog.raft.workaround.PausedGroups;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;

/** A replica must confirm only the leader that it follows, or it would keep its group from electing a new leader. */
class LeaderConfirmationsTest {
    private static final long TERM = 7;
    private static final RaftGroupId ONE = RaftGroupId.valueOf(new UUID(17, 1));
    private static final RaftGroupId OTHER = RaftGroupId.valueOf(new UUID(17, 2));

    private final Set<RaftGroupId> candidates = new HashSet<>();
    private final RaftServer server =
            FakeServer.of(TERM, candidates::contains, group -> false, append -> new CompletableFuture<>());
    private final PausedGroups paused = new PausedGroups();
    private final List<RaftServer.Division> postpone = new ArrayList<>();
    private final LeaderConfirmations confirmations = new LeaderConfirmations(server, paused, postpone::add);

    @Test
    void aFollowerOfThisLeaderInThisTermConfirmsAndResetsItsTimeout() {
        assertThat(confirm(FakeServer.LEADER, new Led(ONE, TERM), new Led(OTHER, TERM)))
                .isEqualTo(bits(0, 1));
        assertThat(postpone).hasSize(2);
    }

    @Test
    void aLeaderOfAnotherTermIsNotConfirmed() {
        assertThat(confirm(FakeServer.LEADER, new Led(ONE, TERM - 1), new Led(OTHER, TERM + 1)))
                .isEqualTo(bits());
        assertThat(postpone).isEmpty();
    }

    @Test
    void anotherLeaderIsNotConfirmed() {
        assertThat(confirm(RaftPeerId.valueOf("n9"), new Led(ONE, TERM))).isEqualTo(bits());
        assertThat(postpone).isEmpty();
    }

    @Test
    void aReplicaWithoutALeaderOrBeingOpenedConfirmsNone() {
        candidates.add(ONE);
        paused.pause(OTHER);

        assertThat(confirm(FakeServer.LEADER, new Led(ONE, TERM), new Led(OTHER, TERM)))
                .isEqualTo(bits());
        assertThat(postpone).isEmpty();
    }

    private BitSet confirm(RaftPeerId leader, Led... groups) {
        return confirmations.confirm(new CoalescedHeartbeat(leader, List.of(groups)));
    }

    private static BitSet bits(Integer... set) {
        var bits = new BitSet();
        Stream.of(set).forEach(bits::set);
        return bits;
    }
}
