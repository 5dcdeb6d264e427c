package io.raftlog.tools.cli.monitoring;

import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import picocli.CommandLine.Command;

@Command(
        name = "alerts",
        description = "Print alerting rules for Prometheus. Each names the command that explains it.",
        footer = {
            "",
            "raftlog generate alerts > raftlog-alerts.yml     then name the file in rule_files of prometheus.yml"
        })
final class GenerateAlerts extends Subcommand {
    private static final String RULES = "raftlog-alerts.yml";

    @Override
    protected ExitCode run() throws IOException {
        try (InputStream rules = GenerateAlerts.class.getResourceAsStream(RULES)) {
            stdio().out().write(Objects.requireNonNull(rules, RULES).readAllBytes());
        }
        return ExitCode.OK;
    }
}
