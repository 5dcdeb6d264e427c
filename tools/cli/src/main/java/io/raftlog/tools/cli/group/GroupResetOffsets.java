package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.OffsetReset;
import io.raftlog.client.admin.Permission;
import io.raftlog.model.Acl.Operation;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.format.LogPosition;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.cli.output.ExitCode;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "reset-offsets",
        description = "Set a group's offsets, forward or backward. Shows the changes; --apply makes them.",
        footer = {
            "",
            "The group's members must be stopped, because they would continue at their own positions.",
            "raftlog group undo GROUP restores the offsets from before the last applied reset."
        })
final class GroupResetOffsets extends ChangingSubcommand {
    @Parameters(paramLabel = "GROUP", description = "The group id.")
    String group;

    @ArgGroup(multiplicity = "1")
    Where where = new Where();

    /** The user must give exactly one of these two options. */
    static final class Where {
        @Option(
                names = "--to",
                required = true,
                paramLabel = "POSITION",
                description = "start, end, an offset, @TIME (2026-01-31, 2026-01-31T10:00:00Z or milliseconds since"
                        + " 1970) or @-1h.")
        @Nullable
        String to;

        @Option(
                names = "--by",
                required = true,
                paramLabel = "RECORDS",
                description = "The number of records to move forward, or backward: --by -100.")
        @Nullable
        Long by;
    }

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC[:N,..]",
            description = "Only this topic, or these partitions of it; may be repeated. Default: all that the group has"
                    + " offsets for.")
    List<String> topics = List.of();

    @Option(names = "--apply", description = "Apply the changes.")
    boolean apply;

    @Override
    protected List<Permission> permissions() {
        return Stream.concat(
                        Stream.of(Permission.onGroup(Operation.READ, group)),
                        scope().topics().keySet().stream()
                                .sorted()
                                .map(topic -> Permission.onTopic(Operation.READ, topic)))
                .toList();
    }

    @Override
    protected ExitCode run() throws Exception {
        OffsetReset.Target target = resetTarget();
        OffsetReset.Scope scope = scope();
        OffsetReset reset = Groups.await(this, group, admin().resetOffsets(group, scope, target, mode(!apply)));
        output().print(reset, result -> new OffsetResetView(result).lines(next(result)));
        return ExitCode.OK;
    }

    private String next(OffsetReset reset) {
        String undo = "raftlog group undo " + Names.shellWord(group) + " --apply";
        if (reset.moves().stream().allMatch(move -> move.problem().isEmpty())
                && !new OffsetResetView(reset).changes()) {
            return "the group has these offsets already";
        }
        return apply ? "undo:  " + undo : "apply:  " + command() + " --apply      (undo: " + undo + ")";
    }

    private OffsetReset.Target resetTarget() {
        if (where.to == null) {
            return new OffsetReset.Target.By(where.by == null ? 0 : where.by);
        }
        LogPosition position;
        try {
            position = LogPosition.parse(where.to, Instant.now());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--to: " + e.getMessage());
        }
        if (position instanceof LogPosition.Start) {
            return new OffsetReset.Target.Beginning();
        } else if (position instanceof LogPosition.End) {
            return new OffsetReset.Target.End();
        } else if (position instanceof LogPosition.Offset exact) {
            return new OffsetReset.Target.Offset(exact.offset());
        } else if (position instanceof LogPosition.Time at) {
            return new OffsetReset.Target.Time(at.time());
        }
        throw CommandFailure.usage(
                "--to " + where.to + " is relative to the end offset, which is not supported here",
                "to shift the committed offsets:  --by " + where.to);
    }

    private OffsetReset.Scope scope() {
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

    /** Returns the command line to suggest for a rerun with {@code --apply}. */
    private String command() {
        StringBuilder command = new StringBuilder("raftlog group reset-offsets ").append(Names.shellWord(group));
        command.append(where.to == null ? " --by " + where.by : " --to " + where.to);
        topics.forEach(topic -> command.append(" -t ").append(topic));
        return command.toString();
    }
}
