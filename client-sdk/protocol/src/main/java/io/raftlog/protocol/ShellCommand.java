package io.raftlog.protocol;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A command of {@code raftlog} that a user may paste into a shell. Its operands and values may be any text: each is quoted,
 * and none is taken for an option if it begins with a hyphen.
 *
 * <p>Immutable.
 */
public final class ShellCommand {
    private static final Pattern NEGATIVE_NUMBER = Pattern.compile("-[0-9]+");

    private final String subcommand;
    private final List<String> operands;

    /** Each option is quoted, and follows a space. */
    private final String options;

    private ShellCommand(String subcommand, List<String> operands, String options) {
        this.subcommand = subcommand;
        this.operands = operands;
        this.options = options;
    }

    /** @param subcommand such as {@code group undo}; it is not quoted */
    public static ShellCommand of(String subcommand, String... operands) {
        return new ShellCommand(subcommand, List.of(operands), "");
    }

    /** Adds an option without a value, or one that includes its value after {@code =}. */
    public ShellCommand with(String option) {
        return new ShellCommand(subcommand, operands, options + " " + Names.shellWord(option));
    }

    public ShellCommand with(String option, Object value) {
        String text = String.valueOf(value);
        boolean attached =
                text.startsWith("-") && !NEGATIVE_NUMBER.matcher(text).matches();
        return new ShellCommand(
                subcommand, operands, options + " " + option + (attached ? "=" : " ") + Names.shellWord(text));
    }

    /** Adds an option whose value is {@code KEY=VALUE}. The key must not begin with a hyphen. */
    public ShellCommand with(String option, String key, String value) {
        String setting = Names.shellWord(key) + "=" + Names.shellWord(value);
        return new ShellCommand(subcommand, operands, options + " " + option + " " + setting);
    }

    @Override
    public String toString() {
        String quoted =
                operands.stream().map(operand -> " " + Names.shellWord(operand)).collect(Collectors.joining());
        boolean needsSeparator = operands.stream().anyMatch(operand -> operand.startsWith("-"));
        return "raftlog " + subcommand + (needsSeparator ? options + " --" + quoted : quoted + options);
    }
}
