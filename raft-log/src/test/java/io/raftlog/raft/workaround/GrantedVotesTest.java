package io.raftlog.raft.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.transport.FakeLeader;
import java.util.Set;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;

/** Tests {@link GrantedVotes} from the point of view of node 1. */
class GrantedVotesTest {
    private static final RaftPeerId N2 = RaftPeerId.valueOf("n2");
    private static final RaftPeerId N3 = RaftPeerId.valueOf("n3");
    private static final RaftPeerId N4 = RaftPeerId.valueOf("n4");
    private static final RaftServer.Division ONE_OF_THREE = new FakeLeader(Set.of(1, 2, 3)).division;

    private final GrantedVotes granted = new GrantedVotes();

    @Test
    void oneVoteFromAnotherMemberIsAMajorityOfThree() {
        assertThat(granted.elect(ONE_OF_THREE, 4)).isFalse();

        granted.add(4, N3);

        assertThat(granted.elect(ONE_OF_THREE, 4)).isTrue();
    }

    @Test
    void votesOfAnotherTermDoNotCount() {
        granted.add(4, N2);
        granted.add(4, N3);

        assertThat(granted.elect(ONE_OF_THREE, 3)).isFalse();
        assertThat(granted.elect(ONE_OF_THREE, 5)).isFalse();

        granted.add(5, N2);
        // A late reply from the earlier term must be ignored.
        granted.add(4, N3);
        assertThat(granted.elect(ONE_OF_THREE, 4)).isFalse();
        assertThat(granted.elect(ONE_OF_THREE, 5)).isTrue();
    }

    @Test
    void membersWithoutAVoteDoNotCount() {
        granted.add(4, N4);
        granted.add(4, N4);

        assertThat(granted.elect(ONE_OF_THREE, 4)).isFalse();
    }

    @Test
    void aSingleVoterNeedsNoVotes() {
        assertThat(granted.elect(new FakeLeader(Set.of(1)).division, 4)).isTrue();
        assertThat(granted.elect(new FakeLeader(Set.of(1, 2)).division, 4)).isFalse();
    }

    @Test
    void duringAMembershipChangeTheOldVotersMustElectToo() {
        RaftServer.Division changing = new FakeLeader(Set.of(1, 2, 4), Set.of(1, 2, 3)).division;
        granted.add(4, N4);
        assertThat(granted.elect(changing, 4)).isFalse();

        granted.add(4, N3);
        assertThat(granted.elect(changing, 4)).isTrue();
    }

    /** The sole member of the old configuration needs no votes, because any rival would need that member's vote. */
    @Test
    void theOnlyOldMemberNeedsNoVotes() {
        assertThat(granted.elect(new FakeLeader(Set.of(1, 2), Set.of(1)).division, 4))
                .isTrue();
        assertThat(granted.elect(new FakeLeader(Set.of(1, 2), Set.of(2)).division, 4))
                .isFalse();
    }
}
