package io.raftlog.fault;

import io.raftlog.broker.halt.HaltNotes;
import io.raftlog.fault.clock.NodeClocks;
import io.raftlog.fault.disk.LoopDisk;
import io.raftlog.fault.disk.NodeDisks;
import io.raftlog.fault.disk.SystemCallFault;
import io.raftlog.fault.net.NodeCables;
import io.raftlog.fault.system.DutyCycle;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import io.raftlog.tools.proxy.Direction;
import io.raftlog.tools.proxy.ProxiedNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/**
 * A local cluster with the means to inject network, disk and clock faults.
 *
 * <p>Thread-safe if concurrent faults affect different nodes.
 */
public final class Testbed implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration HALT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final long DISK_BYTES = 1L << 30;

    private final LocalCluster cluster;
    private final ProxiedNetwork network;
    private final NodeDisks disks;
    private final NodeCables cables;
    private volatile Optional<Path> otherVersion = Optional.empty();
    private volatile IntConsumer afterSwitch = node -> {};
    private volatile boolean waitsForStarts = true;
    private volatile NodeClocks clocks = NodeClocks.NONE;
    private final Map<Integer, SystemCallFault> callFaults = new ConcurrentHashMap<>();
    private final Map<Integer, DutyCycle> throttles = new ConcurrentHashMap<>();

    private Testbed(LocalCluster cluster, ProxiedNetwork network, NodeDisks disks, NodeCables cables) {
        this.cluster = cluster;
        this.network = network;
        this.disks = disks;
        this.cables = cables;
    }

    /**
     * Creates a testbed that routes the traffic between nodes through proxies. Each node uses the proxies from its next
     * start on. Closing the testbed closes the proxies, so the cluster must be reconfigured and restarted before it is
     * used again.
     */
    public static Testbed of(LocalCluster cluster, long seed) {
        return of(cluster, seed, NodeDisks.NONE, NodeCables.NONE);
    }

    /**
     * Like {@link #of}, but for nodes that run in the network namespaces of {@code cables}. The testbed takes ownership
     * of the cables.
     */
    public static Testbed withCables(LocalCluster cluster, long seed, NodeCables cables) {
        return of(cluster, seed, NodeDisks.NONE, cables);
    }

    /**
     * Like {@link #withCables}, but also gives each node its own loop device. The nodes must not have been started yet.
     *
     * @param images a new directory for the disk images
     */
    public static Testbed withDisks(LocalCluster cluster, long seed, Path images, NodeCables cables) {
        Map<Integer, Path> data = cluster.nodes().stream().collect(Collectors.toMap(NodeReport::id, NodeReport::data));
        NodeDisks disks = NodeDisks.mountedAt(data, images, DISK_BYTES);
        try {
            return of(cluster, seed, disks, cables);
        } catch (RuntimeException e) {
            disks.close();
            disks.delete();
            throw e;
        }
    }

    private static Testbed of(LocalCluster cluster, long seed, NodeDisks disks, NodeCables cables) {
        ProxiedNetwork network = ProxiedNetwork.of(cluster, cables.host().orElse(LocalCluster.HOST), seed);
        return new Testbed(cluster, network, disks, cables);
    }

    public LocalCluster cluster() {
        return cluster;
    }

    public ProxiedNetwork network() {
        return network;
    }

    public Set<Integer> nodes() {
        return network.nodes();
    }

    /** The rack of a node; empty if it has none. */
    public String rackOf(int node) {
        return cluster.rackOf(node);
    }

    Set<Integer> othersThan(int node) {
        Set<Integer> others = new TreeSet<>(nodes());
        others.remove(node);
        return others;
    }

    /** Returns the links between a node and all other nodes, in both directions. */
    public Set<Direction> linksOf(int node) {
        return Direction.around(node, othersThan(node));
    }

    NodeReport node(int id) {
        return cluster.node(id);
    }

    void kill(int node) {
        if (node(node).state() != NodeState.STOPPED) {
            cluster.kill(node);
        }
    }

    /** Starts the node if it is stopped, and waits until it is ready, except in {@link #withoutWaiting}. */
    void startIfStopped(int node) {
        if (node(node).state() != NodeState.STOPPED) {
            return;
        }
        if (waitsForStarts) {
            cluster.startNode(node, START_TIMEOUT, ready -> {});
        } else {
            cluster.launch(node);
        }
    }

    /** Heals a fault without waiting for the nodes that it starts, because another fault may keep them from becoming ready. */
    public void withoutWaiting(Runnable healing) {
        waitsForStarts = false;
        try {
            healing.run();
        } finally {
            waitsForStarts = true;
        }
    }

    /**
     * Restarts a node after its disk was repaired. Waits briefly first, because the node may be about to halt. Also
     * deletes the notes in which the node recorded its halts, as an operator would. Otherwise {@code CrashLoopGuard}
     * would refuse to start the node after repeated disk faults.
     */
    void startAfterDiskRepair(int node) {
        awaitStop(node);
        if (node(node).state() == NodeState.STOPPED) {
            try {
                HaltNotes.forget(node(node).data());
            } catch (IOException e) {
                throw new UncheckedIOException("cannot clear the halt notes of node " + node, e);
            }
        }
        startIfStopped(node);
    }

    private void awaitStop(int node) {
        long until = System.nanoTime() + HALT_TIMEOUT.toNanos();
        try {
            while (node(node).state() != NodeState.STOPPED && System.nanoTime() - until < 0) {
                Thread.sleep(POLL_INTERVAL.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    NodeDisks disks() {
        return disks;
    }

    NodeCables cables() {
        return cables;
    }

    /** Gives each node an adjustable clock, which takes effect at its next start. */
    public void installClocks() {
        clocks = NodeClocks.install(cluster.nodes().stream()
                .collect(Collectors.toMap(NodeReport::id, node -> cluster.preloadOf(node.id()))));
    }

    /** Makes the nodes reach each other by a host name, from their next start on. */
    public void installHostNames() {
        hostsFile().create();
        network.route(cluster, HostsFile.NAME);
    }

    HostsFile hostsFile() {
        return new HostsFile(cluster.hostsFile(), cables.host().orElse(LocalCluster.HOST));
    }

    NodeClocks clocks() {
        return clocks;
    }

    /** Makes system calls of the node's process fail or take longer, until {@link #removeSyscallFault}. */
    void injectSyscallFault(int node, String fault, Path... files) {
        node(node).pid().ifPresent(pid -> callFaults.put(node, SystemCallFault.inject(pid, fault, files)));
    }

    void removeSyscallFault(int node) {
        SystemCallFault fault = callFaults.remove(node);
        if (fault != null) {
            fault.close();
        }
    }

    /** Suspends and resumes the node's process repeatedly, until {@link #removeThrottle}. */
    void throttle(int node, Duration running, Duration stopped) {
        removeThrottle(node);
        node(node).pid().ifPresent(pid -> throttles.put(node, DutyCycle.start(pid, running, stopped)));
    }

    void removeThrottle(int node) {
        DutyCycle throttle = throttles.remove(node);
        if (throttle != null) {
            throttle.close();
        }
    }

    /**
     * Makes each rolling restart switch the nodes between this version and the given distribution.
     *
     * @param afterSwitch called with the id of each node that is ready again, before the next node stops
     */
    public void setOtherVersion(Path distribution, IntConsumer afterSwitch) {
        this.afterSwitch = afterSwitch;
        otherVersion = Optional.of(distribution);
    }

    /** Restarts a node. If {@link #setOtherVersion} was called, also switches the node between the two versions. */
    void restartInOtherVersion(int node) {
        otherVersion.ifPresent(
                other -> cluster.run(node, cluster.runsThisVersion(node) ? otherVersion : Optional.empty()));
        restart(node);
        afterSwitch.accept(node);
    }

    void restart(int node) {
        cluster.restart(node, START_TIMEOUT, ready -> {});
    }

    /** Restores the network, frees disk space, and starts or resumes every node. */
    public void healAll() {
        network.healAll();
        cables.plugAll();
        hostsFile().unblock();
        clocks.reset();
        nodes().forEach(this::removeThrottle);
        nodes().forEach(this::removeSyscallFault);
        disks.all().forEach(LoopDisk::empty);
        cluster.resumeAll();
        cluster.start(START_TIMEOUT, ready -> {});
    }

    /** Stops and starts all nodes gracefully, at the same time. */
    public void restartAll() {
        cluster.stop();
        cluster.start(START_TIMEOUT, ready -> {});
    }

    /**
     * Kills the nodes and deletes all files. May be called at any time, even while other threads start nodes or inject
     * faults: their next operation fails.
     */
    public void destroy() {
        closeAfter(cluster::end);
        cluster.destroy();
        disks.delete();
    }

    /** Removes the loop devices and network namespaces, if there are any, after stopping the nodes that use them. */
    @Override
    public void close() {
        closeAfter(() -> {
            if (!disks.all().isEmpty() || !cables.locations().isEmpty()) {
                cluster.stop();
            }
        });
    }

    /**
     * Runs {@code ending}, and then closes the network, cables and disks. They are closed even after a failure, because
     * mounts and namespaces would otherwise outlive this process.
     */
    private void closeAfter(Runnable ending) {
        try (network;
                cables;
                disks) {
            nodes().forEach(this::removeThrottle);
            nodes().forEach(this::removeSyscallFault);
            ending.run();
        }
    }
}
