package io.raftlog.tools.cli.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeChange;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.local.SetupCommand;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "node",
        description = "List, drain, add and remove nodes, or announce maintenance.",
        subcommands = {
            NodeCommand.ListNodes.class,
            NodeCommand.Drain.class,
            NodeCommand.Undrain.class,
            NodeCommand.Maintenance.class,
            NodeCommand.Add.class,
            NodeCommand.Remove.class
        })
public final class NodeCommand {

    @Command(name = "list", description = "Show the registered nodes, their replicas and their state.")
    static final class ListNodes extends Subcommand {
        /**
         * The command's output with {@code -o json}.
         *
         * @param rack left out if the node has none
         * @param state the state in the metadata: {@code active}, {@code draining}, {@code drained}, {@code leaving} or
         *     {@code down}
         * @param maintenanceUntil the end of the node's maintenance; left out if it is not in maintenance
         * @param reachable whether the node responds
         * @param version the node's version; null if the node does not respond
         * @param leads the number of partitions that the node leads
         * @param coming the number of replicas that are moving to the node
         * @param going the number of replicas that are moving off the node
         */
        private record NodeView(
                int id,
                String address,
                @JsonInclude(JsonInclude.Include.NON_EMPTY) String rack,
                String state,

                @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
                Instant maintenanceUntil,

                boolean reachable,
                @Nullable String version,
                int replicas,
                int leads,
                int coming,
                int going) {
            static NodeView of(
                    PlacementDescription.Member node,
                    PlacementDescription placement,
                    Map<Integer, String> versions,
                    String rack) {
                return new NodeView(
                        node.nodeId(),
                        node.address().toString(),
                        rack,
                        HealthView.stateOf(node),
                        node.maintenanceUntil()
                                .map(end -> end.truncatedTo(ChronoUnit.SECONDS))
                                .orElse(null),
                        versions.containsKey(node.nodeId()),
                        versions.get(node.nodeId()),
                        node.replicas(),
                        node.leads(),
                        (int) placement.moves().stream()
                                .filter(move -> move.incoming().orElse(0) == node.nodeId())
                                .count(),
                        (int) placement.moves().stream()
                                .filter(move -> move.from().contains(node.nodeId())
                                        && !move.to().contains(node.nodeId()))
                                .count());
            }
        }

        @Override
        protected ExitCode run() throws Exception {
            PlacementDescription placement = await(admin().placement().describe());
            List<ClusterDescription.Node> described =
                    ClusterCommand.describeCluster(this).nodes();
            Map<Integer, String> racks = described.stream()
                    .collect(Collectors.toMap(ClusterDescription.Node::nodeId, ClusterDescription.Node::rack));
            Map<Integer, String> versions = described.stream()
                    .flatMap(node -> node.status().stream())
                    .collect(Collectors.toMap(NodeStatus::nodeId, NodeStatus::version));
            output().print(
                            placement.nodes().stream()
                                    .map(node -> NodeView.of(
                                            node, placement, versions, racks.getOrDefault(node.nodeId(), "")))
                                    .toList(),
                            ListNodes::lines);
            return ExitCode.OK;
        }

        private static List<String> lines(List<NodeView> nodes) {
            Table table =
                    new Table("NODE", "ADDRESS", "RACK", "STATE", "REPLICAS", "LEADS", "COMING", "GOING", "VERSION");
            nodes.forEach(node -> table.row(
                    node.id(),
                    node.address(),
                    node.rack().isEmpty() ? null : node.rack(),
                    node.state()
                            + (node.maintenanceUntil() == null ? "" : ", maintenance until " + node.maintenanceUntil())
                            + (node.reachable() ? "" : ", unreachable"),
                    node.replicas(),
                    node.leads(),
                    node.coming(),
                    node.going(),
                    node.version()));
            return table.omittingIfEmpty("RACK").lines();
        }
    }

    @Command(
            name = "drain",
            description = "Move all replicas of a node to other nodes. It stays in the cluster and gets no new ones.")
    static final class Drain extends MovingSubcommand {
        @Parameters(paramLabel = "N", description = "The node id.")
        int node;

