package io.raftlog.tools.cli.cluster;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.tools.admin.cluster.RaftGroup;
import io.raftlog.tools.admin.cluster.ReportedGroups;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "raft",
        description = "Show each Raft group with its term and the role and lag of each replica, the worst first.",
        footer = {"", "The lag is in entries of the Raft log, not in records."})
final class ClusterRaft extends Subcommand {
    /**
     * The command's output with {@code -o json}.
     *
     * @param group {@code metadata}, or a partition such as {@code orders/0}
     * @param leader the id of the leader's node; null if there is no leader
     */
    private record GroupView(
            String group, long term, @Nullable Integer leader, String state, List<ReplicaView> replicas) {
        static GroupView of(RaftGroup group) {
            return new GroupView(
                    group.name(),
                    group.term(),
                    group.leader().isPresent() ? group.leader().getAsInt() : null,
                    group.condition().label(),
                    group.replicas().entrySet().stream()
                            .map(it -> new ReplicaView(
                                    it.getKey(),
                                    RaftGroup.words(it.getValue().role()),
                                    it.getValue().entriesBehind()))
                            .toList());
        }
    }

    private record ReplicaView(int node, String role, long entriesBehind) {}

    @Parameters(paramLabel = "TOPIC", arity = "0..1", description = "Only the partitions of this topic.")
    @Nullable
    String topic;

    @Override
    protected ExitCode run() throws Exception {
        PlacementDescription placement = await(admin().placement().describe());
        List<Topic> topics = topic == null
                ? await(admin().listTopics())
                : List.of(await(admin().describeTopic(topic)).topic());
        List<ClusterDescription.Node> nodes =
                ClusterCommand.describeCluster(this).nodes();
        List<NodeStatus> statuses =
                nodes.stream().flatMap(node -> node.status().stream()).toList();
        List<RaftGroup> groups = ReportedGroups.of(nodes, statuses, topics, placement.moves()).stream()
                .filter(group -> topic == null || group.partition().isPresent())
                .toList();
        output().print(groups.stream().map(GroupView::of).toList(), views -> lines(nodes, groups));
        if (topic == null) {
            sayIfPartial(visibility(ResourceType.TOPIC));
        }
        return ExitCode.OK;
    }

    private static List<String> lines(List<ClusterDescription.Node> nodes, List<RaftGroup> groups) {
        List<String> headings = new ArrayList<>(List.of("GROUP", "TERM", "STATE"));
        nodes.forEach(node -> headings.add("NODE " + node.nodeId()));
        Table table = new Table(headings.toArray(String[]::new));
        for (RaftGroup group : groups) {
            List<Object> cells = new ArrayList<>(
                    List.of(group.name(), group.term(), group.condition().label()));
            for (ClusterDescription.Node node : nodes) {
                RaftGroup.Replica replica = group.replicas().get(node.nodeId());
                cells.add(replica == null ? "-" : replica.label());
            }
            table.row(cells.toArray());
        }
        return table.lines();
    }
}
