package io.raftlog.tools.cli.topic;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Topic;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Table;
import java.time.temporal.ChronoUnit;
import java.util.List;
import picocli.CommandLine.Command;

@Command(name = "list", description = "List all topics.")
final class TopicList extends Subcommand {
    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            List<Topic> topics = await(client.admin().listTopics());
            if (topics.isEmpty() && output().format().isText()) {
                say("no topics yet; create one:  raftlog topic create orders");
            } else {
                output().print(topics, this::table);
            }
        }
        return ExitCode.OK;
    }

    private List<String> table(List<Topic> topics) {
        Table table = output().isWide()
                ? new Table("TOPIC", "PARTITIONS", "REPLICAS", "LEADERLESS", "CREATED", "ID", "CONFIGS")
                : new Table("TOPIC", "PARTITIONS", "REPLICAS", "LEADERLESS");
        for (Topic topic : topics) {
            long leaderless = topic.partitions().stream()
                    .filter(partition -> partition.leader().isEmpty())
                    .count();
            if (output().isWide()) {
                table.row(
                        topic.name(),
                        topic.partitions().size(),
                        topic.replicationFactor(),
                        leaderless,
                        topic.createdAt()
                                .map(at -> at.truncatedTo(ChronoUnit.SECONDS))
                                .orElse(null),
                        topic.id(),
                        topic.configs());
            } else {
                table.row(topic.name(), topic.partitions().size(), topic.replicationFactor(), leaderless);
            }
        }
        return table.lines();
    }
}
