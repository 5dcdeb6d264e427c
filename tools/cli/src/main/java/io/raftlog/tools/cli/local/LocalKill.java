package io.raftlog.tools.cli.local;

import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cluster.LocalCluster;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(name = "kill", description = "Kill a node with kill -9, without a graceful stop.")
final class LocalKill extends LocalSubcommand {
    @Parameters(paramLabel = "N", description = "Number of the node.")
    int node;

    @Override
    protected ExitCode run() {
        LocalCluster cluster = cluster();
        cluster.kill(node);
        LocalStatus.print(output(), cluster.node(node), "killed; bring it back:  raftlog local restart %d");
        return ExitCode.OK;
    }
}
