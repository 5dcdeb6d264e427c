package io.raftlog.tools.cli.local;

import picocli.CommandLine.Command;

@Command(
        name = "server",
        description = "Run a node.",
        subcommands = {ServerStart.class})
public final class ServerCommand {}
