package io.raftlog.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.model.NodeAddress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GoneNodeTest {
    private final GoneNode fault = new GoneNode(FaultKind.VOTER_GONE, 1, false);

    @Test
    void aVoterIsReplacedOnlyWhenAnotherNodeVotesInItsPlace() {
        assertThat(isReplaced(4, Set.of(1, 2, 3))).as("unchanged").isFalse();
        assertThat(isReplaced(4, Set.of(1, 2, 3, 4))).as("joint consensus").isFalse();
        assertThat(isReplaced(4, Set.of(2, 3))).as("only dropped").isFalse();
        assertThat(isReplaced(4, Set.of())).as("voters unknown").isFalse();
        assertThat(isReplaced(4, Set.of(2, 3, 4))).isTrue();
    }

    @Test
    void noReplacementIsAwaitedIfAllNodesVote() {
        assertThat(isReplaced(5, Set.of(1, 2, 3, 4, 5))).isTrue();
        assertThat(isReplaced(6, Set.of(1, 2, 3, 4, 5))).isFalse();
    }

    private boolean isReplaced(int nodeCount, Set<Integer> voters) {
        List<ClusterDescription.Node> nodes = IntStream.rangeClosed(1, nodeCount)
                .mapToObj(id -> new ClusterDescription.Node(
                        id,
                        new NodeAddress("localhost", 9000 + id),
                        Optional.empty(),
                        "",
                        "",
                        voters.contains(id),
                        Optional.empty()))
                .toList();
        return fault.isReplacedAsVoter(new ClusterDescription("cluster", OptionalInt.empty(), nodes));
    }
}