        @Option(names = "--dry-run", description = "Only show which replicas would move.")
        boolean dryRun;

        @Override
        protected ExitCode run() throws Exception {
            Placement placement = admin().placement();
            List<ReplicaMove> moves = await(placement.changeNode(node, NodeChange.DRAIN, mode(dryRun)));
            printMoves(
                    moves,
                    "draining node " + node,
                    "node " + node + " has no replicas that are not moving already",
                    dryRun,
                    "raftlog node drain " + node);
            if (!dryRun) {
                awaitMoves(placement, "draining node " + node, it -> replicas(it, node));
                if (wait) {
                    awaitVerification(placement);
                    say("node " + node + " has no replicas any more; remove it:  raftlog node remove " + node);
                }
            }
            return ExitCode.OK;
        }

        /** Waits until the node may be removed: it keeps its former replicas' files until their leaders have verified their own. */
        private void awaitVerification(Placement placement) throws Exception {
            long deadline = System.nanoTime() + waitTimeout.toNanos();
            while (true) {
                try {
                    // The client repeats this call until its request timeout.
                    await(placement.changeNode(node, NodeChange.REMOVE, ChangeMode.DRY_RUN));
                    return;
                } catch (ExecutionException e) {
                    if (!(Futures.cause(e) instanceof RaftlogException refused)
                            || refused.code() != ErrorCode.CHANGE_IN_PROGRESS
                            || System.nanoTime() - deadline > 0) {
                        throw e;
                    }
                    say(refused.reason());
                }
            }
        }

        static long replicas(PlacementDescription placement, int nodeId) {
            return placement.nodes().stream()
                    .filter(node -> node.nodeId() == nodeId)
                    .mapToLong(PlacementDescription.Member::replicas)
                    .sum();
        }
    }

    @Command(
            name = "undrain",
            description =
                    "End the draining of a node, so that it gets replicas again. The next rebalance moves some to it.")
    static final class Undrain extends ChangingSubcommand {
        /**
         * The command's output with {@code -o json}.
         *
         * @param state {@code active}, or the node's current state in a dry run
         */
        private record UndrainedNode(int node, String state) {}

        @Parameters(paramLabel = "N", description = "The node id.")
        int node;

        @Option(names = "--dry-run", description = "Only check whether it could be undrained.")
        boolean dryRun;

        @Override
        protected ExitCode run() throws Exception {
            Placement placement = admin().placement();
            await(placement.changeNode(node, NodeChange.UNDRAIN, mode(dryRun)));
            output().print(
                            new UndrainedNode(node, dryRun ? state(await(placement.describe())) : "active"),
                            it -> List.of(
                                    "node " + it.node() + (dryRun ? " would take" : " takes") + " replicas again"));
            if (!dryRun) {
                say("next:  raftlog cluster rebalance");
            }
            return ExitCode.OK;
        }

        private String state(PlacementDescription placement) {
            return placement.nodes().stream()
                    .filter(member -> member.nodeId() == node)
                    .map(member -> member.state().name().toLowerCase(Locale.ROOT))
                    .findFirst()
                    .orElse("active");
        }
    }

    @Command(
            name = "maintenance",
            description = "Announce that a node will be away. Its replicas then stay where they are, and the cluster"
                    + " does not balance itself.")
    static final class Maintenance extends ChangingSubcommand {
        /**
         * The command's output with {@code -o json}.
         *
         * @param durationMs how long the maintenance lasts from now; 0 if it has ended
         */
        private record MaintenanceView(int node, long durationMs) {}

        @Parameters(paramLabel = "N", description = "The node id.")
        int node;

        @Option(
                names = "--for",
                paramLabel = "DURATION",
                description = "How long from now, at most 30 days. It replaces an earlier announcement. Default: 2h.")
        @Nullable
        Duration duration;

        @Option(names = "--end", description = "End the maintenance now.")
        boolean end;

