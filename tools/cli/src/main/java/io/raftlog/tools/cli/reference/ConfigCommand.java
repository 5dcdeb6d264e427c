package io.raftlog.tools.cli.reference;

import picocli.CommandLine.Command;

@Command(
        name = "config",
        description = "Explain the configuration keys of nodes and topics.",
        subcommands = {ConfigList.class, ConfigExplain.class})
public final class ConfigCommand {}
