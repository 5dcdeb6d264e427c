package io.raftlog.tools.cli.command;

import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.OutputFormat;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options that all commands accept, before or after the command name. */
public final class GlobalOptions extends LoginOptions {
    @Option(
            names = {"-b", "--bootstrap-server"},
            paramLabel = "HOST:PORT,..",
            scope = ScopeType.INHERIT,
            order = 900,
            description = "Nodes of the cluster. Default: $RAFTLOG_BOOTSTRAP, else the local cluster in this directory,"
                    + " else the profile in use, else the cluster of this machine's node.")
    public @Nullable String bootstrapServers;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            scope = ScopeType.INHERIT,
            order = 901,
            description = "${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    public OutputFormat output = OutputFormat.TABLE;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            scope = ScopeType.INHERIT,
            order = 902,
            description = "How long to wait for the cluster. Default: 30s.")
    public Duration timeout = Units.parseDuration("30s");

    @Option(names = "--yes", scope = ScopeType.INHERIT, order = 903, description = "Skip confirmation prompts.")
    boolean yes;

    @Option(
            names = "--no-input",
            scope = ScopeType.INHERIT,
            order = 904,
            description = "Never prompt; fail if a confirmation is required.")
    boolean noInput;

    @Option(
            names = "--no-color",
            scope = ScopeType.INHERIT,
            order = 905,
            description = "No colour; $NO_COLOR does the same.")
    boolean noColor;

    @Option(
            names = {"-v", "--verbose"},
            scope = ScopeType.INHERIT,
            order = 906,
            description = "Log more on standard error; -vv for debug logs.")
    public boolean[] verbosity = new boolean[0];

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            order = 907,
            description = "Show this help.")
    boolean help;
}
