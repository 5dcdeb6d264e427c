package io.raftlog.tools.cli.cluster;

import picocli.CommandLine.Command;

@Command(
        name = "cluster",
        description = "Show the state of the cluster, rebalance it, and complete an upgrade.",
        subcommands = {ClusterInfo.class, ClusterHealth.class, ClusterRebalance.class, ClusterUpgrade.class})
public final class ClusterCommand {}
