package io.raftlog.verify;

import io.raftlog.tools.Version;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.admin.report.ReportFolder;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.admin.report.VerifyResult.FaultResult;
import io.raftlog.tools.admin.report.VerifyResult.Replicas;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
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
 * @param finalReadCounts the number of records in the final read of each topic
 * @param problems the problems that were found outside of the history, such as replicas that differ
 */
record RunSummary(
        VerifyPlan plan,
        long beganNanos,
        WorkloadCounters counters,
        List<InjectedFault> faults,
        Map<String, Long> finalReadCounts,
        ReplicaComparison replicas,
        List<String> problems) {
    /** Runs the checker and writes the report. */
    VerifyResult write(ReportFolder report, List<NodeReport> nodes) throws IOException {
        String config = CheckerResult.config(plan.workload().group());
        report.write("config.json", config + "\n");
        VerifyResult result = result(report, CheckerResult.of(report.history(), config));
        report.write(ReportFolder.VERDICT, Json.indented(result) + "\n");
        report.write(
                ReportFolder.TIMELINE,
                new Timeline(beganNanos, faults, counters.ackRate().seconds()).svg());
        report.write(ReportFolder.REPRO, reproduction());
        report.copyLogs(nodes);
        return result;
    }

    private VerifyResult result(ReportFolder report, CheckerResult checked) {
        // Skipped faults count as requested, so that a run that skipped all its faults is reported as vacuous (too
        // little was tested).
        boolean faultsWanted = plan.faults().isPresent() || !plan.skipped().isEmpty();
        List<String> vacuous = new ArrayList<>(InsufficientCoverage.reasons(
                counters.acknowledgedAfterRampUp(), faultsWanted, faults, finalReadCounts));
        Map<String, Map<String, Long>> workloads = new LinkedHashMap<>();
        counters.activities().forEach((name, activity) -> {
            workloads.put(name, activity.counts());
            activity.shortfalls(plan.duration()).forEach(shortfall -> vacuous.add(name + ": " + shortfall));
        });
        Map<String, Long> byKind = faults.stream()
                .collect(Collectors.groupingBy(InjectedFault::kind, TreeMap::new, Collectors.counting()));
        return new VerifyResult(
                verdict(checked, vacuous),
                plan.workload().seed(),
                seconds(System.nanoTime()),
                counters.counts(finalReadCounts.values().stream()
                        .mapToLong(Long::longValue)
                        .sum()),
                workloads,
                counters.ackRate().longestGap().toNanos() / 1e6,
                byKind,
                faults.stream().map(this::faultResult).toList(),
                plan.skipped(),
                new Replicas(
                        replicas.partitions(),
                        replicas.bytes(),
                        replicas.differences().size()),
                checked.anomalies(),
                checked.examples(),
                problems,
                vacuous,
                report.root().toString());
    }

    /** Combines the verdicts. A run with anomalies or problems is invalid, even if its coverage is too low. */
    private String verdict(CheckerResult checked, List<String> vacuous) {
        if (checked.verdict().equals("invalid") || !problems.isEmpty()) {
            return "invalid";
        }
        return vacuous.isEmpty() ? checked.verdict() : "vacuous";
    }

    /** The instructions to repeat the run, and the environment in which it ran. */
    private String reproduction() {
        var text = new StringBuilder("""
                %s

                The seed determines the records, the faults, their targets and their durations, relative
                to the state of the cluster. It does not determine thread timing, so try a few times.

                To check the recorded history again:

                raftlog verify history history.jsonl --config config.json

                version  %s
                java     %s %s
                system   %s %s, %s processors
                """.formatted(
                        plan.command(),
                        Version.current(),
                        System.getProperty("java.vm.name"),
                        System.getProperty("java.vm.version"),
                        System.getProperty("os.name"),
                        System.getProperty("os.version"),
                        Runtime.getRuntime().availableProcessors()));
        plan.skipped().forEach((kind, reason) -> text.append("skipped  " + kind + ": " + reason + "\n"));
        return text.toString();
    }

    private FaultResult faultResult(InjectedFault fault) {
        return new FaultResult(
                fault.kind(),
                fault.fault(),
                fault.effective(),
                seconds(fault.beganNanos()),
                seconds(fault.healedNanos()) - seconds(fault.beganNanos()),
                seconds(fault.recoveredNanos()) - seconds(fault.healedNanos()),
                fault.problem());
    }

    private double seconds(long nanos) {
        return (nanos - beganNanos) / 1e9;
    }
}
