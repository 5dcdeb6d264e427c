package io.raftlog.tools.cli;

import static io.raftlog.docs.ReferencePage.row;

import io.raftlog.docs.ReferencePage;
import io.raftlog.tools.cli.command.Stdio;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Checks that docs/reference/cli.md matches the output of {@code --help}. The test is in this package because the
 * command classes are package-private.
 */
class CliReferenceTest {
    @Test
    void everyCommandIsListedWithItsOptions() throws IOException {
        CommandSpec root = Main.commandLine(Stdio.ofProcess()).getCommandSpec();
        StringBuilder page = new StringBuilder("# Commands\n\n")
                .append("Generated from the commands; `raftlog COMMAND --help` says the same.\n\n")
                .append("## raftlog\n\n")
                .append(lines(root.usageMessage().description()))
                .append("\nEvery command takes these options, before or after its name:\n\n")
                .append(options(root, false));
        for (CommandSpec command : below(root)) {
            page.append('\n').append(section(command));
        }

        new ReferencePage("docs/reference/cli.md").mustBe(page.toString());
    }

    private static String section(CommandSpec command) {
        String parameters = command.positionalParameters().stream()
                .map(CliReferenceTest::usage)
                .collect(Collectors.joining());
        StringBuilder section = new StringBuilder("## " + command.qualifiedName() + parameters + "\n\n")
                .append(lines(command.usageMessage().description()));
        if (!command.positionalParameters().isEmpty()
                || command.options().stream().anyMatch(o -> !o.inherited())) {
            section.append('\n').append(options(command, true));
        }
        String footer = lines(command.usageMessage().footerHeading())
                + lines(command.usageMessage().footer());
        if (!footer.isBlank()) {
            section.append("\n```text\n").append(footer.strip()).append("\n```\n");
        }
        return section.toString();
    }

    private static String usage(PositionalParamSpec parameter) {
        return parameter.required() ? " " + parameter.paramLabel() : " [" + parameter.paramLabel() + "]";
    }

    /** A table of the command's options, without inherited ones. */
    private static String options(CommandSpec command, boolean withParameters) {
        StringBuilder table = new StringBuilder("| | |\n|---|---|\n");
        if (withParameters) {
            for (PositionalParamSpec parameter : command.positionalParameters()) {
                table.append(row("`" + parameter.paramLabel() + "`", meaning(parameter)));
            }
        }
        for (OptionSpec option : command.options()) {
            if (!option.inherited() && !option.hidden()) {
                String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
                table.append(row("`" + String.join(", ", option.names()) + value + "`", meaning(option)));
            }
        }
        return table.toString();
    }

    private static String meaning(ArgSpec argument) {
        return lines(argument.description()).strip().replace('\n', ' ');
    }

    /** Expands {@code %n} and {@code %%}, as picocli does. */
    private static String lines(String... templates) {
        StringBuilder text = new StringBuilder();
        for (String template : templates) {
            text.append(template.replace("%n", "\n").replace("%%", "%")).append('\n');
        }
        return text.toString();
    }

    /** All subcommands, depth first, in the order of the help. */
    private static List<CommandSpec> below(CommandSpec command) {
        List<CommandSpec> found = new ArrayList<>();
        for (CommandLine child : command.subcommands().values()) {
            if (!found.contains(child.getCommandSpec())) {
                found.add(child.getCommandSpec());
                found.addAll(below(child.getCommandSpec()));
            }
        }
        return found;
    }
}
