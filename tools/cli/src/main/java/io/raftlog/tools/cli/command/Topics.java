package io.raftlog.tools.cli.command;

import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RefusedException;
import io.raftlog.metadata.DidYouMean;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** Looks up topics for commands. The error for an unknown topic suggests similar names. */
public final class Topics {
    private Topics() {}

    public static Topic find(Subcommand command, String name) throws Exception {
        List<Topic> all = command.await(command.admin().listTopics());
        for (Topic topic : all) {
            if (topic.name().equals(name)) {
                return topic;
            }
        }
        // The list also lacks the topics that the caller may not describe. A request by name is refused for those.
        try {
            return command.await(command.admin().describeTopic(name)).topic();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RefusedException refused && refused.code() == ErrorCode.UNKNOWN_TOPIC) {
                throw unknown(name, all, command.bootstrapServers());
            }
            throw e;
        }
    }

    private static CommandFailure unknown(String name, List<Topic> all, String cluster) {
        List<String> advice = new ArrayList<>();
        List<String> suggestions =
                DidYouMean.closest(name, all.stream().map(Topic::name).toList());
        if (!suggestions.isEmpty()) {
            advice.add("did you mean: " + String.join(", ", suggestions));
        }
        advice.add(
                (suggestions.isEmpty() ? "create it:  " : "or create it:  ") + ShellCommand.of("topic create", name));
        return CommandFailure.of(
                ErrorCode.UNKNOWN_TOPIC,
                "topic \"" + name + "\" does not exist on the cluster at " + cluster + ".",
                advice.toArray(String[]::new));
    }
}
