package io.raftlog.tools.cli.topic;

import io.raftlog.tools.cli.records.ConsumeCommand;
import io.raftlog.tools.cli.records.ProduceCommand;
import picocli.CommandLine.Command;

@Command(
        name = "topic",
        description = "Create, show, change and delete topics; write and read records.",
        subcommands = {
            TopicCreate.class,
            TopicList.class,
            TopicDescribe.class,
            TopicAlter.class,
            TopicDelete.class,
            TopicTrim.class,
            TopicCompact.class,
            ProduceCommand.class,
            ConsumeCommand.class
        })
public final class TopicCommand {}
