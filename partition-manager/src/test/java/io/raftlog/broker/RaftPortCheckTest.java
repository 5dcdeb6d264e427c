package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.RaftMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RaftPortCheckTest {
    private static final RaftMember SELF = member(1);

    private final Map<Integer, String> unreachable = new HashMap<>();
    private final Set<Integer> running = new HashSet<>();
    private final List<RaftMember> others = new ArrayList<>(List.of(member(2), member(3)));
    private final Set<Integer> pingsSent = new HashSet<>();
    private boolean admitted;

    private final RaftPortCheck check = new RaftPortCheck(
            SELF,
            new NodeAddress("127.0.0.1", 9501),
            () -> others,
            () -> admitted,
            node -> Optional.ofNullable(unreachable.get(node.nodeId())),
            pingsSent::add);

    @Test
    void aNodeThatOthersCannotReachNamesTheSetting() {
        unreachable.put(1, "Connection refused");

        assertThat(messages())
                .containsExactly("other nodes connect to node 1 at rl1:9501 (Connection refused), but that address is"
                        + " unreachable: the node listens on 127.0.0.1:9501");
        assertThat(check.notices())
                .allSatisfy(notice -> assertThat(notice.hint()).contains("set raft.listen"));
    }

    @Test
    void aNodeThatWaitsForTheClusterNamesTheUnreachableNodes() {
        unreachable.put(2, "No route to host");
        unreachable.put(3, "Connect timed out");

        assertThat(messages())
                .singleElement()
                .satisfies(
                        message -> assertThat(message)
                                .endsWith(
                                        "no response from node 2 at rl2:9501 (No route to host), node 3 at rl3:9501 (Connect timed out)"));
    }

    @Test
    void aBlockedPortIsDistinguishedFromANodeThatIsDown() {
        admitted = true;
        running.add(3);
        unreachable.put(2, "Connect timed out");
        unreachable.put(3, "Connect timed out");

        assertThat(messages())
                .containsExactly(
                        "node 3 runs, but node 1 cannot connect to its Raft port at rl3:9501 (Connect timed out)");

        unreachable.clear();
        assertThat(messages()).isEmpty();
    }

    @Test
    void aBlockedNodeThatStopsIsNoLongerReported() {
        admitted = true;
        running.add(3);
        unreachable.put(3, "Connect timed out");
        assertThat(messages()).hasSize(1);
        assertThat(pingsSent).containsExactly(2);

        running.clear();

        assertThat(messages()).as("a missed ping proves nothing").hasSize(1);
        assertThat(messages()).isEmpty();
    }

    @Test
    void aPingFromBeforeTheFirstFailureDoesNotCount() {
        admitted = true;
        check.onPing(3);
        unreachable.put(3, "Connection refused");

        assertThat(messages()).isEmpty();
    }

    @Test
    void oneFailedCheckIsNotReported() {
        unreachable.put(1, "Connect timed out");
        unreachable.put(2, "Connect timed out");

        check.run();

        assertThat(check.notices()).isEmpty();
    }

    @Test
    void aRemovedNodeIsForgotten() {
        admitted = true;
        running.add(3);
        unreachable.put(3, "Connection refused");
        assertThat(messages()).hasSize(1);

        others.remove(1);

        assertThat(messages()).isEmpty();
    }

    private List<String> messages() {
        for (int round = 0; round < 2; round++) {
            running.forEach(check::onPing);
            check.run();
        }
        return check.notices().stream().map(StatusNotice::message).toList();
    }

    private static RaftMember member(int id) {
        return new RaftMember(id, new NodeAddress("rl" + id, 9501));
    }
}
