package io.raftlog.tools.cli.mirror;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.MirrorLag;
import io.raftlog.model.MirrorReport;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.topic.MirrorStatus;
import io.raftlog.tools.cli.command.Subcommand;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "status",
        description = "Show how far the mirrored topics are behind. It needs neither the source nor a running mirror.",
        footer = {
            "",
            "Exit code 5 if anything is no longer copied, such as a partition or the ACLs, or if no mirror has reported in the last 20 s.",
            "Otherwise 6 if you may not describe all topics."
        })
final class MirrorStatusCommand extends Subcommand {
    private static final int MAX_PROBLEMS = 20;

    @Override
    protected List<AccessCheck> permissions() {
        return List.of(
                AccessCheck.onAllTopics(Operation.DESCRIBE),
                AccessCheck.onGroup(Operation.DESCRIBE, MirrorReport.GROUP));
    }

    @Override
    protected ExitCode run() throws Exception {
        List<Topic> topics = await(admin().copies().topics()).stream()
                .filter(topic -> !MirrorStatus.isBeingRestored(topic))
                .toList();
        List<MirrorLag> lags = await(MirrorStatus.of(admin(), topics, InstantSource.system()));
        printList(
                lags,
                MirrorStatusCommand::lines,
                "no topic is mirrored; begin with:  raftlog mirror --from kafka1:9092",
                visibility(ResourceType.TOPIC));
        if (lags.stream().anyMatch(MirrorLag::fails)) {
            return ExitCode.CHECK_FAILED;
        }
        require(List.of(AccessCheck.onAllTopics(Operation.DESCRIBE)));
        return ExitCode.OK;
    }

    static List<String> lines(List<MirrorLag> lags) {
        Table table = new Table("TOPIC", "STATE", "LAG", "BEHIND", "SOURCE");
        lags.forEach(lag -> table.row(
                lag.topic(),
                lag.state(),
                Units.count(lag.records()),
                Units.duration(Duration.ofMillis(lag.lagMs())),
                lag.source()));
        List<String> lines = new ArrayList<>(table.lines());
        List<String> problems = lags.stream()
                .sorted(Comparator.comparing(lag -> lag.stopped() == 0))
                .flatMap(lag -> lag.problems().stream())
                .toList();
        lines.addAll(problems.subList(0, Math.min(problems.size(), MAX_PROBLEMS)));
        if (problems.size() > MAX_PROBLEMS) {
            lines.add("and " + (problems.size() - MAX_PROBLEMS) + " more; see all with -o json");
        }
        return lines;
    }
}
