package io.raftlog.verify.cli;

import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Testbed;
import io.raftlog.fault.net.NodeCables;
import io.raftlog.tools.cluster.AnyPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Creates the cluster of {@code raftlog verify} in a temporary directory. Its nodes have disks, networks and clocks of
 * their own if a fault needs them and the machine supports them.
 *
 * <p>Immutable.
 *
 * @param upgradeFrom the distribution that the nodes run first, if an upgrade is tested
 * @param config settings of all nodes
 * @param said called with the location of files that remain
 */
record OwnTestbed(
        int nodes,
        Set<FaultKind> kinds,
        Optional<Path> upgradeFrom,
        Map<String, String> config,
        long seed,
        Consumer<String> said) {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /** Returns when the nodes are ready. If they do not become ready, they are stopped. */
    Temporary<Testbed> started() throws IOException {
        return AnyPorts.start(this::startedFrom);
    }

    private Temporary<Testbed> startedFrom(int firstPort) throws IOException {
        Temporary<Testbed> testbed = Temporary.made(() -> laid(firstPort), OwnTestbed::remove);
        try {
            testbed.get().cluster().start(START_TIMEOUT, ready -> {});
            return testbed;
        } catch (RuntimeException e) {
            boolean aboutPorts = e instanceof LocalClusterException local && local.isAboutPorts();
            // A retry on other ports needs no files; after other failures they are kept for inspection.
            testbed.finish(aboutPorts ? OwnTestbed::remove : this::keep);
            throw e;
        }
    }

    /** Cleans up if a part of it cannot be created. */
    private Testbed laid(int firstPort) throws IOException {
        Deque<Closeable> laid = new ArrayDeque<>();
        try {
            Path place = Files.createTempDirectory("raftlog-verify-");
            laid.push(() -> Files.deleteIfExists(place));
            NodeCables cables = canAny(FaultKind::needsCables) ? NodeCables.laidTo(nodes) : NodeCables.NONE;
            laid.push(cables::close);
            LocalCluster cluster = LocalCluster.create(
                    place.resolve("cluster"),
                    LocalCluster.Layout.DEFAULT
                            .withNodes(nodes)
                            .withFirstPort(firstPort)
                            .withConfig(nodeConfig())
                            .withPlaces(cables.places()));
            laid.push(cluster::destroy);
            Testbed testbed = canAny(FaultKind::needsDisks)
                    ? Testbed.withDisks(cluster, seed, place.resolve("disks"), cables)
                    : Testbed.withCables(cluster, seed, cables);
            // This also destroys the cluster.
            laid.pop();
            laid.push(testbed::destroy);
            upgradeFrom.ifPresent(old -> {
                cluster.nodes().forEach(node -> cluster.run(node.id(), upgradeFrom));
                testbed.swapWith(old);
            });
            if (canAny(FaultKind::needsClocks)) {
                testbed.fitClocks();
            }
            return testbed;
        } catch (IOException | RuntimeException e) {
            laid.forEach(each -> close(each, e));
            throw e;
        }
    }

    private static void close(Closeable laid, Exception after) {
        try {
            laid.close();
        } catch (IOException | RuntimeException e) {
            after.addSuppressed(e);
        }
    }

    private boolean canAny(Predicate<FaultKind> needing) {
        return kinds.stream()
                .anyMatch(kind -> needing.test(kind) && kind.unavailable().isEmpty());
    }

    /** Deletes all files. */
    private static void remove(Testbed testbed) {
        testbed.destroy();
        try {
            Files.deleteIfExists(place(testbed));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the nodes; their data and logs remain. */
    void keep(Testbed testbed) {
        try (testbed) {
            testbed.cluster().stop();
        }
        said.accept("data and logs of the nodes are kept in " + place(testbed));
    }

    /** The directory that contains everything. */
    private static Path place(Testbed testbed) {
        Path parent = testbed.cluster().root().getParent();
        if (parent == null) {
            throw new IllegalArgumentException(
                    "not available here: " + testbed.cluster().root());
        }
        return parent;
    }

    /** With Kafka's session of 45 seconds, no member of its consumer protocol would expire during a fault. */
    private Map<String, String> nodeConfig() {
        // An earlier version may not know these settings.
        if (upgradeFrom.isPresent() || config.keySet().stream().anyMatch(key -> key.startsWith("group.consumer."))) {
            return config;
        }
        Map<String, String> all = new HashMap<>(config);
        for (String prefix : List.of("group.consumer.", "group.consumer.min.")) {
            all.put(prefix + "session.timeout.ms", "10000");
            all.put(prefix + "heartbeat.interval.ms", "1000");
        }
        return all;
    }
}
