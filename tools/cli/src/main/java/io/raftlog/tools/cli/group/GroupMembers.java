package io.raftlog.tools.cli.group;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Table;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(name = "members", description = "Show a group's members, their hosts and their partitions.")
final class GroupMembers extends Subcommand {
    @Parameters(paramLabel = "GROUP", description = "Its id.")
    String group;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            List<GroupView.Member> members =
                    Groups.await(this, client, group, client.admin().describeGroup(group)).members().stream()
                            .map(GroupView.Member::of)
                            .toList();
            if (members.isEmpty() && output().format().isText()) {
                say("no running members; start one:  raftlog consume TOPIC -g " + Names.shellWord(group));
            } else {
                output().print(members, this::table);
            }
        }
        return ExitCode.OK;
    }

    private List<String> table(List<GroupView.Member> members) {
        Table table = output().isWide()
                ? new Table("MEMBER", "HOST", "EPOCH", "PARTITIONS", "TARGET", "QUIET", "ID", "SUBSCRIPTION")
                : new Table("MEMBER", "HOST", "EPOCH", "PARTITIONS", "TARGET", "QUIET");
        for (GroupView.Member each : members) {
            GroupDescription.Member member = each.member();
            List<Object> row = new ArrayList<>(List.of(
                    each.name(),
                    member.host(),
                    member.epoch(),
                    member.assigned().size(),
                    member.target().size(),
                    Groups.duration(member.quiet())));
            if (output().isWide()) {
                row.add(member.memberId());
                row.add(member.pattern().orElse(String.join(",", member.topics())));
            }
            table.row(row.toArray());
        }
        return table.lines();
    }
}
