package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.client.admin.RecoveryReport;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "recover",
        description = {
            "Continue after a majority is lost for good. Shows what may be lost; --apply does it.",
            "",
            "The metadata and each partition that has lost its majority continue with their most up-to-date replica."
                    + " Acknowledged records that only the lost nodes had are lost, and these nodes can never return"
                    + " with their data. Start all nodes that still have their data first."
        })
final class ClusterRecover extends ChangingSubcommand {

    private static final long POLL_INTERVAL_MS = 200;

    @Option(
            names = "--plan",
            paramLabel = "ID",
            description =
                    "The id of the plan that was shown. --apply needs it, and is refused if the plan has changed.")
    String planId = "";

    @Option(names = "--apply", description = "Recover now. This cannot be undone.")
    boolean apply;

    @Option(
            names = "--wait-for",
            paramLabel = "DURATION",
            description = "How long to wait for the recovery; it continues after that. Default: 10m.")
    Duration waitTimeout = Duration.ofMinutes(10);

    private String clusterId = "";

    @Override
    protected String clusterId() {
        return clusterId;
    }

    @Override
    protected ExitCode run() throws Exception {
        if (apply && planId.isEmpty()) {
            throw CommandFailure.usage(
                    "--apply needs the id of a plan",
                    "see the plan, which ends with the command:  raftlog cluster recover");
        }
        RecoveryReport plan = RaftlogClient.recover(clientConfig(), planId, ChangeMode.DRY_RUN);
        clusterId = plan.clusterId();
        if (!apply) {
            String next = "apply:  "
                    + ShellCommand.of("cluster recover")
                            .with("--plan", plan.planId())
                            .with("--apply");
            output().print(plan, it -> lines("plan (nothing changed yet)", it, next));
            return ExitCode.OK;
        }
        confirm(
                Units.plural(plan.partitions().size(), "partition")
                        + (plan.metadataNode().isPresent() ? " and the metadata" : "")
                        + " may lose acknowledged writes. Nodes lost for good: " + lostNodes(plan) + ".",
                clusterId);
        RecoveryReport applied =
                RaftlogClient.recover(clientConfig().withClusterId(clusterId), planId, ChangeMode.APPLY);
        // Print the report before waiting, because the wait may fail and the report cannot be computed again.
        output().print(
                        applied,
                        it -> lines(
                                "recovering",
                                it,
                                "partitions get their replicas back as soon as there are enough nodes"));
        long deadline = System.nanoTime() + waitTimeout.toNanos();
        until(deadline, () -> isDone(applied));
        until(deadline, () -> rewindGroups(applied));
        until(deadline, () -> reportTransactions(applied));
        say("recovered: all partitions have a leader. Next:  raftlog cluster health");
        return ExitCode.OK;
    }

    private static String lostNodes(RecoveryReport plan) {
        return plan.lostNodes().isEmpty() ? "none" : MovingSubcommand.nodes(plan.lostNodes());
    }

    private static List<String> lines(String heading, RecoveryReport plan, String next) {
        List<String> lines = new ArrayList<>();
        lines.add(heading + "   nodes left: " + MovingSubcommand.nodes(plan.survivors()) + "   nodes lost: "
                + lostNodes(plan));
        if (plan.metadataNode().isPresent()) {
            lines.add("metadata: kept as node " + plan.metadataNode().getAsInt()
                    + " has it; later changes of topics and committed offsets may be lost");
            lines.add("transactions: all open ones are aborted, and all transactional producers are fenced");
        } else {
            lines.add("metadata: has its majority, nothing is lost");
            lines.add("transactions: open ones that include these partitions are aborted");
        }
        Table table = new Table("PARTITION", "ON NODE", "END OFFSET", "MAY BE LOST");
        for (RecoveryReport.Partition partition : plan.partitions()) {
            String loss = partition.empty()
                    ? "ALL records: no intact replica is left"
                    : "records from offset " + partition.highWatermark() + " on";
            table.row(partition.partition(), partition.nodeId(), partition.endOffset(), loss);
        }
        if (!plan.partitions().isEmpty()) {
            lines.addAll(table.lines());
        }
        if (plan.partitions().stream().anyMatch(partition -> partition.highWatermark() < partition.endOffset())) {
            lines.add("records below the end offset are kept, but the last ones are not known to be committed:"
                    + " others may have been acknowledged at their offsets");
        }
        lines.add("partitions that have their majority and lose nothing: "
                + (plan.partitionCount() - plan.partitions().size()));
        for (RecoveryReport.AbandonedReplica replica : plan.abandoned()) {
            String what = replica.partition().isEmpty()
                    ? "a partition whose creation is lost"
                    : "a replica of " + replica.partition();
            lines.add("not used: " + what + "; node " + replica.nodeId() + " keeps its files in data.dir/"
                    + replica.directory());
        }
        lines.add(next);
        return lines;
    }

