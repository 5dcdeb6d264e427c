package io.raftlog.tools.cli;

import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.Subcommand;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "completion",
        description = "Print a completion script for a shell.",
        footer = {
            "",
            "bash:  source <(raftlog completion bash)",
            "zsh:   autoload -U +X bashcompinit && bashcompinit; source <(raftlog completion zsh)"
        })
final class CompletionCommand extends Subcommand {
    enum Shell {
        BASH,
        ZSH;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Parameters(paramLabel = "SHELL", description = "${COMPLETION-CANDIDATES}")
    Shell shell;

    @Override
    protected ExitCode run() {
        // The bash script also works in zsh, because the script itself loads zsh's bashcompinit.
        String script = switch (shell) {
            case BASH, ZSH -> AutoComplete.bash("raftlog", Main.commandLine(stdio()));
        };
        stdio().out().write(script.getBytes(StandardCharsets.UTF_8));
        return ExitCode.OK;
    }
}
