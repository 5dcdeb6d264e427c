package io.raftlog.tools.cli.security;

import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.cli.command.GlobalOptions;
import io.raftlog.tools.cli.command.Passwords;
import io.raftlog.tools.cli.command.Stdio;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that give the password of the user whom a command is about, rather than of the one who runs it. */
final class PasswordSource {
    @Option(
            names = "--password-from",
            paramLabel = "FILE",
            description = "Take the user's password from the first line of this file; - is standard input.")
    @Nullable
    Path file;

    @Option(
            names = "--password-env",
            paramLabel = "VARIABLE",
            description = "Take the user's password from this environment variable.")
    @Nullable
    String variable;

    @Option(names = "--ask-password", description = "Ask for the user's password.")
    boolean ask;

    /** Returns the password, or empty if no option gives one. */
    Optional<String> read(Stdio stdio, GlobalOptions global, String user) {
        if (Stream.of(file, variable).filter(Objects::nonNull).count() + (ask ? 1 : 0) > 1) {
            throw CommandFailure.usage("give only one of --password-from, --password-env and --ask-password");
        }
        if (file != null) {
            return Optional.of(Passwords.read(stdio, file));
        }
        if (variable != null) {
            // The message does not quote the name, because it may be a password that was typed by mistake.
            return Optional.of(stdio.variable(variable)
                    .filter(password -> password.indexOf('\uFFFD') < 0)
                    .orElseThrow(() -> CommandFailure.usage(
                            "the variable that --password-env names is empty, or is invalid in this locale")));
        }
        return ask ? Optional.of(prompt(stdio, global, "password of " + user)) : Optional.empty();
    }

    /** Like {@link #read}, but asks twice, because a typing error would go unnoticed. */
    Optional<String> readNew(Stdio stdio, GlobalOptions global, String user) {
        Optional<String> password = read(stdio, global, user);
        if (ask && !password.equals(Optional.of(prompt(stdio, global, "same password again")))) {
            throw CommandFailure.usage("the passwords differ; nothing was changed");
        }
        return password;
    }

    private static String prompt(Stdio stdio, GlobalOptions global, String what) {
        return Passwords.prompt(stdio, global, what, "give it with --password-from FILE or --password-env VARIABLE");
    }
}
