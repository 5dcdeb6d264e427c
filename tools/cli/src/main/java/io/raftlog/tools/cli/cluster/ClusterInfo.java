package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import picocli.CommandLine.Command;

@Command(name = "info", description = "Show the cluster's nodes and their status.")
final class ClusterInfo extends Subcommand {
    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            output().print(ClusterView.of(await(client.admin().describeCluster())), ClusterView::lines);
        }
        return ExitCode.OK;
    }
}
