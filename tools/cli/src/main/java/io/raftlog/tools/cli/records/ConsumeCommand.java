package io.raftlog.tools.cli.records;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerBuilder;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.OffsetOutOfRangeException;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.format.RecordFormat;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.records.ReadingRange;
import io.raftlog.tools.admin.records.RecordPrinter;
import io.raftlog.tools.admin.search.RecordFilter;
import io.raftlog.tools.cli.command.RegistryOption;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.command.Topics;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

@Command(
        name = "consume",
        description = "Print records. Without -n, --to or -e, continues with new records until Ctrl-C.",
        footerHeading = "%nFormats (-f):%n",
        footer = {
            "  %%t topic   %%p partition   %%o offset   %%e leader epoch   %%i count, from 1",
            "  %%k key     %%v value (%%s too)   %%h headers; %%h{ %%k=%%v } formats each",
            "  %%T %%K %%V   lengths of topic, key, value (-1 for none)   %%H number of headers",
            "  %%d         time in ms; %%d{iso}; %%d{HH:mm:ss} or another pattern, in UTC",
            "  texts take {hex} {base64} {json}; numbers {hex} {big8}..{big64} {little8}..{little64}",
            "  \\n \\t \\r \\\\ \\xHH as in C; %%%% is a percent sign. (kcat's %%T, the time, is %%d here.)",
            "",
            "-o json, like jsonl, prints an object for each record: topic, partition, offset, leaderEpoch, timestamp,",
            "key, keyEncoding, value, valueEncoding (utf8, or base64 if the bytes are not UTF-8), headers. -o yaml prints",
            "a document for each.",
            "",
            "Filters (--where) are terms with spaces between them. A record must match all terms:",
            "  timeout            in the key, the value or a header, ignoring case; \"timed out\" with spaces",
            "  key=ann            also value=, header.NAME= and /JSON/POINTER= into the value",
            "  /order/total>100   also >=, <, <= and !=; numbers are compared exactly",
            "  /user/name~^a.*n$  a regular expression (RE2)",
            "  -key=test          the term must not match"
        })
