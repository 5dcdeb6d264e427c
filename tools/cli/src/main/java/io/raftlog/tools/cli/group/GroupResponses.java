package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.error.RefusedException;
import io.raftlog.metadata.DidYouMean;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Waits for the requests of the group commands. */
final class GroupResponses {

    private GroupResponses() {}

    /** Waits for the response. If the group is unknown, the error suggests similar group ids. */
    static <T> T await(Subcommand command, String group, CompletableFuture<T> response) throws Exception {
        try {
            return command.await(response);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RefusedException refused && refused.code() == ErrorCode.UNKNOWN_GROUP) {
                throw unknown(
                        group,
                        command.await(command.admin().listGroups()).stream()
                                .map(GroupListing::groupId)
                                .toList(),
                        command.bootstrapServers());
            }
            throw e;
        }
    }

    /** Says if the lag may be unknown because the group reads a hidden topic. */
    static void sayIfPartial(Subcommand command, GroupLag lag) throws Exception {
        if (lag.records().isEmpty()) {
            command.sayIfPartial(command.visibility(ResourceType.TOPIC));
        }
    }

    private static CommandFailure unknown(String group, List<String> all, String cluster) {
        List<String> hints = new ArrayList<>();
        List<String> similar = DidYouMean.closest(group, all);
        if (!similar.isEmpty()) {
            hints.add("did you mean: "
                    + String.join(", ", similar.stream().map(Names::shellWord).toList()));
        }
        hints.add("list all groups:  raftlog group list");
        return CommandFailure.of(
                ErrorCode.UNKNOWN_GROUP,
                "group \"" + Names.printable(group) + "\" does not exist on the cluster at " + cluster + ".",
                hints.toArray(String[]::new));
    }
}
