package io.raftlog.tools.proxy;

import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A proxied network between the nodes of a cluster, in which faults can be injected for each direction. Clients bypass
 * these links and reach every node, so a test can send requests to an isolated node that still considers itself the
 * leader.
 *
 * <p>A relay accepts connections even while its direction of the link is cut, but forwards nothing. In a real network
 * partition the connection would not be established, but the caller sees a timeout in both cases.
 *
 * <p>Thread-safe.
 */
public final class ProxiedNetwork implements AutoCloseable {
    private record Link(Direction direction, NodeAddress known, Relay relay) {}

    private final ProxyLoop loop = new ProxyLoop("fault-proxies");
    private final Set<Integer> nodes;
    private final Map<Direction, Lane> lanes = new LinkedHashMap<>();
    private final List<Link> links = new ArrayList<>();
    private final List<Flapping> flapping = new ArrayList<>();

    private ProxiedNetwork(Set<Integer> nodes) {
        this.nodes = new TreeSet<>(nodes);
    }

    /**
     * Opens the relays for a local cluster, and configures its nodes to use them from their next start on.
     *
     * @param host this machine's address as the nodes see it
     * @param seed the seed for jitter
     */
    public static ProxiedNetwork of(LocalCluster cluster, String host, long seed) {
        Map<Integer, List<NodeAddress>> addresses =
                cluster.nodes().stream().collect(Collectors.toMap(NodeReport::id, node -> List.of(node.raftAddress())));
        ProxiedNetwork network = between(addresses, host, seed);
        try {
            network.route(cluster, host);
            return network;
        } catch (RuntimeException e) {
            network.close();
            throw e;
        }
    }

    /** Configures the nodes to dial the relays by this address or name of the machine, from their next start on. */
    public void route(LocalCluster cluster, String host) {
        nodes.forEach(node -> cluster.configure(node, Map.of("peer.routes", format(routesOf(node), host))));
    }

    private static String format(PeerRoutes routes, String host) {
        return routes.detours().entrySet().stream()
                .map(detour -> detour.getKey() + "="
                        + new NodeAddress(host, detour.getValue().port()))
                .sorted()
                .collect(Collectors.joining(","));
    }

    /**
     * Opens one relay for each combination of source node, target node and target address.
     *
     * @param addresses all addresses of each node that others may dial
     * @param host this machine's address as the nodes see it
     * @param seed the seed for jitter
     */
    public static ProxiedNetwork between(Map<Integer, List<NodeAddress>> addresses, String host, long seed) {
        var network = new ProxiedNetwork(addresses.keySet());
        try {
            network.loop.call(() -> network.open(addresses, host, seed));
            return network;
        } catch (RuntimeException e) {
            network.close();
            throw e;
        }
    }

    private void open(Map<Integer, List<NodeAddress>> addresses, String host, long seed) {
        for (int from : nodes) {
            for (int to : nodes) {
                if (from != to) {
                    lanes.put(new Direction(from, to), new Lane(seed + 1_000L * from + to));
                }
            }
        }
        try {
            for (Direction direction : lanes.keySet()) {
                for (NodeAddress known : addresses.getOrDefault(direction.to(), List.of())) {
                    links.add(new Link(
                            direction,
                            known,
                            new Relay(loop, host, known, lane(direction), lane(direction.reversed()))));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open a relay", e);
        }
    }

    public Set<Integer> nodes() {
        return nodes;
    }

    /** Returns the routes that send a node's peer connections through the relays. */
    public PeerRoutes routesOf(int node) {
        Map<NodeAddress, NodeAddress> detours = new HashMap<>();
        for (Link link : links) {
            if (link.direction().from() == node) {
                detours.put(link.known(), link.relay().address());
            }
        }
        return new PeerRoutes(detours);
    }

    /**
     * Sets the condition of the given directions for existing and new connections. It is in effect when this method
     * returns.
     */
    public void set(Collection<Direction> directions, LinkCondition condition) {
        loop.call(() -> {
            stopFlapping(directions);
            apply(directions, condition);
        });
    }

    /** Restores the normal condition in these directions. */
    public void heal(Collection<Direction> directions) {
        set(directions, LinkCondition.NORMAL);
    }

    public void healAll() {
        heal(lanes.keySet());
    }

    /** Alternates between the bad and the normal condition, until {@link #set} or {@link #heal} is called. */
    public void flap(Collection<Direction> directions, LinkCondition bad, Duration badFor, Duration goodFor) {
        loop.call(() -> {
            stopFlapping(directions);
            var one = new Flapping(Set.copyOf(directions), bad, badFor.toNanos(), goodFor.toNanos());
            flapping.add(one);
            one.degrade();
        });
    }

    /** Resets all existing connections that carry these directions. New connections are still accepted. */
    public void breakConnections(Collection<Direction> directions) {
        loop.call(() -> relaysAlong(directions).forEach(Relay::breakConnections));
    }

    /** Half-closes every connection between the two nodes, in the given direction. */
    public void halfClose(Direction direction) {
        loop.call(() -> relaysAlong(Set.of(direction)).forEach(relay -> relay.halfClose(lane(direction))));
    }

    /** The number of open connections that the direction's source node has opened to its target node. */
    public int connections(Direction dialed) {
        var count = new int[1];
        loop.call(() -> links.stream()
                .filter(link -> link.direction().equals(dialed))
                .forEach(link -> count[0] += link.relay().connections()));
        return count[0];
    }

    /** The number of bytes that were held, delayed or lost so far, in all directions. */
    public long affectedBytes() {
        return lanes.values().stream().mapToLong(Lane::affectedBytes).sum();
    }

    private void apply(Collection<Direction> directions, LinkCondition condition) {
        directions.forEach(direction -> lane(direction).set(condition));
        relaysAlong(directions).forEach(Relay::applyCondition);
    }

    /**
     * Returns the relays that carry traffic in any of the given directions, regardless of which node opened the
     * connection.
     */
    private Stream<Relay> relaysAlong(Collection<Direction> directions) {
        return links.stream()
                .filter(link -> directions.contains(link.direction())
                        || directions.contains(link.direction().reversed()))
                .map(Link::relay);
    }

    private Lane lane(Direction direction) {
        Lane lane = lanes.get(direction);
        if (lane == null) {
            throw new IllegalArgumentException("there is no link " + direction);
        }
        return lane;
    }

    private void stopFlapping(Collection<Direction> directions) {
        flapping.removeIf(one -> {
            boolean touched = one.directions.stream().anyMatch(directions::contains);
            if (touched) {
                one.stopped = true;
                apply(one.directions, LinkCondition.NORMAL);
            }
            return touched;
        });
    }

    /** Alternates some directions between a bad and the normal condition. Confined to the event loop. */
    private final class Flapping {
        private final Set<Direction> directions;
        private final LinkCondition bad;
        private final long badNanos;
        private final long goodNanos;
        private boolean stopped;

        Flapping(Set<Direction> directions, LinkCondition bad, long badNanos, long goodNanos) {
            this.directions = directions;
            this.bad = bad;
            this.badNanos = badNanos;
            this.goodNanos = goodNanos;
        }

        void degrade() {
            if (!stopped) {
                apply(directions, bad);
                loop.after(badNanos, this::recover);
            }
        }

        void recover() {
            if (!stopped) {
                apply(directions, LinkCondition.NORMAL);
                loop.after(goodNanos, this::degrade);
            }
        }
    }

    /** Breaks every connection and stops the thread. */
    @Override
    public void close() {
        loop.call(() -> links.forEach(link -> link.relay().close()));
        loop.close();
    }
}
