package io.raftlog.tools.cli.topic;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicChange;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.topic.FutureRecord;
import io.raftlog.tools.admin.topic.TopicDescriptionView;
import io.raftlog.tools.cli.cluster.MovingSubcommand;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.records.ConsumeCommand;
import io.raftlog.tools.cli.records.ProduceCommand;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "topic",
        description = "Create, show, change and delete topics; write and read records.",
        subcommands = {
            TopicCommand.Create.class,
            TopicCommand.ListTopics.class,
            TopicCommand.Describe.class,
            TopicCommand.Alter.class,
            TopicCommand.Defaults.class,
            TopicCommand.Delete.class,
            TopicTrim.class,
            TopicCompact.class,
            ProduceCommand.class,
            ConsumeCommand.class
        })
public final class TopicCommand {
    /** A warning for each of the given settings that the topic stores only for Kafka's tools. */
    private static List<String> withoutEffect(Topic topic, Map<String, String> set) {
        return set.keySet().stream()
                .filter(key ->
                        !topic.hidesConfigs() && !topic.effectiveConfigs().containsKey(key))
                .map(key -> key + " is stored, but has no effect; see why:  " + ShellCommand.of("config explain", key))
                .toList();
    }

    /** In JSON, hidden settings look like none. */
    private static void sayIfConfigsHidden(Subcommand command, List<Topic> topics) {
        if (topics.stream().anyMatch(Topic::hidesConfigs)) {
            command.say("settings are hidden: they need the permission describe-configs on the topic");
        }
    }

    @Command(name = "create", description = "Create a topic.")
    static final class Create extends Subcommand {
        @Parameters(paramLabel = "TOPIC", description = "The topic name: " + Names.RULE + ".")
        String topic;

        @Option(
                names = {"-p", "--partitions"},
                paramLabel = "COUNT",
                description = "Default: the cluster's default.partitions.")
        @Nullable
        Integer partitions;

        @Option(
                names = {"-r", "--replicas", "--replication-factor"},
                paramLabel = "COUNT",
                description = "Replication factor. Default: the cluster's default.replication.factor.")
        @Nullable
        Integer replicas;

        @Option(
                names = {"-c", "--config"},
                paramLabel = "KEY=VALUE",
                description = "A configuration of the topic. May be repeated.")
        Map<String, String> configs = Map.of();

        @Option(names = "--dry-run", description = "Only check whether it could be created.")
        boolean dryRun;

        @Override
        protected ExitCode run() throws Exception {
            NewTopic newTopic = newTopic();
            Topic created = await(admin().createTopic(newTopic, mode(dryRun)));
            withoutEffect(created, configs).forEach(this::say);
            output().print(
                            created,
                            it -> List.of((dryRun ? "would create " : "created ") + TopicDescriptionView.heading(it)));
            return ExitCode.OK;
        }

        private NewTopic newTopic() {
            try {
                NewTopic newTopic = NewTopic.of(topic).withConfigs(configs);
                newTopic = partitions == null ? newTopic : newTopic.withPartitions(partitions);
                return replicas == null ? newTopic : newTopic.withReplicationFactor(replicas);
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(name = "list", description = "List all topics.")
    static final class ListTopics extends Subcommand {
        @Override
        protected ExitCode run() throws Exception {
            List<Topic> topics = await(admin().listTopics());
            printList(
                    topics,
                    this::table,
                    "no topics yet; create one:  raftlog topic create orders",
                    visibility(ResourceType.TOPIC));
            if (output().isWide() || !global().output.isText()) {
                sayIfConfigsHidden(this, topics);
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
                            topic.hidesConfigs() ? "hidden" : topic.configs());
                } else {
                    table.row(topic.name(), topic.partitions().size(), topic.replicationFactor(), leaderless);
                }
            }
            return table.lines();
        }
    }

