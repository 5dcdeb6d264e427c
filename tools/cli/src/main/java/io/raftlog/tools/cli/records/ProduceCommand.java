package io.raftlog.tools.cli.records;

import io.raftlog.client.Header;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.record.CompressionCodec;
import io.raftlog.tools.admin.format.LineFormat;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.records.ReadingRange;
import io.raftlog.tools.admin.records.RecordLine;
import io.raftlog.tools.cli.command.Progress;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.command.Topics;
import io.raftlog.tools.input.JsonField;
import io.raftlog.tools.input.Lines;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "produce",
        description = "Write each line of standard input as a record. Returns once all are on disk on a majority.",
        footer = {
            "",
            "A record's value is its line without the line feed, byte for byte. Gzip input is decompressed.",
            "-o json prints one summary, -o jsonl a line for each record with its partition and offset, as soon as it is",
            "acknowledged.",
            "",
            "Copy a topic:  raftlog consume FROM -e -o jsonl | raftlog produce TO --input-format jsonl"
        })
public final class ProduceCommand extends Subcommand {
    /** The values of {@code --input-format}, which are written in lower case on the command line. */
    enum InputFormat {
        LINES,
        JSONL
    }

    @Parameters(paramLabel = "TOPIC", description = "The topic to write to.")
    String topic;

    @Option(names = "--input", paramLabel = "FILE", description = "Read this file instead of standard input.")
    @Nullable
    Path input;

    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            description = "The same key for all records.")
    @Nullable
    String key;

    @Option(names = "--key-field", paramLabel = "NAME", description = "Lines are JSON objects; the key is this field.")
    @Nullable
    String keyField;

    @Option(names = "--key-separator", paramLabel = "TEXT", description = "The key is the text before this separator.")
    @Nullable
    String keySeparator;

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            description = "How a line is parsed: %%k %%v %%p %%d with text between them, as '%%k %%v\\n'; {hex} and"
                    + " {base64} are decoded.")
    @Nullable
    String format;

    @Option(
            names = "--input-format",
            paramLabel = "FORMAT",
            description = "lines: each line is a value. jsonl: each line is a record as printed by consume -o jsonl,"
                    + " with key, value, headers and timestamp. Default: lines, but jsonl records are refused.")
    @Nullable
    InputFormat inputFormat;

    @Option(
            names = "--keep-partitions",
            description = "With --input-format jsonl: write each record to the partition that its line names.")
    boolean keepPartitions;

    @Option(
            names = {"-H", "--header"},
            paramLabel = "KEY:VALUE",
            description = "A header for all records. May be repeated.")
    List<String> headers = List.of();

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N",
            description = "Write to this partition. Default: by key, as Kafka's clients do.")
    @Nullable
    Integer partition;

    @Option(
            names = {"-z", "--compression"},
            paramLabel = "CODEC",
            description = "${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    CompressionCodec codec = CompressionCodec.NONE;

    @Option(
            names = {"-Z", "--tombstone"},
            description = "Send an empty value as a tombstone, which deletes the key. Its line may end in CR LF.")
    boolean tombstone;

    @Option(names = "--dry-run", description = "Only read and check all lines.")
    boolean dryRun;

    @Override
    protected List<AccessCheck> permissions() {
        return dryRun ? List.of() : List.of(AccessCheck.onTopic(Operation.WRITE, topic));
    }

    @Override
    protected ExitCode run() throws Exception {
        List<Header> parsedHeaders =
                headers.stream().map(RecordLine::parseHeader).toList();
        InputRecords.Parser parser = parser();
        long startNanos = System.nanoTime();
        try (Lines lines = open()) {
            Topic found = Topics.find(this, topic);
            if (partition != null) {
                ReadingRange.requirePartition(found, partition);
            }
            ProduceReport report = new ProduceReport(topic, stdio().out(), output().format());
            InputRecords records = new InputRecords(lines, parser);
            if (dryRun) {
                for (List<InputRecords.Input> chunk = records.next(); !chunk.isEmpty(); chunk = records.next()) {
                    chunk.forEach(report::sent);
                }
            } else {
                send(client(), records, parsedHeaders, report);
            }
            report.finish(output(), Duration.ofNanos(System.nanoTime() - startNanos), dryRun);
        }
        return ExitCode.OK;
    }

    private void send(RaftlogClient client, InputRecords records, List<Header> commonHeaders, ProduceReport report)
            throws Exception {
        try (Producer<byte[], byte[]> producer = client.producer(Serdes.bytes(), Serdes.bytes())
                        .compression(codec)
                        .deliveryTimeout(global().timeout)
                        .maxBlock(global().timeout)
                        .build();
                Progress progress = Progress.of(stdio(), "produce " + topic, "records", -1)) {
            // On Ctrl-C, close the producer, which delivers the records that have already been read.
            Thread onInterrupt = new Thread(producer::close, "interrupted");
            Runtime.getRuntime().addShutdownHook(onInterrupt);
            new ProduceLoop(
                            records,
                            input -> {
                                progress.at(report.acknowledged());
                                return producer.send(record(input.parts(), commonHeaders));
                            },
                            report)
                    .run();
            Runtime.getRuntime().removeShutdownHook(onInterrupt);
        }
    }

    private ProducerRecord<byte[], byte[]> record(LineFormat.Parts parts, List<Header> commonHeaders) {
        ProducerRecord<byte[], byte[]> record = parts.toRecord(topic);
        for (Header header : commonHeaders) {
            record = record.withHeader(header);
        }
        return record.partition() == null && partition != null ? record.withPartition(partition) : record;
    }

    private Lines open() throws IOException {
        if (input == null) {
            return new Lines(stdio().in());
        }
        try {
            return Lines.of(stdio().directory().resolve(input));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + input, e);
        }
    }

    private InputRecords.Parser parser() {
        boolean isRecords = inputFormat == InputFormat.JSONL;
        long keyOptions = Stream.of(key, keyField, keySeparator, format, isRecords ? inputFormat : null)
                .filter(way -> way != null)
                .count();
        if (keyOptions > 1) {
            throw CommandFailure.usage("of -k, --key-field, --key-separator, -f and --input-format jsonl only one can"
                    + " select the key");
        }
        if (keepPartitions && !isRecords) {
            throw CommandFailure.usage("--keep-partitions requires --input-format jsonl");
        }
        try {
            InputRecords.Parser parser = chosen();
            return tombstone ? InputRecords.emptyAsTombstone(parser) : parser;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    private InputRecords.Parser chosen() {
        if (keyField != null) {
            return InputRecords.keyField(new JsonField(keyField));
        }
        if (keySeparator != null) {
            return InputRecords.keySeparator(keySeparator);
        }
        if (format != null) {
            return LineFormat.parse(format)::read;
        }
        if (inputFormat == InputFormat.JSONL) {
            return line -> RecordLine.read(line, keepPartitions);
        }
        InputRecords.Parser whole = InputRecords.wholeLine(key);
        return inputFormat == null ? InputRecords.refusingEnvelopes(whole) : whole;
    }
}
