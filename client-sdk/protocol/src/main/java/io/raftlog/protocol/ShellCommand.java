package io.raftlog.protocol;

import io.raftlog.model.Acl;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A command of {@code raftlog} that a user may paste into a shell. Its operands and values may be any text: each is quoted,
 * and none is taken for an option if it begins with a hyphen.
 *
 * <p>Immutable.
 */
public final class ShellCommand {
    private static final Pattern NEGATIVE_NUMBER = Pattern.compile("-[0-9]+");

    /** An argument such as {@code --set=retention.ms=1000}, which needs no quotes. */
    private static final Pattern ASSIGNMENT = Pattern.compile("[\\w.-]+=[\\w.:/@%+,=-]*");

    /** The words before and after the place of the next option. Each is quoted, and follows a space. */
    private final String head;

    private final String tail;

    private ShellCommand(String head, String tail) {
        this.head = head;
        this.tail = tail;
    }

    /** @param subcommand such as {@code group undo}; it is not quoted */
    public static ShellCommand of(String subcommand, String... operands) {
        String quoted = Stream.of(operands)
                .map(operand -> " " + Names.shellWord(operand))
                .collect(Collectors.joining());
        return Stream.of(operands).anyMatch(operand -> operand.startsWith("-"))
                ? new ShellCommand(" " + subcommand, " --" + quoted)
                : new ShellCommand(" " + subcommand + quoted, "");
    }

    /** The command that gives {@code raftlog} these arguments again. */
    public static ShellCommand ofArguments(List<String> arguments) {
        int separator = arguments.contains("--") ? arguments.indexOf("--") : arguments.size();
        return new ShellCommand(
                quoted(arguments.subList(0, separator)), quoted(arguments.subList(separator, arguments.size())));
    }

    private static String quoted(List<String> arguments) {
        return arguments.stream()
                .map(each -> " " + (ASSIGNMENT.matcher(each).matches() ? each : Names.shellWord(each)))
                .collect(Collectors.joining());
    }

    /** @param verb {@code add} or {@code remove} */
    public static ShellCommand ofAcl(String verb, Acl acl) {
        boolean isPrefix = acl.patternType() == Acl.PatternType.PREFIXED;
        String name = acl.resourceName() + (isPrefix ? Acl.WILDCARD : "");
        String user = Acl.shortName(acl.principal());
        ShellCommand command = acl.resourceType() == Acl.ResourceType.CLUSTER && name.equals(Acl.CLUSTER_NAME)
                ? of("acl " + verb, user, word(acl.operation()), word(acl.resourceType()))
                : of("acl " + verb, user, word(acl.operation()), word(acl.resourceType()), name);
        command = !isPrefix && name.length() > 1 && name.endsWith(Acl.WILDCARD) ? command.with("--literal") : command;
        command = acl.denies() ? command.with("--deny") : command;
        return acl.host().equals(Acl.WILDCARD) ? command : command.with("--host", acl.host());
    }

    /** A constant as it is typed, such as {@code describe-configs}. */
    public static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Adds an option without a value, or one that includes its value after {@code =}. */
    public ShellCommand with(String option) {
        return new ShellCommand(head + " " + Names.shellWord(option), tail);
    }

    public ShellCommand with(String option, Object value) {
        String text = String.valueOf(value);
        boolean attached =
                text.startsWith("-") && !NEGATIVE_NUMBER.matcher(text).matches();
        return new ShellCommand(head + " " + option + (attached ? "=" : " ") + Names.shellWord(text), tail);
    }

    /** Adds an option whose value is {@code KEY=VALUE}. */
    public ShellCommand with(String option, String key, String value) {
        String setting = Names.shellWord(key) + "=" + Names.shellWord(value);
        return new ShellCommand(head + " " + option + (key.startsWith("-") ? "=" : " ") + setting, tail);
    }

    @Override
    public String toString() {
        return "raftlog" + head + tail;
    }
}
