package io.raftlog.tools.admin.group;

import io.raftlog.client.admin.OffsetReset;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.output.CommandFailure;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of {@code group reset-offsets}, as the user typed them. Methods throw {@link CommandFailure} if an
 * argument is malformed.
 *
 * @param to a {@link LogPosition}; if null, the offsets are shifted by {@code by} records
 * @param topics each a topic, or some of its partitions as in {@code orders:0,3}; empty for all topics of the group
 */
public record ResetArguments(String group, @Nullable String to, long by, List<String> topics) {
    /** Parses the target. A relative time counts from {@code now}. */
    public OffsetReset.Target target(Instant now) {
        if (to == null) {
            return new OffsetReset.Target.By(by);
        }
        LogPosition position;
        try {
            position = LogPosition.parse(to, now);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--to: " + e.getMessage());
        }
        return switch (position) {
            case LogPosition.Start _ -> new OffsetReset.Target.Beginning();
            case LogPosition.End _ -> new OffsetReset.Target.End();
            case LogPosition.Offset exact -> new OffsetReset.Target.Offset(exact.offset());
            case LogPosition.Time at -> new OffsetReset.Target.Time(at.time());
            default ->
                throw CommandFailure.usage(
                        "--to " + to + " is relative to the end offset, which is not supported here",
                        "to shift the committed offsets:  --by " + Names.shellWord(to));
        };
    }

    public OffsetReset.Scope scope() {
        Map<String, Set<Integer>> chosen = new HashMap<>();
        for (String each : topics) {
            int colon = each.lastIndexOf(':');
            String topic = colon < 0 ? each : each.substring(0, colon);
            Set<Integer> partitions = chosen.computeIfAbsent(topic, first -> new HashSet<>());
            if (colon >= 0) {
                for (String number : each.substring(colon + 1).split(",", -1)) {
                    try {
                        partitions.add(Integer.parseUnsignedInt(number.strip()));
                    } catch (NumberFormatException e) {
                        throw CommandFailure.usage(
                                "--topic: \"" + number + "\" is not a partition", "write orders, or orders:0,3");
                    }
                }
            }
        }
        return new OffsetReset.Scope(chosen);
    }

    /** Returns the command line that applies the reset. */
    public String applyCommand() {
        ShellCommand command = ShellCommand.of("group reset-offsets", group);
        command = to == null ? command.with("--by", by) : command.with("--to", to);
        for (String topic : topics) {
            command = command.with("-t", topic);
        }
        return command.with("--apply").toString();
    }
}