public final class ConsumeCommand extends Subcommand {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);

    /** The reader of the output may be a person with a pager. */
    private static final Duration SLOW_READER_TIMEOUT = Duration.ofDays(1);

    @Parameters(paramLabel = "TOPIC", description = "The topic to read.")
    String topic;

    @Option(
            names = {"--from", "--offset"},
            paramLabel = "POSITION",
            description = "Where to begin in each partition: " + LogPosition.SYNTAX + ". Default: start.")
    LogPosition from = new LogPosition.Start();

    @Option(names = "--from-beginning", description = "The same as --from start.")
    boolean fromBeginning;

    @Option(
            names = "--to",
            paramLabel = "POSITION",
            description =
                    "Where to stop in each partition, exclusive; end means the end offset when the command starts.")
    @Nullable
    LogPosition to;

    @Option(
            names = {"-e", "--exit-at-end"},
            description = "The same as --to end; with -g, ends when all assigned partitions are read to their end.")
    boolean exitAtEnd;

    @Option(
            names = {"-n", "--num"},
            paramLabel = "COUNT",
            description = "End after this many records.")
    long count = Long.MAX_VALUE;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N,..",
            split = ",",
            description = "Read only these partitions.")
    List<Integer> partitions = List.of();

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            description =
                    "Read as a member of this group, which assigns the partitions and stores the committed offsets."
                            + " --from (start, end or @TIME) is where a new group begins.")
    @Nullable
    String group;

    @Option(
            names = "--queue",
            paramLabel = "QUEUE",
            description =
                    "Read as a worker of this queue, which gives each record to one of its workers. A record is acknowledged once it is printed. --from is as with -g; -e ends when no record waits.")
    @Nullable
    String queue;

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            description = "How a record is printed, as '%%t/%%p@%%o %%k=%%v\\n'. Default: '%%v\\n'.")
    @Nullable
    String format;

    @Option(
            names = "--where",
            paramLabel = "FILTER",
            parameterConsumer = FilterTerms.class,
            description = "Print only the records that match; -n counts those. With -g, the others are committed too.")
    String where = "";

    @Option(
            names = "--rack",
            paramLabel = "RACK",
            description = "Read from the replicas in this rack, even if they are followers. Default: from the leaders.")
    @Nullable
    String rack;

    @Mixin
    RegistryOption registry = new RegistryOption();

    /** Adds the next argument to the filter. Picocli itself would take a term such as -value=x for the option -v. */
    static final class FilterTerms implements IParameterConsumer {
        @Override
        public void consumeParameters(Stack<String> arguments, ArgSpec option, CommandSpec command) {
            if (arguments.isEmpty()) {
                throw new ParameterException(command.commandLine(), "--where needs a filter");
            }
            option.setValue(option.<String>getValue() + " " + arguments.pop());
        }
    }

    @Override
    protected List<AccessCheck> permissions() {
        AccessCheck records = AccessCheck.onTopic(Operation.READ, topic);
        String name = group == null ? queue : group;
        return name == null ? List.of(records) : List.of(records, AccessCheck.onGroup(Operation.READ, name));
    }

    @Override
    protected ExitCode run() throws Exception {
        RecordPrinter printer = printer();
        RecordSelector selector = new RecordSelector(registry.decoder(stdio()), RecordFilter.parse(where), this::say);
        if (queue != null) {
            return runInQueue(queue, selector, printer);
        }
        if (group != null) {
            return runInGroup(group, selector, printer);
        }
        try (Consumer<byte[], byte[]> consumer = consumer().build()) {
            List<TopicPartition> selected = selected(Topics.find(this, topic));
            ReadingRange range =
                    ReadingRange.resolve(consumer, selected, fromBeginning ? new LogPosition.Start() : from, end());
            consumer.assign(selected);
            selected.forEach(partition -> consumer.seek(partition, range.from(partition)));
            read(consumer, range, selector, printer);
        } catch (OffsetOutOfRangeException e) {
            throw CommandFailure.of(
                    e.code(),
                    e.reason(),
                    "start at the earliest offset:  "
                            + ShellCommand.of("consume", topic).with("--from", "start"),
                    "or at the end:  " + ShellCommand.of("consume", topic).with("--from", "end"));
        }
        return ExitCode.OK;
    }

    private ConsumerBuilder<byte[], byte[]> consumer() throws Exception {
        if (rack == null) {
            return client().consumer(Serdes.bytes(), Serdes.bytes());
        } else if (rack.isEmpty()) {
            throw CommandFailure.usage("--rack is empty", "name a rack, or leave --rack out to read from the leaders");
        }
        if (await(admin().describeCluster()).nodes().stream()
                .noneMatch(node -> node.rack().equals(rack))) {
            say("no node is in rack " + Names.shellWord(rack)
                    + ", so the leaders are read; see the racks:  raftlog node list");
        }
        return client().consumer(Serdes.bytes(), Serdes.bytes()).rack(rack);
    }

    private ExitCode runInQueue(String name, RecordSelector selector, RecordPrinter printer) throws Exception {
        if (name.isEmpty() || count < 1) {
            throw CommandFailure.usage("--queue needs a name, and -n must be at least 1");
        }
        if (group != null || !partitions.isEmpty() || to != null || rack != null) {
            throw CommandFailure.usage(
                    "--queue cannot be combined with -g, -p, --to or --rack", "leave one of them out");
        }
        ConsumerBuilder<byte[], byte[]> builder = consumer()
                .queue(name)
                .progressTimeout(SLOW_READER_TIMEOUT)
                .topics(Topics.find(this, topic).name())
                .startFrom(GroupConsumeLoop.start(fromBeginning ? new LogPosition.Start() : from, name));
        new QueueConsumeLoop(count, selector, printer, stdio().out()).run(builder, () -> exitAtEnd && isDrained(name));
        return ExitCode.OK;
    }

    private boolean isDrained(String name) {
        return admin().groupLag(name).join().partitions().stream()
                .filter(each -> each.partition().topic().equals(topic))
                .allMatch(each ->
                        each.queue().filter(counts -> counts.waiting() == 0).isPresent());
    }

    private ExitCode runInGroup(String groupId, RecordSelector selector, RecordPrinter printer) throws Exception {
        if (groupId.isEmpty()) {
            throw CommandFailure.usage("-g is empty", "name a group, or leave -g out to read without one");
        }
        if (!partitions.isEmpty() || to != null) {
            throw CommandFailure.usage(
                    "-g reads the partitions that the group assigns; -p and --to cannot be combined with it",
                    "leave one of them out");
        }
        try {
            Topic found = Topics.find(this, topic);
            new GroupConsumeLoop(
                            groupId, found, fromBeginning ? new LogPosition.Start() : from, exitAtEnd, count, selector)
                    .run(client(), consumer(), stdio().out(), printer);
        } catch (OffsetOutOfRangeException e) {
            throw CommandFailure.of(
                    e.code(),
                    e.reason(),
                    "reset to the earliest offset:  "
                            + ShellCommand.of("group reset-offsets", groupId)
                                    .with("--to", "start")
                                    .with("-t", topic)
                                    .with("--apply"));
        }
        return ExitCode.OK;
    }

    private void read(
            Consumer<byte[], byte[]> consumer, ReadingRange range, RecordSelector selector, RecordPrinter printer)
            throws IOException {
        long printed = 0;
        while (printed < count && !range.isDone(consumer)) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL_TIMEOUT)) {
                Optional<RecordView> view = printed < count && range.contains(record.topicPartition(), record.offset())
                        ? selector.select(record)
                        : Optional.empty();
                if (view.isPresent()) {
                    printer.print(view.get(), stdio().out());
                    printed++;
                }
            }
            stdio().out().flushToReader();
        }
    }

    private @Nullable LogPosition end() {
        if (exitAtEnd && to != null) {
            throw CommandFailure.usage("-e and --to cannot be combined", "leave one of them out");
        }
        return exitAtEnd ? new LogPosition.End() : to;
    }

    private RecordPrinter printer() {
        if (!output().format().isText()) {
            if (format != null) {
                throw CommandFailure.usage("-f and -o " + output().format() + " cannot be combined", "leave one out");
            }
            return RecordPrinter.objects(output().format());
        }
        try {
            return RecordPrinter.formatted(RecordFormat.parse(format == null ? "%v\\n" : format));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    private List<TopicPartition> selected(Topic found) {
        partitions.forEach(partition -> ReadingRange.requirePartition(found, partition));
        return found.partitions().stream()
                .map(Topic.Partition::partition)
                .filter(partition -> partitions.isEmpty() || partitions.contains(partition))
                .map(partition -> new TopicPartition(topic, partition))
                .toList();
    }
}
