package io.raftlog.verify;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.fault.Testbed;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.HistoryRecorder;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Read;
import io.raftlog.tools.admin.report.ReportFolder;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalClusterException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One run of {@code raftlog verify}. Clients write and read while faults are injected. Then the faults are healed, the
 * nodes are restarted, the topics are read, the replicas are compared, and the history is checked.
 *
 * <p>Confined to one thread. Each client runs on its own thread.
 */
public final class Verification {
    /** The timeout for a complete recovery after a fault or a start. */
    static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);

    private final ClientLibrary clients;
    private final WorkloadClient.Factory extra;

    /**
     * The testbed, or empty for an external cluster. Without a testbed, no faults are injected and only the history is
     * checked.
     */
    private final Optional<Testbed> testbed;

    /** The move with which the history begins, if the cluster is the target of a mirror. */
    private final Optional<Migration> migration;

    private final VerifyPlan plan;
    private final Consumer<String> progress;
    private final long began = System.nanoTime();
    private final WorkloadCounters counters;
    private final List<String> problems = new ArrayList<>();

    private Verification(
            ClientLibrary clients,
            WorkloadClient.Factory extra,
            Optional<Testbed> testbed,
            Optional<Migration> migration,
            VerifyPlan plan,
            Consumer<String> progress) {
        this.clients = clients;
        this.extra = extra;
        this.migration = migration;
        this.testbed = testbed;
        this.plan = plan;
        this.progress = progress;
        this.counters = new WorkloadCounters(plan.workload().partitions(), began);
    }

    /**
     * Verifies a cluster on this machine; its nodes are stopped afterwards.
     *
     * @param clients the client library, configured for this cluster
     * @param progress called for each step
     */
    public static VerifyResult run(Testbed testbed, ClientLibrary clients, VerifyPlan plan, Consumer<String> progress)
            throws IOException, InterruptedException {
        return run(testbed, clients, WorkloadClient.Factory.NONE, plan, progress);
    }

    /** Verifies a cluster on this machine with additional clients. */
    public static VerifyResult run(
            Testbed testbed,
            ClientLibrary clients,
            WorkloadClient.Factory extra,
            VerifyPlan plan,
            Consumer<String> progress)
            throws IOException, InterruptedException {
        return run(clients, extra, Optional.of(testbed), RECOVERY_TIMEOUT, plan, progress);
    }

    /**
     * Verifies a move to a cluster on this machine. The history begins on the migration's source.
     *
     * @param clients the client library, configured for the target
     */
    public static VerifyResult run(
            Migration migration, Testbed target, ClientLibrary clients, VerifyPlan plan, Consumer<String> progress)
            throws IOException, InterruptedException {
        ReportFolder report = ReportFolder.create(plan.report());
        migration.prepare();
        return new Verification(
                        clients,
                        WorkloadClient.Factory.NONE,
                        Optional.of(target),
                        Optional.of(migration),
                        plan,
                        progress)
                .run(report);
    }

    /**
     * Verifies any cluster with the workload only; no faults are injected.
     *
     * @throws UnhealthyClusterException if the cluster does not become healthy within {@code timeout}
     */
    public static VerifyResult run(ClientLibrary clients, Duration timeout, VerifyPlan plan, Consumer<String> progress)
            throws IOException, InterruptedException {
        return run(clients, WorkloadClient.Factory.NONE, Optional.empty(), timeout, plan, progress);
    }

    private static VerifyResult run(
            ClientLibrary clients,
            WorkloadClient.Factory extra,
            Optional<Testbed> testbed,
            Duration timeout,
            VerifyPlan plan,
            Consumer<String> progress)
            throws IOException, InterruptedException {
        ReportFolder report = ReportFolder.create(plan.report());
        createTopics(clients, testbed, plan.workload(), timeout);
        // The run's clock starts here: all reported times are relative to this moment.
        return new Verification(clients, extra, testbed, Optional.empty(), plan, progress).run(report);
    }

    /** Creates the workload's topics, and waits until they are healthy. */
    static void createTopics(ClientLibrary clients, Optional<Testbed> testbed, WorkloadPlan workload, Duration timeout)
            throws IOException, InterruptedException {
        for (WorkloadPlan topic : workload.topics()) {
            clients.createTopic(topic);
        }
        List<String> unhealthy = awaitHealthy(clients, testbed, workload, timeout);
        if (!unhealthy.isEmpty()) {
            throw new UnhealthyClusterException(unhealthy);
        }
    }

    private VerifyResult run(ReportFolder report) throws IOException, InterruptedException {
        List<InjectedFault> faults = new ArrayList<>();
        Map<String, Long> finalReadCounts;
        ReplicaComparison replicas;
        try (HistoryRecorder recorder = HistoryRecorder.create(report.history())) {
            WorkloadJournal journal = new WorkloadJournal(recorder, counters);
            try (Workload workload = migration.isPresent()
                    ? Workload.portable(clients, plan.workload(), journal, 0)
                    : Workload.complete(clients, testbed.map(Testbed::cluster), extra, plan.workload(), journal)) {
                faults.addAll(
                        migration.isPresent()
                                ? moveAndRunWorkload(migration.get(), workload, journal)
                                : runWorkload(workload, journal));
                finalReadCounts = restartAndRead(workload, journal);
            }
            replicas = testbed.isPresent()
                    ? compareReplicas(testbed.get().cluster())
                    : new ReplicaComparison(0, 0, List.of());
            problems.addAll(replicas.differences());
            testbedStep(
                    "reading the nodes' logs", own -> problems.addAll(new NodeLogs(faults, recorder).record(nodes())));
        }
        progress.accept("checking the history");
        return new RunSummary(plan, began, counters, faults, finalReadCounts, replicas, problems)
                .write(report, nodes());
    }

    /** Runs the migration, and then the workload on its target. Returns the faults of both. */
    private List<InjectedFault> moveAndRunWorkload(Migration move, Workload workload, WorkloadJournal journal)
            throws InterruptedException {
        if (!step("running the clients on the source", () -> move.useSource(journal, problems))) {
            return move.faults();
        }
        // The run continues after a difference, so that the checker shows what it means for the clients.
        step("comparing the copy with the source", move::compare);
        if (!step("promoting the copy", () -> move.promote(journal))) {
            return move.faults();
        }
        progress.accept("running the clients on the target");
        List<InjectedFault> later = runWorkload(workload, journal);
        Migration.require(journal, "sends after the move", counters.acknowledgedAfterRampUp());
        Migration.require(journal, "kills after the move", later.size());
        step("stopping the mirrors", move::stopMirrors);
        return Stream.concat(move.faults().stream(), later.stream()).toList();
    }

    /** Runs the workload while injecting the planned faults, and returns the faults that were injected. */
    private List<InjectedFault> runWorkload(Workload workload, WorkloadJournal journal) throws InterruptedException {
        workload.start();
        long now = System.nanoTime();
        long until = now + plan.duration().toNanos();
        List<InjectedFault> faults = List.of();
        if (testbed.isPresent() && plan.faults().isPresent()) {
            faults = injectFaults(
                    testbed.get(),
                    plan.faults().get(),
                    journal,
                    now + plan.faultsWithin().toNanos());
        }
        if (problems.isEmpty()) {
            Thread.sleep(Math.max(0, Duration.ofNanos(until - System.nanoTime()).toMillis()));
        } else {
            progress.accept("ending early: " + String.join("; ", problems));
        }
        testbedStep("healing all faults", Testbed::healAll);
        problems.addAll(workload.finish());
        return faults;
    }

    private List<InjectedFault> injectFaults(
            Testbed testbed, Iterator<PlannedFault> planned, WorkloadJournal journal, long until)
            throws InterruptedException {
        try (ClusterObserver observer = new ClusterObserver(testbed.cluster().clientConfig(), plan.workload())) {
            Nemesis nemesis = new Nemesis(testbed, observer, plan.workload(), counters, journal.recorder(), progress);
            nemesis.run(planned, until);
            for (InjectedFault fault : nemesis.injected()) {
                if (!fault.problem().isEmpty()) {
                    problems.add(fault.fault() + ": " + fault.problem());
                }
            }
            return nemesis.injected();
        }
    }

    /** Restarts the nodes and reads all topics; returns the number of records in each. */
    private Map<String, Long> restartAndRead(Workload workload, WorkloadJournal journal) throws InterruptedException {
        if (testbed.isPresent()) {
            // A restart would hide a stuck replica, so all replicas must catch up first.
            awaitConvergence("before the restart");
        }
        testbedStep("restarting all nodes", Testbed::restartAll);
        awaitConvergence("after the restart");
        Map<String, Long> read = new LinkedHashMap<>();
        if (testbed.isPresent()) {
            problems.addAll(untieredTopics(testbed.get().cluster()));
        }
        step("reading all topics", () -> {
            for (WorkloadPlan topic : plan.workload().topics()) {
                read.put(topic.topic(), finalRead(topic, journal));
            }
        });
        problems.addAll(workload.lastOperations());
        if (testbed.isPresent()) {
            awaitConvergence("after the last operations");
        }
        return read;
    }

    /** A run with tiering shows nothing about it unless the final read has to download records. */
    private List<String> untieredTopics(LocalCluster cluster) throws InterruptedException {
        try (ClusterObserver observer = new ClusterObserver(cluster.clientConfig(), plan.workload())) {
            return observer.tieredTopicsOnDisk();
        }
    }

    private void awaitConvergence(String when) throws InterruptedException {
        awaitHealthy(clients, testbed, plan.workload(), RECOVERY_TIMEOUT)
                .forEach(problem -> problems.add(
                        when + ", after " + RECOVERY_TIMEOUT.toSeconds() + " s without writes: " + problem));
    }

    /** Runs a step that needs the testbed. Does nothing for an external cluster. */
    private void testbedStep(String what, TestbedStep step) throws InterruptedException {
        if (testbed.isPresent()) {
            step(what, () -> step.run(testbed.get()));
        }
    }

    private interface TestbedStep {
        void run(Testbed testbed) throws IOException;
    }

    /**
     * Runs a step, and returns whether it has succeeded. A failure is recorded as a problem instead of being thrown, so
     * that the report is still written.
     */
    private boolean step(String what, Step step) throws InterruptedException {
        progress.accept(what);
        try {
            step.run();
            return true;
        } catch (LocalClusterException e) {
            problems.add(what + ": " + e.getMessage() + " " + String.join("\n", e.advice()));
        } catch (IOException | RaftlogException e) {
            problems.add(what + ": " + e.getMessage());
        }
        return false;
    }

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    /** Waits until the cluster is healthy; returns the problems that remain after the timeout. */
    private static List<String> awaitHealthy(
            ClientLibrary clients, Optional<Testbed> testbed, WorkloadPlan workload, Duration timeout)
            throws InterruptedException {
        // For a local cluster, always use raftlog's admin API, because it reports more detail than Kafka's admin API.
        try (ClusterHealth health = testbed.isPresent()
                ? new ClusterObserver(testbed.get().cluster().clientConfig(), workload)
                : clients.health(workload)) {
            return health.awaitRecovery(true, timeout);
        }
    }

    /** Reads a topic from its beginning, and the committed offsets of its group. Returns the number of records. */
    private long finalRead(WorkloadPlan topic, WorkloadJournal journal) throws IOException {
        HistoryRecorder recorder = journal.recorder();
        long scan = journal.newProcess();
        recorder.invoke(scan, "final", WorkloadJournal.polling(), Details.NONE);
        Map<String, List<Read>> records =
                TopicScan.read(clients, topic.topic(), topic.partitions(), WorkloadJournal::value);
        recorder.ok(scan, "final", EventPayload.of(new MicroOp.Polled(records)), Details.NONE);
        if (topic.members() > 0) {
            Details group = Details.of("g", topic.group());
            long fetch = journal.newProcess();
            recorder.invoke(fetch, "committed", new EventPayload.Offsets(Map.of()), group);
            recorder.ok(fetch, "committed", WorkloadJournal.offsets(clients.committed(topic)), group);
        }
        return records.values().stream().mapToLong(List::size).sum();
    }

    /** Stops the nodes and compares their files. */
    private ReplicaComparison compareReplicas(LocalCluster cluster) throws IOException, InterruptedException {
        progress.accept("comparing the replicas' files");
        Optional<Map<String, ReplicaComparison.Cleanup>> partitions;
        try (ClusterObserver observer = new ClusterObserver(cluster.clientConfig(), plan.workload())) {
            partitions = observer.partitions();
        }
        cluster.stop();
        if (partitions.isEmpty()) {
            return new ReplicaComparison(
                    0, 0, List.of("no replicas were compared: the request for the list of topics failed"));
        }
        Map<Integer, Path> data = cluster.nodes().stream().collect(Collectors.toMap(NodeReport::id, NodeReport::data));
        return ReplicaComparison.of(data, partitions.get());
    }

    private List<NodeReport> nodes() {
        return testbed.map(own -> own.cluster().nodes()).orElse(List.of());
    }
}
