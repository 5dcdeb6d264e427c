package io.raftlog.tools.cli.monitoring;

import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Json;
import picocli.CommandLine.Command;

@Command(
        name = "dashboard",
        description = "Print a dashboard for Grafana.",
        footer = {"", "raftlog generate dashboard > raftlog.json     then import it: Dashboards, New, Import"})
final class GenerateDashboard extends Subcommand {
    @Override
    protected ExitCode run() {
        stdio().out().line(Json.indented(Dashboard.forGrafana()));
        return ExitCode.OK;
    }
}
