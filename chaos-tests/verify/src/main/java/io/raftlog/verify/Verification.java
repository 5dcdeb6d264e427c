package io.raftlog.verify;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.fault.Testbed;
import io.raftlog.history.HistoryRecorder;
import io.raftlog.tools.cluster.LocalClusterException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One run: clients write and read while faults are injected. Then everything is healed, restarted, read and compared,
 * and the checker judges the history.
 *
 * <p>Confined to one thread; the clients have their own.
 */
public final class Verification {
    private static final Duration LOOK_AGAIN = Duration.ofMillis(200);

    private final VerifiedCluster subject;
    private final VerifyPlan plan;
    private final Consumer<String> story;
    private final long began = System.nanoTime();
    private final WorkloadCounters tally;
    private final List<String> problems = new ArrayList<>();

    private Verification(VerifiedCluster subject, VerifyPlan plan, Consumer<String> story) {
        this.subject = subject;
        this.plan = plan;
        this.story = story;
        this.tally = new WorkloadCounters(plan.workload().partitions(), began);
    }

    /**
     * Verifies a cluster on this machine; its nodes are stopped afterwards.
     *
     * @param clients for this cluster
     * @param story called for each step
     */
    public static VerifyResult run(Testbed testbed, ClientLibrary clients, VerifyPlan plan, Consumer<String> story)
            throws IOException, InterruptedException {
        return run(new VerifiedCluster(clients, VerifiedCluster.CONVERGENCE, Optional.of(testbed)), plan, story);
    }

    /** As above, with raftlog's own clients. */
    public static VerifyResult run(Testbed testbed, VerifyPlan plan, Consumer<String> story)
            throws IOException, InterruptedException {
        return run(testbed, new RaftlogLibrary(testbed.cluster().clientConfig()), plan, story);
    }

    /**
     * Verifies any cluster with the workload only; no faults are injected.
     *
     * @throws UnhealthyClusterException if it does not become healthy within {@code patience}
     */
    public static VerifyResult run(ClientLibrary clients, Duration patience, VerifyPlan plan, Consumer<String> story)
            throws IOException, InterruptedException {
        return run(new VerifiedCluster(clients, patience, Optional.empty()), plan, story);
    }

    private static VerifyResult run(VerifiedCluster subject, VerifyPlan plan, Consumer<String> story)
            throws IOException, InterruptedException {
        ReportFolder report = ReportFolder.create(plan.report());
        for (WorkloadPlan topic : plan.workload().topics()) {
            subject.clients().createTopic(topic);
        }
        List<String> unwell = awaitWell(subject, plan.workload(), subject.patience());
        if (!unwell.isEmpty()) {
            throw new UnhealthyClusterException(unwell);
        }
        // All times are relative to this moment.
        return new Verification(subject, plan, story).run(report);
    }

    private VerifyResult run(ReportFolder report) throws IOException, InterruptedException {
        List<InjectedFault> faults;
        Map<String, Long> finallyRead;
        ReplicaComparison replicas;
        try (HistoryRecorder recorder = HistoryRecorder.create(report.history())) {
            Journal journal = new Journal(recorder, tally);
            try (Workload workload = new Workload(subject.clients(), plan.workload(), journal)) {
                faults = work(workload, journal);
                finallyRead = aftermath(workload, journal);
            }
            if (subject.testbed().isPresent()) {
                story.accept("comparing the replicas' files");
            }
            replicas = subject.compareReplicas(plan.workload());
            problems.addAll(replicas.differences());
            ifOurs(
                    "reading the nodes' logs",
                    () -> problems.addAll(new NodeLogs(faults, recorder).record(subject.nodes())));
        }
        story.accept("judging the history");
        return new Conclusion(plan, began, tally, faults, finallyRead, replicas, problems)
                .write(report, subject.nodes());
    }

    /** Runs the workload with the faults; returns the injected ones. */
    private List<InjectedFault> work(Workload workload, Journal journal) throws InterruptedException {
        workload.start();
        long now = System.nanoTime();
        long until = now + plan.duration().toNanos();
        List<InjectedFault> faults = List.of();
        if (subject.testbed().isPresent() && plan.faults().isPresent()) {
            faults = breakThings(
                    subject.testbed().get(),
                    plan.faults().get(),
                    journal,
                    now + plan.faultsWithin().toNanos());
        }
        if (problems.isEmpty()) {
            Thread.sleep(Math.max(0, Duration.ofNanos(until - System.nanoTime()).toMillis()));
        } else {
            story.accept("ending early: " + String.join("; ", problems));
        }
        ifOurs("healing everything", subject::heal);
        problems.addAll(workload.finish().stream()
                .map(name -> name + " hangs: what it asked for was never answered")
                .toList());
        problems.addAll(workload.surprises());
        return faults;
    }

    private List<InjectedFault> breakThings(
            Testbed testbed, Iterator<PlannedFault> planned, Journal journal, long until) throws InterruptedException {
        try (Observer observer = VerifiedCluster.observer(testbed, plan.workload())) {
            Nemesis nemesis = new Nemesis(testbed, observer, tally, journal.recorder(), story);
            nemesis.run(planned, until);
            for (InjectedFault fault : nemesis.injected()) {
                if (!fault.problem().isEmpty()) {
                    problems.add(fault.fault() + ": " + fault.problem());
                }
            }
            return nemesis.injected();
        }
    }

    /** Returns the number of records in each topic. */
    private Map<String, Long> aftermath(Workload workload, Journal journal) throws InterruptedException {
        if (subject.testbed().isPresent()) {
            // A restart would hide a replica that hangs, so all must be level before.
            awaitRest("before the restart");
        }
        ifOurs("restarting everything", subject::restart);
        awaitRest("in the end");
        Map<String, Long> read = new LinkedHashMap<>();
        step("reading everything", () -> {
            for (WorkloadPlan topic : plan.workload().topics()) {
                read.put(topic.topic(), new FinalRead(subject.clients(), topic, journal).record());
            }
        });
        problems.addAll(workload.lastOperations());
        if (subject.testbed().isPresent()) {
            awaitRest("after the last operations");
        }
        return read;
    }

    private void awaitRest(String when) throws InterruptedException {
        awaitWell(subject, plan.workload(), VerifiedCluster.CONVERGENCE)
                .forEach(problem -> problems.add(
                        when + ", after " + VerifiedCluster.CONVERGENCE.toSeconds() + " s without writes: " + problem));
    }

    /** Only if this cluster may be stopped and restarted. */
    private void ifOurs(String what, Step step) {
        if (subject.testbed().isPresent()) {
            step(what, step);
        }
    }

    /** A failure at the end is a finding; the rest of the report is still useful. */
    private void step(String what, Step step) {
        story.accept(what);
        try {
            step.take();
        } catch (LocalClusterException e) {
            problems.add(what + ": " + e.getMessage() + " " + String.join("\n", e.advice()));
        } catch (IOException | RaftlogException e) {
            problems.add(what + ": " + e.getMessage());
        }
    }

    private interface Step {
        void take() throws IOException;
    }

    /** Waits until the cluster is healthy; returns what is not after the timeout. */
    private static List<String> awaitWell(VerifiedCluster subject, WorkloadPlan workload, Duration patience)
            throws InterruptedException {
        long until = System.nanoTime() + patience.toNanos();
        try (ClusterHealth health = subject.health(workload)) {
            List<String> unwell = health.notRecovered(true);
            while (!unwell.isEmpty() && until - System.nanoTime() > 0) {
                Thread.sleep(LOOK_AGAIN.toMillis());
                unwell = health.notRecovered(true);
            }
            return unwell;
        }
    }
}
