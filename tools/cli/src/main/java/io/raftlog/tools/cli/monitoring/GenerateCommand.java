package io.raftlog.tools.cli.monitoring;

import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.cli.command.Subcommand;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import picocli.CommandLine.Command;

@Command(
        name = "generate",
        description = "Print a dashboard and alerts for the metrics of the nodes (http.listen).",
        subcommands = {GenerateCommand.PrintDashboard.class, GenerateCommand.PrintAlerts.class})
public final class GenerateCommand {
    @Command(
            name = "dashboard",
            description = "Print a dashboard for Grafana.",
            footer = {"", "raftlog generate dashboard > raftlog.json     then import it: Dashboards, New, Import"})
    static final class PrintDashboard extends Subcommand {
        @Override
        protected ExitCode run() {
            stdio().out().line(Json.indented(Dashboard.forGrafana()));
            return ExitCode.OK;
        }
    }

    @Command(
            name = "alerts",
            description = "Print alerting rules for Prometheus. Each rule names a diagnostic command.",
            footer = {
                "",
                "raftlog generate alerts > raftlog-alerts.yml     then name the file in rule_files of prometheus.yml"
            })
    static final class PrintAlerts extends Subcommand {
        private static final String RULES = "raftlog-alerts.yml";

        @Override
        protected ExitCode run() throws IOException {
            try (InputStream rules = GenerateCommand.class.getResourceAsStream(RULES)) {
                stdio().out().write(Objects.requireNonNull(rules, RULES).readAllBytes());
            }
            return ExitCode.OK;
        }
    }
}