    @Command(
            name = "describe",
            description = "Show a topic: its durability, its retention, and the state of its partitions.")
    static final class Describe extends Subcommand {
        @Parameters(paramLabel = "TOPIC", description = "The topic name.")
        String topic;

        @Override
        protected ExitCode run() throws Exception {
            TopicDescription description = await(admin().describeTopic(topic));
            TopicDescriptionView view = TopicDescriptionView.of(description, FutureRecord.of(client(), description));
            output().print(view, TopicDescriptionView::lines);
            if (!global().output.isText()) {
                sayIfConfigsHidden(this, List.of(description.topic()));
            }
            for (LongTransaction transaction : LongTransaction.of(this, topic)) {
                transaction.lines().forEach(this::print);
            }
            return ExitCode.OK;
        }
    }

    @Command(
            name = "alter",
            description = "Change a topic's configuration or replication factor, or give it more partitions.")
    static final class Alter extends MovingSubcommand {
        @Parameters(paramLabel = "TOPIC", description = "The topic name.")
        String topic;

        @Option(
                names = {"-c", "--config", "--set"},
                paramLabel = "KEY=VALUE",
                description = "Set a configuration. May be repeated.")
        Map<String, String> set = Map.of();

        @Option(
                names = "--unset",
                paramLabel = "KEY",
                description = "Reset a configuration to its default. May be repeated.")
        List<String> unset = List.of();

        @Option(
                names = {"-p", "--partitions"},
                paramLabel = "COUNT",
                description = "The new number of partitions, which can only grow. Keys then map to other partitions.")
        @Nullable
        Integer partitions;

        @Option(
                names = {"--accept-key-order-break", "--i-know-order-breaks"},
                description = "Required with --partitions: records of one key lose their order across the change.")
        boolean acceptKeyOrderBreak;

        @Option(
                names = {"-r", "--replicas", "--replication-factor"},
                paramLabel = "COUNT",
                description = "The new replication factor: 1, 3 or 5. Clients can keep running.")
        @Nullable
        Integer replicas;

        @Option(names = "--dry-run", description = "Only check whether it could be changed.")
        boolean dryRun;

        @Override
        protected List<AccessCheck> permissions() {
            List<AccessCheck> needed = new ArrayList<>();
            if (partitions != null) {
                needed.add(AccessCheck.onTopic(Operation.ALTER, topic));
            }
            if (!set.isEmpty() || !unset.isEmpty()) {
                needed.add(AccessCheck.onTopic(Operation.ALTER_CONFIGS, topic));
            }
            if (replicas != null) {
                needed.add(AccessCheck.onCluster(Operation.ALTER));
            }
            return needed;
        }

        @Override
        protected ExitCode run() throws Exception {
            boolean altersTopic = !set.isEmpty() || !unset.isEmpty() || partitions != null;
            if (replicas != null) {
                if (altersTopic) {
                    throw CommandFailure.usage(
                            "--replicas cannot be combined with other changes", "run one command for each");
                }
                resize(replicas);
                return ExitCode.OK;
            }
            if (!altersTopic) {
                throw CommandFailure.usage(
                        "nothing to change",
                        "name it:  " + ShellCommand.of("topic alter", topic).with("-c", "KEY", "VALUE")
                                + ", -p COUNT or -r COUNT");
            }
            TopicChange change = change();
            Topic changed = await(admin().alterTopic(change, mode(dryRun)));
            withoutEffect(changed, set).forEach(this::say);
            output().print(
                            changed,
                            it -> List.of((dryRun ? "would change " : "changed ")
                                    + TopicDescriptionView.heading(it)
                                    + (it.configs().isEmpty() ? "" : " · " + it.configs())));
            return ExitCode.OK;
        }

