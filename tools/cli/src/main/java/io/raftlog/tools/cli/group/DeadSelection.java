package io.raftlog.tools.cli.group;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.tools.admin.group.DeadJobs;
import io.raftlog.tools.cli.command.Subcommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that select dead records of a queue. */
final class DeadSelection {

    @Parameters(paramLabel = "QUEUE", description = "The name of the queue.")
    String queue;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            description = "Only the records of this topic.")
    @Nullable
    String topic;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N",
            description = "Only the records of this partition.")
    @Nullable
    Integer partition;

    @Option(names = "--offset", paramLabel = "OFFSET", description = "Only the record with this offset.")
    @Nullable
    Long offset;

    DeadJobs.Selection get() {
        return new DeadJobs.Selection(queue, topic, partition, offset);
    }

    /** Looks the queue up, and warns of the records that it no longer lists. */
    DeadJobs find(Subcommand command, RaftlogClient client) throws Exception {
        GroupLag lag = GroupResponses.await(command, queue, command.admin().groupLag(queue));
        var jobs = new DeadJobs(client, lag, get());
        jobs.warning().ifPresent(command::say);
        GroupResponses.sayIfPartial(command, lag);
        return jobs;
    }
}
