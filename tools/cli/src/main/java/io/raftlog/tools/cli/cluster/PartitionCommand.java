package io.raftlog.tools.cli.cluster;

import picocli.CommandLine.Command;

@Command(
        name = "partition",
        description = "Show which nodes hold partitions, and move them.",
        subcommands = {PartitionList.class, PartitionMove.class, PartitionCancel.class})
public final class PartitionCommand {}
