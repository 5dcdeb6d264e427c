package io.raftlog.tools.cli.output;

import io.raftlog.protocol.ErrorCode;
import java.util.List;

/**
 * Ends a command with an exit code and a message. The message names the value and the rule; the advice says what to do
 * next, if possible with a command.
 */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ExitCode exitCode;
    private final transient List<String> advice;
    private final String label;

    private CommandFailure(ExitCode exitCode, String label, String message, List<String> advice) {
        super(message);
        this.exitCode = exitCode;
        this.label = label;
        this.advice = List.copyOf(advice);
    }

    /** A failure with a code that {@code raftlog explain} knows. */
    public static CommandFailure of(ErrorCode code, String message, String... advice) {
        return new CommandFailure(ExitCode.of(code), code.label(), message, List.of(advice));
    }

    /** The command line is invalid. */
    public static CommandFailure usage(String message, String... advice) {
        return new CommandFailure(ExitCode.USAGE, "", message, List.of(advice));
    }

    /** Something other than raftlog failed: a file, a disk, a stream. The message must be complete. */
    public static CommandFailure failed(String message, String... advice) {
        return new CommandFailure(ExitCode.FAILED, "", message, List.of(advice));
    }

    public ExitCode exitCode() {
        return exitCode;
    }

    /** The error code, such as {@code RL-1004}; empty if there is none. */
    public String label() {
        return label;
    }

    public List<String> advice() {
        return advice;
    }
}
