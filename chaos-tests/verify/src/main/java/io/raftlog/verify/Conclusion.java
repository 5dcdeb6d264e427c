package io.raftlog.verify;

import io.raftlog.tools.cli.output.Json;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.verify.VerifyResult.Counts;
import io.raftlog.verify.VerifyResult.FaultDone;
import io.raftlog.verify.VerifyResult.Replicas;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Combines the checker's verdict on the history with the problems of the run itself.
 *
 * @param finallyRead the number of records in the final read of each topic
 * @param problems found during the run
 */
record Conclusion(
        VerifyPlan plan,
        long beganNanos,
        WorkloadCounters tally,
        List<InjectedFault> faults,
        Map<String, Long> finallyRead,
        ReplicaComparison replicas,
        List<String> problems) {
    /** Runs the checker and writes the report. */
    VerifyResult write(ReportFolder report, List<NodeReport> nodes) throws IOException {
        String config = CheckerResult.config(plan.workload().group());
        report.writeConfig(config);
        VerifyResult result = result(report, CheckerResult.of(report.history(), config));
        report.writeVerdict(Json.indented(result));
        report.writeTimeline(new Timeline(beganNanos, faults, tally.pace().seconds()).svg());
        report.writeRepro(plan.repro().lines(plan.skipped()));
        report.copyLogs(nodes);
        return result;
    }

    private VerifyResult result(ReportFolder report, CheckerResult judgement) {
        // If all requested faults were skipped, nothing was tested.
        boolean faultsWanted = plan.faults().isPresent() || !plan.skipped().isEmpty();
        List<String> vacuous = new ArrayList<>(
                InsufficientCoverage.reasons(tally.acknowledgedAfterRampUp(), faultsWanted, faults, finallyRead));
        Map<String, Map<String, Long>> workloads = new LinkedHashMap<>();
        tally.activities().forEach((name, activity) -> {
            workloads.put(name, activity.counts());
            activity.shortfalls(plan.duration()).forEach(shortfall -> vacuous.add(name + ": " + shortfall));
        });
        Map<String, Long> byKind = faults.stream()
                .collect(Collectors.groupingBy(InjectedFault::kind, TreeMap::new, Collectors.counting()));
        return new VerifyResult(
                verdict(judgement, vacuous),
                plan.workload().seed(),
                seconds(System.nanoTime()),
                new Counts(
                        tally.acknowledged(),
                        tally.retriedSends(),
                        tally.successes(),
                        tally.refusals(),
                        tally.unknowns(),
                        tally.recordsRead()
                                + finallyRead.values().stream()
                                        .mapToLong(Long::longValue)
                                        .sum()),
                workloads,
                tally.pace().longestGap().toNanos() / 1e6,
                byKind,
                faults.stream().map(this::done).toList(),
                plan.skipped(),
                new Replicas(
                        replicas.partitions(),
                        replicas.bytes(),
                        replicas.differences().size()),
                judgement.anomalies(),
                judgement.examples(),
                problems,
                vacuous,
                report.root().toString());
    }

    /** Anomalies outweigh a lack of coverage. */
    private String verdict(CheckerResult judgement, List<String> vacuous) {
        if (judgement.verdict().equals("invalid") || !problems.isEmpty()) {
            return "invalid";
        }
        return vacuous.isEmpty() ? judgement.verdict() : "vacuous";
    }

    private FaultDone done(InjectedFault fault) {
        return new FaultDone(
                fault.kind(),
                fault.fault(),
                fault.bit(),
                seconds(fault.beganNanos()),
                seconds(fault.healedNanos()) - seconds(fault.beganNanos()),
                seconds(fault.recoveredNanos()) - seconds(fault.healedNanos()),
                fault.problem());
    }

    private double seconds(long nanos) {
        return (nanos - beganNanos) / 1e9;
    }
}
