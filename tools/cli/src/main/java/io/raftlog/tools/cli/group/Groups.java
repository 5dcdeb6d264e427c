package io.raftlog.tools.cli.group;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.error.RefusedException;
import io.raftlog.metadata.DidYouMean;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.CommandFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** What the group commands share. */
final class Groups {
    private static final int ID_CHARACTERS = 8;

    private Groups() {}

    /** Waits for the answer. An unknown group is reported with similar names. */
    static <T> T ask(Subcommand command, RaftlogClient client, String group, CompletableFuture<T> answer)
            throws Exception {
        try {
            return command.await(answer);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RefusedException refused && refused.code() == ErrorCode.UNKNOWN_GROUP) {
                throw unknown(
                        group,
                        command.await(client.admin().listGroups()).stream()
                                .map(GroupListing::groupId)
                                .toList(),
                        command.bootstrapServers());
            }
            throw e;
        }
    }

    private static CommandFailure unknown(String group, List<String> all, String cluster) {
        List<String> advice = new ArrayList<>();
        List<String> meant = DidYouMean.closest(group, all);
        if (!meant.isEmpty()) {
            advice.add("did you mean: "
                    + String.join(", ", meant.stream().map(Names::shellWord).toList()));
        }
        advice.add("all there are:  raftlog group list");
        return CommandFailure.of(
                ErrorCode.UNKNOWN_GROUP,
                "group \"" + Names.printable(group) + "\" does not exist on the cluster at " + cluster + ".",
                advice.toArray(String[]::new));
    }

    /** The name of a member in tables: its static name, else its client id and the beginning of its member id. */
    static String name(GroupDescription.Member member) {
        return member.instanceId().orElseGet(() -> {
            String id = member.memberId();
            // Ids of Kafka's classic clients begin with the name of the client.
            String own = id.startsWith(member.clientId() + "-")
                    ? id.substring(member.clientId().length() + 1)
                    : id;
            return member.clientId() + "-" + own.substring(0, Math.min(ID_CHARACTERS, own.length()));
        });
    }
}
