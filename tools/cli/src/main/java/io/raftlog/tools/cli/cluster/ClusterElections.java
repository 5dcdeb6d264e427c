package io.raftlog.tools.cli.cluster;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Election;
import io.raftlog.protocol.StatusLimits;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.cluster.RaftGroup;
import io.raftlog.tools.admin.cluster.ReportedGroups;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.Subcommand;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

@Command(
        name = "elections",
        description = "Show recent leader elections and their causes, the oldest first.",
        footer = {
            "",
            "Each node reports the last " + StatusLimits.MAX_ELECTIONS + " elections that it has won since it started.",
            "",
            "failover  the former leader was suspected; SILENCE is the time since its last heartbeat",
            "transfer  the former leader handed over, to balance the leaders or before it stopped",
            "timeout   the election timer expired, or the former leader stepped down",
            "startup   the group is new, or the replica had just been opened"
        })
final class ClusterElections extends Subcommand {
    /**
     * The command's output with {@code -o json}.
     *
     * @param formerLeader null if the winner knew none
     * @param silenceMs the time from the former leader's last heartbeat to the election; null unless it is a failover
     */
    private record ElectionView(
            Instant time,
            String group,
            long term,
            int leader,
            @Nullable Integer formerLeader,
            String cause,
            @Nullable Long silenceMs) {
        static ElectionView of(Election election) {
            return new ElectionView(
                    election.time(),
                    RaftGroup.nameOf(election),
                    election.term(),
                    election.leader(),
                    election.formerLeader().isPresent()
                            ? election.formerLeader().getAsInt()
                            : null,
                    RaftGroup.words(election.cause()),
                    election.silence().map(Duration::toMillis).orElse(null));
        }
    }

    @Override
    protected ExitCode run() throws Exception {
        List<ClusterDescription.Node> nodes =
                ClusterCommand.describeCluster(this).nodes();
        List<Election> elections = ReportedGroups.elections(
                nodes.stream().flatMap(node -> node.status().stream()).toList());
        output().print(elections.stream().map(ElectionView::of).toList(), ClusterElections::lines);
        nodes.stream()
                .filter(node -> !node.reachable())
                .forEach(node ->
                        say("node " + node.nodeId() + " does not respond, so the elections that it won are missing"));
        return ExitCode.OK;
    }

    private static List<String> lines(List<ElectionView> elections) {
        Table table = new Table("TIME", "GROUP", "TERM", "LEADER", "FORMER", "CAUSE", "SILENCE");
        elections.forEach(it -> table.row(
                it.time(),
                it.group(),
                it.term(),
                it.leader(),
                it.formerLeader(),
                it.cause(),
                it.silenceMs() == null ? null : Units.duration(Duration.ofMillis(it.silenceMs()))));
        return table.lines();
    }
}