    /** Polls until {@code done} returns true. Failures are retried, because nodes restart during a recovery. */
    private void until(long deadlineNanos, Callable<Boolean> done) throws Exception {
        String failure = "";
        while (System.nanoTime() - deadlineNanos < 0) {
            try {
                if (done.call()) {
                    return;
                }
            } catch (RaftlogException | ExecutionException e) {
                failure = "; the last failure was: " + e.getMessage();
            }
            Thread.sleep(POLL_INTERVAL_MS);
        }
        throw CommandFailure.of(
                ErrorCode.TIMED_OUT,
                "the recovery has begun, but is not complete after " + waitTimeout.toSeconds() + " s" + failure,
                "see its progress:  raftlog cluster health",
                "then compare committed offsets with the end offsets above:  raftlog group lag");
    }

    private boolean isDone(RecoveryReport plan) throws Exception {
        if (await(admin().placement().describe()).moves().stream()
                .anyMatch(move -> move.phase() == ReplicaMove.Phase.RECOVERING)) {
            return false;
        }
        // The check above can pass too early, because a node that has not restarted yet reports the placement from
        // before the recovery. So also require that the survivors are ready and that every group has a leader.
        var cluster = await(admin().describeCluster());
        return cluster.metadataLeader().isPresent()
                && HealthView.ready(cluster).containsAll(plan.survivors())
                && HealthView.of(cluster, await(admin().listTopics()))
                        .leaderless()
                        .isEmpty();
    }

    /**
     * Prints the transactions that were aborted because their outcome was lost, as reported by the partition leaders.
     */
    private boolean reportTransactions(RecoveryReport plan) throws Exception {
        var cluster = await(admin().describeCluster());
        if (!HealthView.ready(cluster).containsAll(plan.survivors())) {
            return false;
        }
        cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .flatMap(status -> status.notices().stream())
                .filter(notice -> notice.code() == ErrorCode.TRANSACTION_OUTCOME_LOST)
                .forEach(notice -> say(notice.message()));
        return true;
    }

    /**
     * Rewinds each committed offset that is beyond the end offset of its recovered partition. Otherwise a group would
     * skip the new records that get these offsets.
     */
    private boolean rewindGroups(RecoveryReport plan) throws Exception {
        Map<TopicPartition, Long> ends = plan.partitions().stream()
                .collect(Collectors.toMap(RecoveryReport.Partition::partition, RecoveryReport.Partition::endOffset));
        for (GroupListing group : await(admin().listGroups())) {
            for (GroupLag.Partition lag :
                    await(admin().groupLag(group.groupId())).partitions()) {
                long end = ends.getOrDefault(lag.partition(), Long.MAX_VALUE);
                if (lag.committed().orElse(0) > end) {
                    long committed = lag.committed().getAsLong();
                    Optional<ReplicaStatus> leader = await(
                                    admin().describeTopic(lag.partition().topic()))
                            .partitions()
                            .get(lag.partition().partition())
                            .leaderStatus();
                    if (leader.isEmpty()) {
                        return false;
                    }
                    // The committed offset is certainly obsolete only if it is above the high watermark. Otherwise the
                    // group may have committed it after the recovery.
                    rewind(
                            group,
                            lag.partition(),
                            committed,
                            end,
                            committed > leader.get().highWatermark());
                }
            }
        }
        return true;
    }

    /** @param obsolete whether the offset was certainly committed before the recovery, and so refers to lost records */
    private void rewind(GroupListing group, TopicPartition partition, long committed, long end, boolean obsolete)
            throws Exception {
        String what = "group " + group.groupId() + " had committed offset " + committed + " of " + partition;
        if (group.members() > 0 || !obsolete) {
            say(what + ". If it did so before the recovery, it skips new records; stop its members, then:" + "  "
                    + ShellCommand.of("group reset-offsets", group.groupId())
                            .with("--topic", partition.topic() + ":" + partition.partition())
                            .with("--to", end)
                            .with("--apply"));
            return;
        }
        await(admin().resetOffsets(
                        group.groupId(),
                        new OffsetReset.Scope(Map.of(partition.topic(), Set.of(partition.partition()))),
                        new OffsetReset.Target.Offset(end),
                        ChangeMode.APPLY));
        say(what + "; it continues at " + end);
    }
}