        @Override
        protected ExitCode run() throws Exception {
            if (end && duration != null) {
                throw CommandFailure.usage("--for cannot be combined with --end");
            }
            Duration remaining = end ? Duration.ZERO : duration == null ? Duration.ofHours(2) : duration;
            await(admin().placement().setMaintenance(node, remaining));
            String line = remaining.isZero()
                    ? "node " + node + " is not in maintenance any more"
                    : "node " + node + " is in maintenance for " + Units.duration(remaining)
                            + "; end it earlier:  raftlog node maintenance " + node + " --end";
            output().print(new MaintenanceView(node, remaining.toMillis()), it -> List.of(line));
            return ExitCode.OK;
        }
    }

    @Command(
            name = "add",
            description = "Show how to add a node to this cluster: it joins when it is started.",
            footer = {"", "On this machine:  raftlog local add", "As a service:     raftlog setup --host HOST"})
    static final class Add extends Subcommand {
        /**
         * The command's output with {@code -o json}.
         *
         * @param nodeId the reserved id; null without an address
         * @param settings the configuration of the new node, with placeholders in angle brackets
         */
        private record JoinView(@Nullable Integer nodeId, List<String> settings) {}

        @Parameters(
                arity = "0..1",
                paramLabel = "HOST[:PORT]",
                description = "The new node's address for other nodes. The cluster reserves an id for it.")
        private @Nullable String address;

        @Override
        protected ExitCode run() throws Exception {
            ClusterDescription cluster = await(admin().describeCluster());
            NodeAddress raft = address == null ? null : SetupCommand.address(address);
            Integer next = raft == null ? null : await(admin().placement().reserveNodeId(raft, 0));
            List<String> settings = new ArrayList<>(List.of(
                    "cluster.id=" + cluster.clusterId(),
                    "node.id=" + (next == null ? "<reserve one: raftlog node add HOST>" : next),
                    "data.dir=<an empty directory>",
                    "listen=<host:port for clients>",
                    "raft.listen=" + (raft == null ? "<host:port for nodes>" : raft),
                    "cluster.nodes=<as the other nodes have it>",
                    "security.file=<the file that the other nodes have; without one: security=off>"));
            if (cluster.nodes().stream().anyMatch(node -> !node.rack().isEmpty())) {
                settings.add("node.rack=<its rack>");
            }
            output().print(new JoinView(next, settings), Add::lines);
            return ExitCode.OK;
        }

        private static List<String> lines(JoinView join) {
            List<String> lines = new ArrayList<>();
            lines.add("a node joins when it is started with a file node.properties:");
            join.settings().forEach(setting -> lines.add("  " + setting));
            lines.add("start it:                 raftlog server start --config node.properties");
            lines.add("to give it replicas now:  raftlog cluster rebalance --apply");
            return lines;
        }
    }

    @Command(name = "remove", description = "Remove a node that holds no replicas, or will not come back.")
    static final class Remove extends MovingSubcommand {
        @Parameters(paramLabel = "N", description = "The node id.")
        int node;

        @Option(
                names = "--dead",
                description = "The node will not come back: rebuild its replicas on other nodes, then remove it.")
        boolean dead;

        @Option(names = "--dry-run", description = "Only show which replicas would move.")
        boolean dryRun;

        @Override
        protected ExitCode run() throws Exception {
            NodeChange change = dead ? NodeChange.REMOVE_WITH_REPLICAS : NodeChange.REMOVE;
            Placement placement = admin().placement();
            List<ReplicaMove> moves = await(placement.changeNode(node, change, ChangeMode.DRY_RUN));
            if (!dryRun) {
                confirm("This removes node " + node + " from the cluster.", String.valueOf(node));
                moves = await(placement.changeNode(node, change, ChangeMode.APPLY));
            }
            printMoves(
                    moves,
                    "node " + node + " is removed once its replicas are on other nodes",
                    (dryRun ? "would remove" : "removed") + " node " + node,
                    dryRun,
                    "raftlog node remove " + node + (dead ? " --dead" : ""));
            if (!dryRun) {
                awaitMoves(
                        placement,
                        "removing node " + node,
                        it -> it.nodes().stream()
                                .filter(member -> member.nodeId() == node)
                                .mapToLong(member -> Math.max(1, member.replicas()))
                                .sum());
            }
            return ExitCode.OK;
        }
    }
}
