package io.raftlog.tools.cli.reference;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(name = "explain", description = "Explain an error code, and whether the operation may have happened.")
public final class ExplainCommand extends Subcommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "CODE",
            description = "An error code such as RL-1004 or 1004. Default: list all codes.")
    @Nullable
    String code;

    /** The JSON representation of an error code. */
    private record CodeView(String code, String name, String meaning, boolean retriable, String outcome) {
        static CodeView of(ErrorCode code) {
            return new CodeView(
                    code.label(),
                    code.name(),
                    code.meaning(),
                    code.retriable(),
                    code.outcome().name().toLowerCase(Locale.ROOT).replace('_', ' '));
        }

        List<String> lines() {
            if (outcome.equals("no request")) {
                return List.of(
                        code + " " + name,
                        "  " + meaning,
                        "  No request fails with it. Nodes report it about themselves:  raftlog cluster health");
            }
            return List.of(
                    code + " " + name,
                    "  " + meaning,
                    outcome.equals("unknown")
                            ? "  Outcome unknown: it may have happened, or still may. Check before you repeat it; a"
                                    + " producer's own retry is safe."
                            : "  It did not happen, and never will.",
                    retriable
                            ? "  The same request may succeed later: try again."
                            : "  The same request will fail again unless something changes.");
        }
    }

    @Override
    protected ExitCode run() {
        if (code == null) {
            List<CodeView> all =
                    Arrays.stream(ErrorCode.values()).map(CodeView::of).toList();
            output().print(all, views -> {
                List<String> lines = new ArrayList<>();
                views.forEach(view -> lines.add(view.code() + "  " + view.meaning()));
                return lines;
            });
        } else {
            output().print(CodeView.of(find(code)), CodeView::lines);
        }
        return ExitCode.OK;
    }

    private static ErrorCode find(String typed) {
        String digits = typed.toUpperCase(Locale.ROOT).replace("RL-", "");
        return Arrays.stream(ErrorCode.values())
                .filter(known -> digits.equals(Integer.toString(known.id()))
                        || known.name().equals(digits))
                .findFirst()
                .orElseThrow(() -> CommandFailure.of(
                        ErrorCode.NOT_FOUND, "there is no error code " + typed, "list them:  raftlog explain"));
    }
}
