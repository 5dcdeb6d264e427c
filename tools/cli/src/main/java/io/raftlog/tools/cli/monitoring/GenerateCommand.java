package io.raftlog.tools.cli.monitoring;

import picocli.CommandLine.Command;

@Command(
        name = "generate",
        description = "Print a dashboard and alerts for the metrics of the nodes (http.listen).",
        subcommands = {GenerateDashboard.class, GenerateAlerts.class})
public final class GenerateCommand {}
