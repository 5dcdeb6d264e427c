package io.raftlog.tools.cli.command;

import io.raftlog.tools.cli.output.Output;

/** A command that changes or deletes something in a cluster. Its questions and its output name the cluster. */
public abstract class ChangingSubcommand extends Subcommand {
    @Override
    protected final Output output() {
        return super.output().about(client().clusterId());
    }

    @Override
    protected final void confirm(String question, String expected) {
        super.confirm(question + " Cluster: " + client().clusterId() + ".", expected);
    }
}
