package io.raftlog.tools.cli.cluster;

import picocli.CommandLine.Command;

@Command(
        name = "node",
        description = "List, drain, add and remove nodes.",
        subcommands = {NodeList.class, NodeDrain.class, NodeUndrain.class, NodeAdd.class, NodeRemove.class})
public final class NodeCommand {}
