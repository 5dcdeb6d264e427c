package io.raftlog.tools.cli.local;

import picocli.CommandLine.Command;

@Command(
        name = "local",
        description = "Run a cluster on this machine, for trying things and for injecting faults.",
        subcommands = {
            LocalStart.class,
            LocalAdd.class,
            LocalStatus.class,
            LocalStop.class,
            LocalDestroy.class,
            LocalKill.class,
            LocalRestart.class,
            LocalPause.class,
            LocalResume.class,
            LocalLogs.class
        })
public final class LocalCommand {}
