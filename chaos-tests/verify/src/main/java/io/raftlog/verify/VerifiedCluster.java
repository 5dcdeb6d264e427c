package io.raftlog.verify;

import io.raftlog.fault.Testbed;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The cluster under test. If it runs on this machine, it can be broken, restarted and inspected; otherwise only the
 * clients' view is checked.
 *
 * <p>Immutable.
 *
 * @param patience the timeout for becoming healthy before the run
 * @param testbed empty if the cluster must not be broken
 */
record VerifiedCluster(ClientLibrary clients, Duration patience, Optional<Testbed> testbed) {
    /** The timeout for a complete recovery after a fault or a start. */
    static final Duration CONVERGENCE = Duration.ofMinutes(2);

    /** A cluster of raftlog says more of itself than other client libraries can ask. */
    ClusterHealth health(WorkloadPlan workload) {
        return testbed.map(bed -> (ClusterHealth) observer(bed, workload)).orElseGet(() -> clients.health(workload));
    }

    static Observer observer(Testbed testbed, WorkloadPlan workload) {
        return new Observer(testbed.cluster().clientConfig(), workload);
    }

    /** Heals all faults. */
    void heal() {
        testbed.ifPresent(Testbed::healAll);
    }

    void restart() {
        testbed.ifPresent(Testbed::restartAll);
    }

    /** Stops the nodes and compares their disks. */
    ReplicaComparison compareReplicas(WorkloadPlan workload) throws IOException, InterruptedException {
        if (testbed.isEmpty()) {
            return new ReplicaComparison(0, 0, List.of());
        }
        Optional<Map<String, ReplicaComparison.Cleanup>> partitions;
        try (Observer observer = observer(testbed.get(), workload)) {
            partitions = observer.partitions();
        }
        testbed.get().cluster().stop();
        if (partitions.isEmpty()) {
            return new ReplicaComparison(
                    0, 0, List.of("no replicas were compared: the cluster does not list its topics"));
        }
        Map<Integer, Path> data =
                testbed.get().cluster().nodes().stream().collect(Collectors.toMap(NodeReport::id, NodeReport::data));
        return ReplicaComparison.of(data, partitions.get());
    }

    List<NodeReport> nodes() {
        return testbed.map(bed -> bed.cluster().nodes()).orElse(List.of());
    }
}
