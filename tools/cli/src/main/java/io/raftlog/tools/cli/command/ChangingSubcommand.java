package io.raftlog.tools.cli.command;

import io.raftlog.tools.admin.output.Output;

/** A command that modifies a cluster. Its confirmation prompts and its output include the cluster id. */
public abstract class ChangingSubcommand extends Subcommand {
    @Override
    protected final Output output() {
        return super.output().about(clusterId());
    }

    @Override
    protected final void confirm(String question, String expected) {
        super.confirm(question + " Cluster: " + clusterId() + ".", expected);
    }

    protected String clusterId() {
        return client().clusterId();
    }
}
