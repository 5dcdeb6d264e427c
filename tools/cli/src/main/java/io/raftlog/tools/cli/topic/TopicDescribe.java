package io.raftlog.tools.cli.topic;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = "Show a topic: its durability, its retention, and the state of its partitions.")
final class TopicDescribe extends Subcommand {
    @Parameters(paramLabel = "TOPIC", description = "Its name.")
    String topic;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            TopicDescription description = await(client.admin().describeTopic(topic));
            TopicDescriptionView view = TopicDescriptionView.of(description, FutureRecord.of(client, description));
            output().print(view, TopicDescriptionView::lines);
            for (LongTransaction transaction : LongTransaction.of(this, client, topic)) {
                transaction.lines().forEach(this::print);
            }
        }
        return ExitCode.OK;
    }
}
