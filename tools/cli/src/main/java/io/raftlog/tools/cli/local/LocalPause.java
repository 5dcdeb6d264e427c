package io.raftlog.tools.cli.local;

import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cluster.LocalCluster;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "pause",
        description = "Suspend a node's process (SIGSTOP): it keeps its connections and answers nothing.")
final class LocalPause extends LocalSubcommand {
    @Parameters(paramLabel = "N", description = "Number of the node.")
    int node;

    @Override
    protected ExitCode run() {
        LocalCluster cluster = cluster();
        cluster.pause(node);
        LocalStatus.print(output(), cluster.node(node), "paused; resume it:  raftlog local resume %d");
        return ExitCode.OK;
    }
}
