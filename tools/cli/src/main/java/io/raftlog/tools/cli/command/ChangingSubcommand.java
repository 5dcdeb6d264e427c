package io.raftlog.tools.cli.command;

import io.raftlog.client.RaftlogClient;
import io.raftlog.tools.cli.output.Output;

/** A command that changes or deletes something in a cluster. Its questions and its output name the cluster. */
public abstract class ChangingSubcommand extends Subcommand {
    private String clusterId = "";

    @Override
    protected final RaftlogClient connect() {
        RaftlogClient client = super.connect();
        clusterId = client.clusterId();
        return client;
    }

    @Override
    protected final Output output() {
        return super.output().about(clusterId);
    }

    @Override
    protected final void confirm(String question, String expected) {
        super.confirm(question + " Cluster: " + clusterId + ".", expected);
    }
}
