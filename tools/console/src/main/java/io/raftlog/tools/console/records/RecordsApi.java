package io.raftlog.tools.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.Serdes;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.common.Futures;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.admin.records.RecordLine;
import io.raftlog.tools.admin.records.RecordPrinter;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.admin.search.Hit;
import io.raftlog.tools.admin.search.OffsetRange;
import io.raftlog.tools.admin.search.TopicSearch;
import io.raftlog.tools.console.web.Exchange;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Reads and writes records over HTTP, in the format of {@code consume -o jsonl}. */
final class RecordsApi {
    private static final String JSONL = "application/x-ndjson";
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_RECORDS = 10_000;

    /** Encoding a record as JSON takes several times its size. */
    private static final int MAX_RECORD_BYTES = 4 << 20;

    private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(15);

    /** The line for offsets that were not read. It has no value, so {@code produce} refuses it. */
    private record Skipped(String topic, int partition, long offset, long skipped, String reason) {}

    private record Written(String outcome, int partition, long offset) {}

    /** @param outcome {@code refused} if the record was not written, {@code unknown} if it may have been */
    private record Failed(String outcome, String code, String message) {}

    private RecordsApi() {}

    static Response read(Request request, RecordDecoder decoder) throws Exception {
        requireOnly(request, List.of("where", "partition", "from", "to", "order", "limit", "cursor"));
        SearchForm form = SearchForm.of(request, "oldest");
        long limit = request.number("limit").orElse(DEFAULT_LIMIT);
        if (limit < 1 || limit > MAX_RECORDS) {
            throw CommandFailure.usage("limit must be from 1 to " + MAX_RECORDS, "read on with the cursor");
        } else if (form.isLive()) {
            throw CommandFailure.usage("order must be oldest or newest", "to follow a topic, repeat with the cursor");
        }
        TopicSearch.Page page = new TopicSearch(request.client(), Records.topic(request), decoder, MAX_RECORD_BYTES)
                .page(form.query(Instant.now()), request.param("cursor"), (int) limit);
        return new Response.Streamed(
                JSONL, Map.of("Raftlog-Cursor", page.cursor(), "Raftlog-Remaining", "" + page.remaining()), out -> {
                    Writer lines = new OutputStreamWriter(out, UTF_8);
                    for (Hit hit : page.hits()) {
                        Json.writeLine(line(form.topic(), hit), lines);
                    }
                    lines.flush();
                });
    }

    private static Object line(String topic, Hit hit) {
        OffsetRange offsets = hit.offsets();
        return hit instanceof Hit.Skipped skipped
                ? new Skipped(topic, offsets.partition(), offsets.from(), offsets.size(), skipped.reason())
                : RecordPrinter.Envelope.of(((Hit.Match) hit).record());
    }

    /** Responds with one line for each record. The status is that of the first failure, so that no caller overlooks it. */
    static Response write(Request request) throws Exception {
        requireOnly(request, List.of("keep-partitions"));
        boolean keepPartitions = switch (request.param("keep-partitions")) {
            case "true" -> true;
            case "false", "" -> false;
            default -> throw CommandFailure.usage("keep-partitions must be true or false");
        };
        var records = parse(request.body(), Records.topic(request).name(), keepPartitions);
        StringBuilder lines = new StringBuilder();
        int status = 200;
        for (CompletableFuture<RecordMetadata> result : send(request.client(), records)) {
            Object line;
            try {
                line = new Written(
                        "written", result.get().partition(), result.get().offset());
            } catch (ExecutionException e) {
                boolean refused = Futures.cause(e) instanceof RaftlogException failure && failure.definite();
                ErrorReport error = ErrorReport.of(e);
                line = new Failed(refused ? "refused" : "unknown", error.code(), error.message());
                status = status == 200 ? Exchange.status(error) : status;
            }
            lines.append(Json.line(line)).append('\n');
        }
        return new Response.Content(status, JSONL, lines.toString().getBytes(UTF_8));
    }

    /** Parses all lines before any is sent, so that an invalid request has no effect. */
    private static List<ProducerRecord<byte[], byte[]>> parse(byte[] body, String topic, boolean keepPartitions) {
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (int start = 0, end = 0; start < body.length; start = ++end) {
            while (end < body.length && body[end] != '\n') {
                end++;
            }
            if (records.size() == MAX_RECORDS) {
                throw CommandFailure.usage(
                        "the body has more than " + Units.count(MAX_RECORDS) + " lines; nothing was written",
                        "send fewer at a time");
            }
            try {
                records.add(RecordLine.read(Arrays.copyOfRange(body, start, end), keepPartitions)
                        .toRecord(topic));
            } catch (IllegalArgumentException e) {
                throw invalidBody("line " + (records.size() + 1) + " " + e.getMessage());
            }
        }
        if (records.isEmpty()) {
            throw invalidBody("the body is empty");
        }
        return records;
    }

    private static CommandFailure invalidBody(String reason) {
        return CommandFailure.usage(
                reason + "; nothing was written",
                "send one record on each line, such as {\"key\":\"ann\",\"value\":\"2 teas\"}",
                "send a file with curl --data-binary @FILE, because -d removes its line feeds");
    }

    /** Sends the records, and returns their results once all are complete. */
    static List<CompletableFuture<RecordMetadata>> send(
            RaftlogClient client, List<ProducerRecord<byte[], byte[]>> records) {
        long deadline = System.nanoTime() + DELIVERY_TIMEOUT.toNanos();
        List<CompletableFuture<RecordMetadata>> results = new ArrayList<>();
        try (Producer<byte[], byte[]> producer = client.producer(Serdes.bytes(), Serdes.bytes())
                .deliveryTimeout(DELIVERY_TIMEOUT)
                .maxBlock(DELIVERY_TIMEOUT)
                .build()) {
            for (ProducerRecord<byte[], byte[]> record : records) {
                // Each call may block if the cluster is down, so the request needs a deadline of its own.
                results.add(
                        System.nanoTime() - deadline < 0
                                ? producer.send(record)
                                : CompletableFuture.failedFuture(new RefusedException(
                                        Refusal.of(ErrorCode.NOT_SENT, "the earlier records took too long"))));
            }
        }
        return results;
    }

    private static void requireOnly(Request request, List<String> known) {
        for (String name : request.parameters().keySet()) {
            if (!known.contains(name)) {
                throw CommandFailure.usage(
                        "there is no parameter \"" + Names.printable(name) + "\"",
                        "known are: " + String.join(", ", known));
            }
        }
    }
}
