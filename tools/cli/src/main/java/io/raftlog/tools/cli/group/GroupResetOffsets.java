package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.model.Acl.Operation;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.group.OffsetResetView;
import io.raftlog.tools.admin.group.ResetArguments;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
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
    protected List<AccessCheck> permissions() {
        return Stream.concat(
                        Stream.of(AccessCheck.onGroup(Operation.READ, group)),
                        arguments().scope().topics().keySet().stream()
                                .sorted()
                                .map(topic -> AccessCheck.onTopic(Operation.READ, topic)))
                .toList();
    }

    @Override
    protected ExitCode run() throws Exception {
        OffsetReset.Target target = arguments().target(Instant.now());
        OffsetReset.Scope scope = arguments().scope();
        Optional<String> warning =
                OffsetResetView.queueWarning(GroupResponses.await(this, group, admin().groupLag(group)));
        OffsetReset reset = GroupResponses.await(this, group, admin().resetOffsets(group, scope, target, mode(!apply)));
        output().print(reset, result -> new OffsetResetView(result).lines(warning, next(result)));
        return ExitCode.OK;
    }

    private String next(OffsetReset reset) {
        ShellCommand undo = ShellCommand.of("group undo", group).with("--apply");
        if (reset.moves().stream().allMatch(move -> move.problem().isEmpty())
                && !new OffsetResetView(reset).changes()) {
            return "the group has these offsets already";
        }
        return apply ? "undo:  " + undo : "apply:  " + arguments().applyCommand() + "      (undo: " + undo + ")";
    }

    private ResetArguments arguments() {
        return new ResetArguments(group, where.to, where.by == null ? 0 : where.by, topics);
    }
}
