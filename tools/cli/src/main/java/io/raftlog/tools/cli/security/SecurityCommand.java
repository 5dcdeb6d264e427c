package io.raftlog.tools.cli.security;

import picocli.CommandLine.Command;

@Command(
        name = "security",
        description = "Create and replace the cluster's keys, and secure a running cluster.",
        subcommands = {
            KeyCommands.Init.class,
            KeyCommands.Ca.class,
            KeyCommands.Rotate.class,
            ModeCommands.Status.class,
            ModeCommands.Observe.class,
            ModeCommands.Enforce.class
        })
public final class SecurityCommand {}
