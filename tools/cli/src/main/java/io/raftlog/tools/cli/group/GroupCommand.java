package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.GroupRebalance;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.group.GroupView;
import io.raftlog.tools.admin.group.Groups;
import io.raftlog.tools.admin.group.OffsetResetView;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "group",
        description = "Show consumer groups and queues, reset their offsets, delete them.",
        subcommands = {
            GroupCommand.ListGroups.class,
            GroupCommand.Describe.class,
            GroupLagCommand.class,
            GroupCommand.Members.class,
            GroupCommand.History.class,
            GroupDead.class,
            GroupRetry.class,
            GroupConfig.class,
            GroupResetOffsets.class,
            GroupCommand.Undo.class,
            GroupCommand.Delete.class
        })
public final class GroupCommand {
    @Command(name = "list", description = "List all consumer groups and queues.")
    static final class ListGroups extends Subcommand {
        @Override
        protected ExitCode run() throws Exception {
            List<GroupListing> groups = await(admin().listGroups());
            printList(
                    groups,
                    ListGroups::table,
                    "no groups yet; start a consumer in one:  raftlog consume TOPIC -g GROUP",
                    visibility(ResourceType.GROUP));
            return ExitCode.OK;
        }

        private static List<String> table(List<GroupListing> groups) {
            Table table = new Table("GROUP", "STATE", "MEMBERS", "KIND");
            groups.forEach(group -> table.row(
                    Names.shellWord(group.groupId()),
                    group.state(),
                    group.members(),
                    group.queue() ? "queue" : "group"));
            return table.lines();
        }
    }

    @Command(
            name = "describe",
            description = "Show a group: which member reads which partition, how far it is behind, and why.")
    static final class Describe extends Subcommand {
        @Parameters(paramLabel = "GROUP", description = "The group id.")
        String group;

        @Override
        protected ExitCode run() throws Exception {
            CompletableFuture<GroupDescription> described = admin().describeGroup(group);
            CompletableFuture<GroupLag> lag = admin().groupLag(group);
            GroupView view =
                    GroupView.of(GroupResponses.await(this, group, described), GroupResponses.await(this, group, lag));
            output().print(view, GroupView::lines);
            GroupResponses.sayIfPartial(this, await(lag));
            return ExitCode.OK;
        }
    }

    @Command(name = "members", description = "Show a group's members, their hosts and their partitions.")
    static final class Members extends Subcommand {
        @Parameters(paramLabel = "GROUP", description = "The group id.")
        String group;

        @Override
        protected ExitCode run() throws Exception {
            List<GroupView.Member> members =
                    GroupResponses.await(this, group, admin().describeGroup(group)).members().stream()
                            .map(GroupView.Member::of)
                            .toList();
            printList(
                    members,
                    this::table,
                    "no running members; start one:  "
                            + ShellCommand.of("consume", "TOPIC").with("-g", group));
            if (!members.isEmpty()) {
                sayIfPartial(visibility(ResourceType.TOPIC));
            }
            return ExitCode.OK;
        }

        private List<String> table(List<GroupView.Member> members) {
            Table table = output().isWide()
                    ? new Table("MEMBER", "HOST", "EPOCH", "PARTITIONS", "TARGET", "HEARTBEAT", "ID", "SUBSCRIPTION")
                    : new Table("MEMBER", "HOST", "EPOCH", "PARTITIONS", "TARGET", "HEARTBEAT");
            for (GroupView.Member each : members) {
                GroupDescription.Member member = each.member();
                List<Object> row = new ArrayList<>(List.of(
                        each.name(),
                        member.host(),
                        member.epoch(),
                        member.assigned().size(),
                        member.target().size(),
                        Groups.duration(member.heartbeatAge())));
                if (output().isWide()) {
                    row.add(member.memberId());
                    row.add(member.pattern().orElse(String.join(",", member.topics())));
                }
                table.row(row.toArray());
            }
            return table.lines();
        }
    }

    @Command(name = "history", description = "Show a group's rebalances and their causes, newest first.")
    static final class History extends Subcommand {
        @Parameters(paramLabel = "GROUP", description = "The group id.")
        String group;

        @Option(
                names = {"-n", "--num"},
                paramLabel = "COUNT",
                description = "Maximum number of rebalances to show. Default: all that are retained.")
        int limit;

        @Override
        protected ExitCode run() throws Exception {
            List<GroupRebalance> history = GroupResponses.await(this, group, admin().groupHistory(group, limit));
            output().print(history, History::table);
            return ExitCode.OK;
        }

        private static List<String> table(List<GroupRebalance> history) {
            Table table = new Table("AT", "EPOCH", "CAUSE", "MEMBERS", "MOVED", "SETTLED AFTER", "WHAT");
            for (GroupRebalance each : history) {
                table.row(
                        each.at(),
                        each.epoch(),
                        each.cause(),
                        each.members(),
                        each.partitionsMoved() < 0 ? "-" : each.partitionsMoved(),
                        Groups.duration(each.settledAfter()),
                        each.detail());
            }
            return table.lines();
        }
    }

    @Command(
            name = "undo",
            description = "Restore the offsets from before the last reset. Shows the changes; --apply makes them.")
    static final class Undo extends ChangingSubcommand {
        @Parameters(paramLabel = "GROUP", description = "The group id.")
        String group;

        @Option(names = "--apply", description = "Apply the changes.")
        boolean apply;

        @Override
        protected ExitCode run() throws Exception {
            Optional<String> warning =
                    OffsetResetView.queueWarning(GroupResponses.await(this, group, admin().groupLag(group)));
            OffsetReset undone = GroupResponses.await(this, group, admin().undoReset(group, mode(!apply)));
            String of = undone.undoneResetAt().map(at -> "the reset of " + at).orElse("the last reset");
            output().print(
                            undone,
                            result -> new OffsetResetView(result)
                                    .lines(
                                            warning,
                                            apply
                                                    ? "undone: " + of
                                                    : "apply:  "
                                                            + ShellCommand.of("group undo", group)
                                                                    .with("--apply") + "      (undoes " + of + ")"));
            return ExitCode.OK;
        }
    }

    @Command(name = "delete", description = "Delete a group without members, with its offsets and its history.")
    static final class Delete extends ChangingSubcommand {
        @Parameters(paramLabel = "GROUP", description = "The group id.")
        String group;

        @Option(names = "--dry-run", description = "Only check whether it could be deleted.")
        boolean dryRun;

        /** The command's output with {@code -o json}. */
        private record Deleted(String groupId, boolean deleted) {}

        @Override
        protected List<AccessCheck> permissions() {
            return dryRun ? List.of() : List.of(AccessCheck.onGroup(Operation.DELETE, group));
        }

        @Override
        protected ExitCode run() throws Exception {
            // Report an unknown group before prompting for confirmation.
            GroupDescription found = GroupResponses.await(this, group, admin().describeGroup(group));
            Groups.requireEmpty(found);
            if (!dryRun) {
                confirm("This deletes the committed offsets of group " + group + ".", group);
                GroupResponses.await(this, group, admin().deleteGroup(group));
            }
            output().print(
                            new Deleted(group, !dryRun),
                            view -> List.of((dryRun ? "would delete group " : "deleted group ") + view.groupId()));
            return ExitCode.OK;
        }
    }
}
