package io.raftlog.fault;

import io.raftlog.tools.proxy.Direction;
import io.raftlog.tools.proxy.LinkCondition;
import io.raftlog.tools.proxy.LinkState;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/**
 * Cuts the links between a rack and all other nodes. The nodes of the rack still reach each other, and clients reach
 * all nodes.
 *
 * @param nodes all nodes of the rack
 * @param state what happens to the bytes that are sent while the links are cut
 */
public record IsolatedRack(String rack, Set<Integer> nodes, LinkState state) implements Fault {
    public IsolatedRack {
        nodes = Set.copyOf(nodes);
    }

    @Override
    public FaultKind kind() {
        return FaultKind.ISOLATE_RACK;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.network().set(directions(testbed), new LinkCondition(state, Duration.ZERO, Duration.ZERO));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.network().heal(directions(testbed));
    }

    private List<Direction> directions(Testbed testbed) {
        return nodes.stream()
                .flatMap(node -> testbed.linksOf(node).stream())
                .filter(link -> nodes.contains(link.from()) != nodes.contains(link.to()))
                .toList();
    }

    @Override
    public String description() {
        return rack + " cut off, with nodes " + new TreeSet<>(nodes) + ", bytes "
                + state.name().toLowerCase(Locale.ROOT);
    }
}
