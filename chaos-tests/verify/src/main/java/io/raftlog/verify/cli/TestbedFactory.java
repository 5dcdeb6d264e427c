package io.raftlog.verify.cli;

import io.raftlog.fault.FaultKind;
import io.raftlog.fault.FaultKind.Requirement;
import io.raftlog.fault.GoneNode;
import io.raftlog.fault.Testbed;
import io.raftlog.fault.net.NodeCables;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.cluster.AnyPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import io.raftlog.verify.ConsumerRacks;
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

/**
 * Creates the cluster of {@code raftlog verify} in a temporary directory. The nodes get loop devices, network
 * namespaces and adjustable clocks if a selected fault needs them and the host supports them.
 *
 * <p>Immutable.
 *
 * @param upgradeFrom the distribution that the nodes run first, if an upgrade is tested
 * @param config settings of all nodes
 * @param notices receives a message with the location of any files that are kept
 */
record TestbedFactory(
        int nodes,
        int racks,
        boolean secure,
        Set<FaultKind> kinds,
        Optional<Path> upgradeFrom,
        Map<String, String> config,
        long seed,
        Consumer<String> notices) {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /** A verification that uses a testbed. */
    interface Run {
        VerifyResult on(Testbed testbed) throws IOException, InterruptedException;
    }

    /** Runs a verification on a new testbed. Its files are kept unless the verification passes. */
    VerifyResult verify(Run run) throws IOException, InterruptedException {
        TemporaryResource<Testbed> testbed = start();
        boolean passed = false;
        try {
            VerifyResult result = run.on(testbed.get());
            passed = result.passed();
            return result;
        } finally {
            testbed.finish(passed ? TestbedFactory::remove : this::keep);
        }
    }

    /** The racks of the testbed's nodes, which the consumers get in turn. */
    static ConsumerRacks consumerRacks(Testbed testbed) {
        return new ConsumerRacks(testbed.nodes().stream().map(testbed::rackOf).toList());
    }

    /** Creates the testbed, and blocks until its nodes are ready. If they fail to start, they are stopped. */
    TemporaryResource<Testbed> start() throws IOException {
        return AnyPorts.start(this::start);
    }

    private TemporaryResource<Testbed> start(int firstPort) throws IOException {
        TemporaryResource<Testbed> testbed = TemporaryResource.of(() -> create(firstPort), TestbedFactory::remove);
        try {
            testbed.get().cluster().start(START_TIMEOUT, ready -> {});
            return testbed;
        } catch (RuntimeException e) {
            boolean portConflict = e instanceof LocalClusterException local && local.isPortConflict();
            // After a port conflict, remove the files, because the start is retried. After other failures, keep the
            // files for inspection.
            testbed.finish(portConflict ? TestbedFactory::remove : this::keep);
            throw e;
        }
    }

    /** Creates the testbed. If a step fails, removes what the earlier steps created. */
    private Testbed create(int firstPort) throws IOException {
        Deque<Closeable> created = new ArrayDeque<>();
        try {
            Path directory = Files.createTempDirectory("raftlog-verify-");
            created.push(() -> Files.deleteIfExists(directory));
            NodeCables cables = needs(Requirement.CABLES) ? NodeCables.create(nodes) : NodeCables.NONE;
            created.push(cables::close);
            LocalCluster cluster = LocalCluster.create(
                    directory.resolve("cluster"),
                    LocalCluster.Layout.DEFAULT
                            .withNodes(nodes)
                            .withRacks(racks)
                            .withSecure(secure)
                            .withFirstPort(firstPort)
                            .withConfig(nodeConfig())
                            .withLocations(cables.locations()));
            created.push(cluster::destroy);
            Testbed testbed = needs(Requirement.DISKS)
                    ? Testbed.withDisks(cluster, seed, directory.resolve("disks"), cables)
                    : Testbed.withCables(cluster, seed, cables);
            // Replace the cluster's cleanup step with the testbed's, because destroying the testbed also destroys the
            // cluster.
            created.pop();
            created.push(testbed::destroy);
            upgradeFrom.ifPresent(old -> {
                cluster.nodes().forEach(node -> cluster.run(node.id(), upgradeFrom));
                testbed.setOtherVersion(old, node -> {});
            });
            if (kinds.contains(FaultKind.DNS)) {
                testbed.installHostNames();
            }
            if (needs(Requirement.CLOCKS)) {
                testbed.installClocks();
            }
            return testbed;
        } catch (IOException | RuntimeException e) {
            created.forEach(each -> close(each, e));
            throw e;
        }
    }

    private static void close(Closeable created, Exception after) {
        try {
            created.close();
        } catch (IOException | RuntimeException e) {
            after.addSuppressed(e);
        }
    }

    /** Whether any selected fault has this requirement and can be injected on this machine. */
    private boolean needs(Requirement requirement) {
        return kinds.stream()
                .anyMatch(kind ->
                        kind.requirement() == requirement && kind.unavailable().isEmpty());
    }

    /** Destroys the testbed and deletes its directory. */
    private static void remove(Testbed testbed) {
        testbed.destroy();
        try {
            Files.deleteIfExists(directory(testbed));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the nodes; their data and logs remain. */
    void keep(Testbed testbed) {
        try (testbed) {
            testbed.cluster().stop();
        }
        notices.accept("data and logs of the nodes are kept in " + directory(testbed));
    }

    /** The temporary directory that contains all files of the testbed. */
    private static Path directory(Testbed testbed) {
        Path parent = testbed.cluster().root().getParent();
        if (parent == null) {
            throw new IllegalArgumentException("the cluster's directory has no parent: "
                    + testbed.cluster().root());
        }
        return parent;
    }

    /**
     * Returns the settings of all nodes. The session timeout of KIP-848 groups is shortened, because with Kafka's
     * default of 45 seconds no member would expire during a fault.
     */
    private Map<String, String> nodeConfig() {

        Map<String, String> all = new HashMap<>(config);
        for (String prefix : List.of("group.consumer.", "group.consumer.min.")) {
            all.put(prefix + "session.timeout.ms", "10000");
            all.put(prefix + "heartbeat.interval.ms", "1000");
        }
        if (kinds.contains(FaultKind.NODE_GONE) || kinds.contains(FaultKind.VOTER_GONE)) {
            all.putAll(GoneNode.CONFIG);
        }
        return all;
    }
}
