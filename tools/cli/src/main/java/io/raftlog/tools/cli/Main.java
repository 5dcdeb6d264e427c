package io.raftlog.tools.cli;

import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Stdout;
import io.raftlog.tools.cli.command.Size;
import io.raftlog.tools.cli.command.Stdio;
import io.raftlog.tools.cli.command.Subcommand;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the {@code raftlog} command. */
public final class Main {
    /** An option whose value is attached, and begins with a hyphen. */
    private static final Pattern ATTACHED_HYPHEN = Pattern.compile("^--?[a-z][a-z-]*=-");

    private Main() {}

    /** Runs one command and exits with its code. */
    public static void main(String[] arguments) {
        if (List.of(arguments).contains("-v") || List.of(arguments).contains("-vv")) {
            // The log level must be set before the first logger is created.
            System.setProperty("raftlog.log.level", List.of(arguments).contains("-vv") ? "DEBUG" : "INFO");
        }
        int exitCode = run(Stdio.ofProcess(), arguments);
        // Exit explicitly, so that a library's non-daemon thread cannot keep the JVM alive.
        System.exit(exitCode);
    }

    /** Runs one command and returns its exit code. */
    public static int run(Stdio stdio, String... arguments) {
        RaftlogCommand root = new RaftlogCommand(stdio);
        try {
            requireDecodable(stdio, arguments);
            StringWriter help = new StringWriter();
            // Accept --version as an alias of the version command, because users and packaging scripts expect it.
            String[] command = List.of(arguments).equals(List.of("--version")) ? new String[] {"version"} : arguments;
            int exitCode = commandLine(root).setOut(new PrintWriter(help)).execute(command);
            stdio.out().write(help.toString().getBytes(StandardCharsets.UTF_8));
            // Flush even after a failure, because the command may have buffered some output.
            stdio.out().flush();
            return exitCode;
        } catch (CommandFailure failure) {
            return report(failure, root);
        }
    }

    /**
     * Refuses arguments that Java could not decode. Java replaces bytes that are invalid in the locale's encoding by
     * U+FFFD, so two different keys could silently become equal.
     */
    private static void requireDecodable(Stdio stdio, String... arguments) {
        Stream<String> settings = stdio.environment().entrySet().stream()
                .filter(each -> each.getKey().startsWith("RAFTLOG_"))
                .map(each -> each.getKey().matches(".*(PASSWORD|USER_INFO).*")
                        ? each.getValue().replaceAll("[^\uFFFD]", "*")
                        : each.getValue());
        Stream.of(Stream.of(arguments), settings, Stream.of(stdio.directory().toString()))
                .flatMap(each -> each)
                .filter(each -> each.indexOf('\uFFFD') >= 0)
                .findFirst()
                .ifPresent(each -> {
                    throw CommandFailure.usage(
                            "\"" + each + "\" has bytes that are invalid in this locale's encoding, "
                                    + System.getProperty("sun.jnu.encoding"),
                            "use a locale with UTF-8:  export LC_ALL=C.UTF-8",
                            "keys and values of any bytes can come from standard input");
                });
    }

    /** Builds the command tree. It is also used to generate shell completion and documentation. */
    static CommandLine commandLine(Stdio stdio) {
        return commandLine(new RaftlogCommand(stdio));
    }

    private static CommandLine commandLine(RaftlogCommand root) {
        Stdio stdio = root.stdio();
        CommandLine line = new CommandLine(root);
        // Subcommands are added first, because picocli applies a setting only to the subcommands that exist already.
        RaftlogCommand.subcommands().forEach(line::addSubcommand);
        line.setCaseInsensitiveEnumValuesAllowed(true)
                // Disable picocli's @file expansion, because an id, a key or a position may begin with @.
                .setExpandAtFiles(false)
                .setUsageHelpAutoWidth(true)
                .setUsageHelpLongOptionsMaxWidth(32)
                .setErr(stdio.err())
                .registerConverter(Duration.class, converter(Units::parseDuration))
                .registerConverter(Size.class, converter(text -> new Size(Units.parseBytes(text))))
                .registerConverter(LogPosition.class, converter(text -> LogPosition.parse(text, Instant.now())))
                .setParameterExceptionHandler((failure, arguments) -> reportUsageError(failure, stdio))
                .setExecutionExceptionHandler((failure, command, parsed) -> report(failure, root));
        line.getCommandSpec().preprocessor((arguments, command, option, info) -> {
            // Otherwise picocli takes a value like -v for a forgotten one, even in --group=-v.
            line.setAllowOptionsAsOptionParameters(arguments.stream().anyMatch(ATTACHED_HYPHEN.asPredicate()));
            // Likewise for --group=--. No argument can be NUL.
            line.setEndOfOptionsDelimiter(arguments.contains("--") ? "--" : "\0");
            return false;
        });
        boolean colour = stdio.terminals().contains("out")
                && stdio.environment().getOrDefault("NO_COLOR", "").isEmpty();
        return line.setColorScheme(CommandLine.Help.defaultColorScheme(colour ? Ansi.ON : Ansi.OFF));
    }

    private static <T> CommandLine.ITypeConverter<T> converter(java.util.function.Function<String, T> parse) {
        return text -> {
            try {
                return parse.apply(text);
            } catch (IllegalArgumentException | ArithmeticException e) {
                throw new CommandLine.TypeConversionException(String.valueOf(e.getMessage()));
            }
        };
    }

    private static int reportUsageError(ParameterException failure, Stdio stdio) {
        if (isMissingSubcommand(failure)) {
            failure.getCommandLine().usage(stdio.err());
            return ExitCode.USAGE.number();
        }
        stdio.err().println("raftlog: " + Names.escaped(String.valueOf(failure.getMessage())));
        List<String> suggestions =
                failure instanceof UnmatchedArgumentException unmatched ? unmatched.getSuggestions() : List.of();
        if (!suggestions.isEmpty()) {
            stdio.err().println("  did you mean: " + String.join(", ", suggestions));
        }
        stdio.err()
                .println("  see: " + failure.getCommandLine().getCommandSpec().qualifiedName() + " --help");
        return ExitCode.USAGE.number();
    }

    /**
     * Returns whether a command group such as {@code raftlog topic} was run without a subcommand. In that case the help
     * is shown instead of an error.
     */
    private static boolean isMissingSubcommand(ParameterException failure) {
        return failure.getClass() == ParameterException.class
                && !(failure.getCommandLine().getCommand() instanceof Subcommand);
    }

    private static int report(Exception failure, RaftlogCommand root) {
        if (failure instanceof Stdout.BrokenPipeException) {
            return ExitCode.OK.number();
        }
        Stdio stdio = root.stdio();
        ErrorReport report = ErrorReport.of(failure);
        if (root.global().output.isText()) {
            report.lines().forEach(stdio.err()::println);
        } else {
            stdio.err().println(report.json());
        }
        if (root.global().verbosity.length > 0) {
            var trace = new StringWriter();
            failure.printStackTrace(new PrintWriter(trace));
            stdio.err().println(Names.escapedLines(trace.toString().stripTrailing()));
        }
        return report.exitCode().number();
    }
}
