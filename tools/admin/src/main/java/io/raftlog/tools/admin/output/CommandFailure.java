package io.raftlog.tools.admin.output;

import io.raftlog.protocol.ErrorCode;
import java.util.List;

/**
 * Ends a command with an exit code and an error message. The message should name the offending value and the rule that
 * it violates. The advice should suggest a remedy, preferably a command.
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

    /** Creates a failure with an error code, which {@code raftlog explain} can describe. */
    public static CommandFailure of(ErrorCode code, String message, String... advice) {
        return new CommandFailure(ExitCode.of(code), code.label(), message, List.of(advice));
    }

    /** Creates a failure for an invalid command line. */
    public static CommandFailure usage(String message, String... advice) {
        return new CommandFailure(ExitCode.USAGE, "", message, List.of(advice));
    }

    /** Creates a failure without an error code, such as an I/O error. The message must be self-explanatory. */
    public static CommandFailure failed(String message, String... advice) {
        return new CommandFailure(ExitCode.FAILED, "", message, List.of(advice));
    }

    /** Returns this failure with another exit code. */
    public CommandFailure withExitCode(ExitCode other) {
        return new CommandFailure(other, label, String.valueOf(getMessage()), advice);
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
