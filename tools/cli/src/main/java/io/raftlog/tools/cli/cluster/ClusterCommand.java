package io.raftlog.tools.cli.cluster;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.Acl.Operation;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "cluster",
        description = "Show the state of the cluster, rebalance it, complete an upgrade, or recover it.",
        subcommands = {
            ClusterCommand.Info.class,
            ClusterCommand.Health.class,
            ClusterRaft.class,
            ClusterElections.class,
            ClusterCommand.Rebalance.class,
            ClusterCommand.PauseMoves.class,
            ClusterCommand.ResumeMoves.class,
            ClusterUpgrade.class,
            ClusterRecover.class
        })
public final class ClusterCommand {
    /**
     * Describes the cluster, or throws if the caller lacks the permission to see the nodes' status. The description
     * alone would show these nodes as unreachable.
     */
    static ClusterDescription describeCluster(Subcommand command) throws ExecutionException, InterruptedException {
        ClusterDescription cluster = command.await(command.admin().describeCluster());
        List<ClusterDescription.Node> nodes = cluster.nodes();
        if (!nodes.isEmpty() && nodes.stream().noneMatch(ClusterDescription.Node::reachable)) {
            try {
                command.await(command.admin().nodeStatus(nodes.get(0).nodeId()));
            } catch (ExecutionException e) {
                // The description already has the reason of any other failure.
                if (e.getCause() instanceof RaftlogException failure && failure.code() == ErrorCode.NOT_AUTHORIZED) {
                    throw e;
                }
            }
        }
        return cluster;
    }

    @Command(name = "info", description = "Show the cluster's nodes and their status.")
    static final class Info extends Subcommand {
        @Override
        protected ExitCode run() throws Exception {
            output().print(ClusterView.of(describeCluster(this)), ClusterView::lines);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "health",
            description = "Check whether every node is ready and every partition has its leader and replicas.",
            footer = {
                "",
                "Exit code 0 if healthy, 5 if not, 4 if no node responds.",
                "6 if it looks healthy, but you may not describe all topics."
            })
    static final class Health extends Subcommand {
        private static final long POLL_INTERVAL_MS = 200;

        @Option(
                names = {"-w", "--wait"},
                paramLabel = "DURATION",
                description = "Wait up to this long for the cluster to become healthy.")
        Duration waitTimeout = Duration.ZERO;

        @Override
        protected List<AccessCheck> permissions() {
            return List.of(AccessCheck.onCluster(Operation.DESCRIBE), AccessCheck.onAllTopics(Operation.DESCRIBE));
        }

        @Override
        protected ExitCode run() throws Exception {
            long deadline = System.nanoTime() + waitTimeout.toNanos();
            HealthView health = awaitHealthy(deadline);
            output().print(health, HealthView::lines);
            return health.healthy() ? ExitCode.OK : ExitCode.CHECK_FAILED;
        }

        /**
         * Polls until the cluster is healthy or the deadline has passed, and returns the last result. Throws if the
         * last attempt got no response.
         */
        private HealthView awaitHealthy(long deadline) throws Exception {
            while (true) {
                boolean last = System.nanoTime() >= deadline;
                try {
                    HealthView health = HealthView.of(describeCluster(this), await(admin().listTopics()));
                    if (health.healthy()) {
                        // A hidden topic may have no leader.
                        require(permissions());
                    }
                    if (health.healthy() || last) {
                        return health;
                    }
                } catch (RaftlogException | ExecutionException e) {
                    if (last) {
                        throw e;
                    }
                }
                Thread.sleep(POLL_INTERVAL_MS);
            }
        }
    }

    @Command(
            name = "rebalance",
            description = "Balance replicas and leaders over the nodes. Shows the moves; --apply starts them.")
    static final class Rebalance extends MovingSubcommand {
        @Option(names = "--apply", description = "Start the moves. All partitions stay available.")
        boolean apply;

        @Override
        protected ExitCode run() throws Exception {
            Placement placement = admin().placement();
            List<ReplicaMove> moves = await(placement.evenOut(mode(!apply)));
            printMoves(
                    moves,
                    "moving",
                    "nothing to move: replicas and leaders are balanced",
                    !apply,
                    "raftlog cluster rebalance --apply");
            if (apply) {
                awaitMoves(placement, "rebalancing", it -> moving(it.moves(), moves));
            }
            return ExitCode.OK;
        }
    }

    /** The output of {@code pause-moves} and {@code resume-moves} with {@code -o json}. */
    private record MovesView(boolean movesPaused) {}

    @Command(
            name = "pause-moves",
            description =
                    "Start no more copies of replicas: for repair, balance, drains or moves. Those that have begun"
                            + " complete, and damaged replicas are still rebuilt.")
    static final class PauseMoves extends ChangingSubcommand {
        @Override
        protected ExitCode run() throws Exception {
            await(admin().placement().setMovesPaused(true));
            output().print(new MovesView(true), it -> List.of(MovingSubcommand.PAUSED));
            return ExitCode.OK;
        }
    }

    @Command(name = "resume-moves", description = "Let queued moves of replicas start again.")
    static final class ResumeMoves extends ChangingSubcommand {
        @Override
        protected ExitCode run() throws Exception {
            await(admin().placement().setMovesPaused(false));
            output().print(new MovesView(false), it -> List.of("moves are resumed"));
            return ExitCode.OK;
        }
    }
}
