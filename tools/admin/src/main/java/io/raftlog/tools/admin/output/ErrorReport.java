package io.raftlog.tools.admin.output;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cluster.LocalClusterException;
import java.util.ArrayList;
import java.util.List;

/**
 * A printable error report. The first line has the error code and the message, and the advice follows on indented
 * lines. Control characters are escaped, so a quoted name cannot add advice of its own.
 *
 * <p>Immutable.
 *
 * @param code the error code, such as {@code RL-1004}; empty if there is none
 * @param advice what the user can do next, one line per element
 */
public record ErrorReport(ExitCode exitCode, String code, String message, List<String> advice) {
    public ErrorReport {
        message = Names.escaped(message);
        advice = advice.stream().map(Names::escaped).toList();
    }

    /** The report for an exception that ended a command. */
    public static ErrorReport of(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        if (failure instanceof CommandFailure known) {
            return new ErrorReport(known.exitCode(), known.label(), String.valueOf(known.getMessage()), known.advice());
        }
        if (failure instanceof RaftlogException refused) {
            return of(refused);
        }
        if (failure instanceof LocalClusterException local) {
            return new ErrorReport(
                    ExitCode.of(local.code()),
                    local.code().label(),
                    String.valueOf(local.getMessage()),
                    local.advice());
        }
        return FileFailure.report(failure).orElse(unexpected(failure));
    }

    private static ErrorReport unexpected(Throwable failure) {
        return new ErrorReport(
                ExitCode.FAILED,
                ErrorCode.INTERNAL.label(),
                "unexpected " + failure,
                List.of("-v shows where it happened; please report it"));
    }

    private static ErrorReport of(RaftlogException refused) {
        List<String> advice = new ArrayList<>(refused.hint().lines().toList());
        if (!refused.definite()) {
            advice.add("it is unknown whether it happened: check before you repeat it");
        }
        return new ErrorReport(ExitCode.of(refused.code()), refused.code().label(), refused.reason(), advice);
    }

    /** The text output. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add(code.isEmpty() ? "raftlog: " + message : code + " " + message);
        advice.forEach(line -> lines.add("  " + line));
        return lines;
    }

    /** The output of {@code -o json} on standard error. */
    public String json() {
        return Json.line(new Document(new Body(code, message, advice, exitCode.number())));
    }

    private record Document(Body error) {}

    private record Body(String code, String message, List<String> advice, int exitCode) {}
}