        private void resize(int factor) throws Exception {
            Placement placement = admin().placement();
            String count = Units.plural(factor, "replica");
            String command = ShellCommand.of("topic alter", topic)
                    .with("--replicas", factor)
                    .toString();
            List<ReplicaMove> moves = await(placement.setReplicationFactor(topic, factor, ChangeMode.DRY_RUN));
            if (!dryRun) {
                if (moves.stream().anyMatch(move -> move.from().size() > factor)) {
                    confirm("This deletes all but " + count + " of each partition of " + topic + ".", topic);
                }
                moves = await(placement.setReplicationFactor(topic, factor, ChangeMode.APPLY));
            }
            printMoves(
                    moves,
                    "changing " + topic + " to " + count,
                    topic + " already has " + count + ", or is changing to that",
                    dryRun,
                    command);
            if (wait && !dryRun) {
                awaitMoves(
                        placement,
                        "changing " + topic,
                        it -> it.moves().stream()
                                .filter(move -> move.partition().topic().equals(topic))
                                .count());
                if (!await(placement.setReplicationFactor(topic, factor, ChangeMode.DRY_RUN))
                        .isEmpty()) {
                    throw CommandFailure.failed(
                            "a move of " + topic + " was cancelled, by an operator or because a replica was lost",
                            "start it again:  " + command);
                }
            }
        }

        private TopicChange change() {
            try {
                TopicChange change = TopicChange.of(topic);
                for (Map.Entry<String, String> config : set.entrySet()) {
                    change = change.withConfig(config.getKey(), config.getValue());
                }
                for (String key : unset) {
                    change = change.withoutConfig(key);
                }
                change = partitions == null ? change : change.withPartitions(partitions);
                return acceptKeyOrderBreak ? change.acceptingKeyOrderBreak() : change;
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(
            name = "defaults",
            description = "Show or change the configuration of all topics that do not set their own.",
            footer = {
                "",
                "  raftlog topic defaults -c retention.ms=-1",
                "",
                "Existing topics follow at once. Kafka's names, such as log.retention.ms, work too."
            })
    static final class Defaults extends ChangingSubcommand {
        @Option(
                names = {"-c", "--config", "--set"},
                paramLabel = "KEY=VALUE",
                description = "Set a default. May be repeated.")
        Map<String, String> set = Map.of();

        @Option(names = "--unset", paramLabel = "KEY", description = "Remove a default. May be repeated.")
        List<String> unset = List.of();

        @Option(names = "--dry-run", description = "Only show what the defaults would be.")
        boolean dryRun;

        @Override
        protected ExitCode run() throws Exception {
            Map<String, String> defaults = await(
                    set.isEmpty() && unset.isEmpty()
                            ? admin().topicDefaults()
                            : admin().alterTopicDefaults(set, Set.copyOf(unset), mode(dryRun)));
            output().print(
                            new TreeMap<>(defaults),
                            it -> it.isEmpty()
                                    ? List.of("no defaults are set; the built-in ones:  raftlog config list --topic")
                                    : it.entrySet().stream()
                                            .map(Object::toString)
                                            .toList());
            if (dryRun) {
                say("nothing was changed");
            }
            return ExitCode.OK;
        }
    }

    @Command(name = "delete", description = "Delete a topic and all its records.")
    static final class Delete extends ChangingSubcommand {
        /** The command's output with {@code -o json}. */
        private record DeletedTopic(String name, boolean deleted) {}

        @Parameters(paramLabel = "TOPIC", description = "The topic name.")
        String topic;

        @Option(names = "--dry-run", description = "Only check whether it could be deleted.")
        boolean dryRun;

        @Override
        protected ExitCode run() throws Exception {
            // Report an unknown topic before prompting for confirmation.
            await(admin().deleteTopic(topic, ChangeMode.DRY_RUN));
            if (!dryRun) {
                confirm("This deletes the topic " + topic + " and all its records.", topic);
                await(admin().deleteTopic(topic));
            }
            output().print(
                            new DeletedTopic(topic, !dryRun),
                            it -> List.of((dryRun ? "would delete " : "deleted ") + it.name()));
            return ExitCode.OK;
        }
    }
}
