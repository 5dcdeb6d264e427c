package io.raftlog.tools.cli;

import io.raftlog.tools.cli.backup.BackupCommand;
import io.raftlog.tools.cli.backup.RestoreCommand;
import io.raftlog.tools.cli.bench.BenchCommand;
import io.raftlog.tools.cli.cluster.ClusterCommand;
import io.raftlog.tools.cli.cluster.NodeCommand;
import io.raftlog.tools.cli.cluster.PartitionCommand;
import io.raftlog.tools.cli.command.GlobalOptions;
import io.raftlog.tools.cli.command.Stdio;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.debug.DebugCommand;
import io.raftlog.tools.cli.group.GroupCommand;
import io.raftlog.tools.cli.local.ConsoleCommand;
import io.raftlog.tools.cli.local.LocalCommand;
import io.raftlog.tools.cli.local.ServerCommand;
import io.raftlog.tools.cli.local.SetupCommand;
import io.raftlog.tools.cli.mirror.MirrorCommand;
import io.raftlog.tools.cli.monitoring.GenerateCommand;
import io.raftlog.tools.cli.records.ConsumeCommand;
import io.raftlog.tools.cli.records.ProduceCommand;
import io.raftlog.tools.cli.reference.ConfigCommand;
import io.raftlog.tools.cli.reference.ExplainCommand;
import io.raftlog.tools.cli.reference.VersionCommand;
import io.raftlog.tools.cli.security.AclCommand;
import io.raftlog.tools.cli.security.ProfileCommand;
import io.raftlog.tools.cli.security.QuotaCommand;
import io.raftlog.tools.cli.security.SecurityCommand;
import io.raftlog.tools.cli.security.UserCommand;
import io.raftlog.tools.cli.security.WhoAmICommand;
import io.raftlog.tools.cli.topic.TopicCommand;
import io.raftlog.tools.cli.transaction.TransactionCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The root command. Its subcommands are nouns followed by verbs, as in {@code raftlog topic create}. */
@Command(
        name = "raftlog",
        description =
                "Event streaming on consensus: every partition is a Raft group, and acknowledged means on disk on a"
                        + " majority.",
        footerHeading = "%nTry:%n",
        footer = {
            "  raftlog demo                         three nodes, a kill -9, and a count of what was lost",
            "  raftlog verify                       a minute of faults, and a verdict on what clients saw of them",
            "  raftlog local start                  a cluster of your own, on this machine",
            "  raftlog topic create orders          then: raftlog produce orders, raftlog consume orders",
            "",
            "Exit codes: 0 ok, 1 failed, 2 usage, 3 not found, 4 unavailable or timed out, 5 check failed, 6 denied,",
            "130 interrupted."
        })
final class RaftlogCommand implements Subcommand.Root {
    private final Stdio stdio;

    @Mixin
    private final GlobalOptions global = new GlobalOptions();

    RaftlogCommand(Stdio stdio) {
        this.stdio = stdio;
    }

    /** The top-level commands, in the order of the help. */
    static List<Class<?>> subcommands() {
        List<Class<?>> commands = new ArrayList<>(provided("demo"));
        commands.addAll(List.of(
                LocalCommand.class,
                ConsoleCommand.class,
                TopicCommand.class,
                ProduceCommand.class,
                ConsumeCommand.class,
                GroupCommand.class,
                TransactionCommand.class,
                ClusterCommand.class,
                NodeCommand.class,
                PartitionCommand.class,
                SecurityCommand.class,
                UserCommand.class,
                AclCommand.class,
                QuotaCommand.class,
                ProfileCommand.class,
                WhoAmICommand.class,
                MirrorCommand.class,
                BackupCommand.class,
                RestoreCommand.class,
                BenchCommand.class));
        commands.addAll(provided("verify"));
        commands.addAll(List.of(
                SetupCommand.class,
                ServerCommand.class,
                GenerateCommand.class,
                DebugCommand.class,
                ConfigCommand.class,
                ExplainCommand.class,
                CompletionCommand.class,
                VersionCommand.class));
        return commands;
    }

    /**
     * Loads the named command from the jars in {@code lib/verify}. The result is empty in a node process, which does
     * not have those jars on its class path.
     */
    private static List<Class<?>> provided(String name) {
        return ServiceLoader.load(Subcommand.class).stream()
                .<Class<?>>map(ServiceLoader.Provider::type)
                .filter(type -> type.getAnnotation(Command.class).name().equals(name))
                .toList();
    }

    @Override
    public Stdio stdio() {
        return stdio;
    }

    @Override
    public GlobalOptions global() {
        return global;
    }
}
