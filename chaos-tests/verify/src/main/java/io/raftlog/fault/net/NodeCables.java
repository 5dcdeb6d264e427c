package io.raftlog.fault.net;

import io.raftlog.fault.system.CleanupSteps;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.tools.cluster.NodeLocation;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Gives each node a network namespace, connected to a bridge on the host by a veth pair, called a cable. Pulling the
 * cable drops all packets of the node, including those of clients, and makes new connections hang. Requires root and
 * iproute2. {@link #unavailable} reports missing prerequisites.
 *
 * <p>Confined to one thread.
 */
public final class NodeCables implements AutoCloseable {
    /** The instance for a cluster without network namespaces. */
    public static final NodeCables NONE = new NodeCables("", "", Map.of());

    private static final AtomicInteger NUMBERS = new AtomicInteger();
    private static final List<String> PROGRAMS = List.of("ip", "nsenter");
    /** A rarely used range within 10.0.0.0/8. */
    private static final String SUBNET_PREFIX = "10.213.";

    private static final int SUBNET_COUNT = 256;
    private static final int HOST_NUMBER = 254;

    /**
     * The name of the bridge, which is also the prefix of all cable and namespace names. It must be short, because an
     * interface name has at most 15 characters.
     */
    private final String name;

    private final String net;
    private final Map<Integer, NodeLocation> locations;

    private NodeCables(String name, String net, Map<Integer, NodeLocation> locations) {
        this.name = name;
        this.net = net;
        this.locations = locations;
    }

    /**
     * Returns the reason why network namespaces cannot be used on this host, or empty if they can. The result is
     * cached.
     */
    public static Optional<String> unavailable() {
        return Probe.UNAVAILABLE;
    }

    private static final class Probe {
        static final Optional<String> UNAVAILABLE = probe();

        private static Optional<String> probe() {
            Optional<String> missing = SystemTool.missingFor("creating network namespaces", PROGRAMS);
            if (missing.isPresent()) {
                return missing;
            }
            try (NodeCables cables = create(1)) {
                cables.pull(1);
                cables.plug(1);
                SystemTool.run("nsenter", "--net=/run/netns/" + cables.cable(1), "true");
                return Optional.empty();
            } catch (UncheckedIOException e) {
                return Optional.of("cannot create a network namespace: " + e.getMessage());
            }
        }
    }

    /** Creates a namespace and a cable for each node id from 1 to {@code nodes}. */
    public static NodeCables create(int nodes) {
        String inUse = SystemTool.run("ip", "-o", "-4", "addr", "show");
        String name = "rl" + Long.toString(ProcessHandle.current().pid(), 36) + "x" + NUMBERS.incrementAndGet();
        int first = new Random().nextInt(SUBNET_COUNT);
        String net = IntStream.range(0, SUBNET_COUNT)
                .mapToObj(next -> SUBNET_PREFIX + (first + next) % SUBNET_COUNT + ".")
                .filter(free -> !inUse.contains(" " + free))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("all of " + SUBNET_PREFIX + "0.0/16 is in use"));
        var cables = new NodeCables(name, net, new TreeMap<>());
        try {
            cables.setUp(nodes);
            return cables;
        } catch (RuntimeException e) {
            cables.close();
            throw e;
        }
    }

    private void setUp(int nodes) {
        SystemTool.run("ip", "link", "add", name, "type", "bridge");
        SystemTool.run("ip", "addr", "add", net + HOST_NUMBER + "/24", "dev", name);
        SystemTool.run("ip", "link", "set", name, "up");
        for (int node = 1; node <= nodes; node++) {
            String namespace = cable(node);
            // Record the namespace before creating it, so that the cleanup removes it even if the setup is interrupted.
            locations.put(node, new NodeLocation(net + node, Optional.of(namespace)));
            SystemTool.run("ip", "netns", "add", namespace);
            SystemTool.run(
                    "ip", "link", "add", cable(node), "type", "veth", "peer", "name", "eth0", "netns", namespace);
            SystemTool.run("ip", "-n", namespace, "addr", "add", net + node + "/24", "dev", "eth0");
            SystemTool.run("ip", "-n", namespace, "link", "set", "eth0", "up");
            SystemTool.run("ip", "-n", namespace, "link", "set", "lo", "up");
            SystemTool.run("ip", "link", "set", cable(node), "up");
            plug(node);
        }
    }

    /** Returns the name of the node's veth interface on the host, which is also the name of its namespace. */
    private String cable(int node) {
        return name + "-" + node;
    }

    /** The address and namespace of each node, by node id; empty for {@link #NONE}. */
    public Map<Integer, NodeLocation> locations() {
        return Map.copyOf(locations);
    }

    /** The address at which the nodes reach this machine; empty for {@link #NONE}. */
    public Optional<String> host() {
        return net.isEmpty() ? Optional.empty() : Optional.of(net + HOST_NUMBER);
    }

    /** Disconnects the node: all packets from and to it are lost. */
    public void pull(int node) {
        SystemTool.run("ip", "link", "set", cable(node), "nomaster");
    }

    /** Reconnects a node after {@link #pull}. Has no effect on a connected node. */
    public void plug(int node) {
        SystemTool.run("ip", "link", "set", cable(node), "master", name);
    }

    public void plugAll() {
        locations.keySet().forEach(this::plug);
    }

    /** Removes the cables, the namespaces and the bridge. No process may still run in the namespaces. */
    @Override
    public void close() {
        if (name.isEmpty()) {
            return;
        }
        String links = SystemTool.run("ip", "-o", "link", "show");
        List<String> namespaces = SystemTool.run("ip", "netns", "list")
                .lines()
                .map(line -> line.split(" ")[0])
                .toList();
        List<Runnable> steps = new ArrayList<>();
        for (int node : locations.keySet()) {
            // Delete the cable explicitly: removing the namespace also deletes the veth pair, but only asynchronously.
            if (links.contains(" " + cable(node) + "@")) {
                steps.add(() -> SystemTool.run("ip", "link", "del", cable(node)));
            }
            if (namespaces.contains(cable(node))) {
                steps.add(() -> SystemTool.run("ip", "netns", "del", cable(node)));
            }
        }
        if (links.contains(" " + name + ":")) {
            steps.add(() -> SystemTool.run("ip", "link", "del", name));
        }
        locations.clear();
        CleanupSteps.runAll(steps);
    }
}
