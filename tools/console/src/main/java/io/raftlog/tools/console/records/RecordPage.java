package io.raftlog.tools.console.records;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.schema.Decoded;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.admin.search.Hit;
import io.raftlog.tools.admin.search.OffsetRange;
import io.raftlog.tools.admin.search.Order;
import io.raftlog.tools.admin.search.RecordFilter;
import io.raftlog.tools.admin.search.TopicSearch;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The view of {@code records/record.jte}: one offset of a partition.
 *
 * @param readable the readable offsets of the partition
 * @param record null if the offset has no record that can be shown
 * @param absence why it has none; empty if it has one
 * @param nextOffset the offset that "next" leads to
 */
public record RecordPage(
        String topic,
        OffsetRange readable,
        long offset,
        @Nullable Shown record,
        String absence,
        long nextOffset) {
    private static final String GAP =
            "Compaction has removed the record at this offset, or its transaction was aborted,"
                    + " or the offset is a transaction marker.";

    public record Shown(
            String time,
            long timestamp,
            int leaderEpoch,
            Rendered key,
            Rendered value,
            List<Header> headers,
            String decoding) {
        static Shown of(Decoded decoded) {
            RecordView record = decoded.record();
            int headerBytes = Rendered.MAX_BYTES / Math.max(1, record.headers().size());
            return new Shown(
                    Row.time(record.timestamp()),
                    record.timestamp(),
                    record.leaderEpoch(),
                    Rendered.full(record.key()),
                    Rendered.full(record.value()),
                    record.headers().stream()
                            .map(header -> new Header(
                                    Names.printable(header.key()), Rendered.compact(header.value(), headerBytes)))
                            .toList(),
                    decoded.outcome() == Decoded.Outcome.DECODED
                            ? "The value is decoded by its schema. Download has the stored bytes."
                            : decoded.problem().isEmpty()
                                    ? ""
                                    : "The value is not decoded: " + decoded.problem() + ".");
        }
    }

    public record Header(String key, Rendered value) {}

    /** @param next the first hit at or after the offset, if one read finds it */
    private record Lookup(OffsetRange readable, long offset, Optional<Hit> next) {
        Optional<Hit> hit() {
            return next.filter(hit -> hit.offsets().from() == offset);
        }

        Optional<Decoded> record() {
            return hit().filter(Hit.Match.class::isInstance).map(hit -> ((Hit.Match) hit).decoded());
        }

        String absence() {
            return hit().map(
                            hit -> hit instanceof Hit.Skipped skipped ? "This record is " + skipped.reason() + "." : "")
                    .orElse(GAP);
        }
    }

    public String link(long other) {
        return Row.link(topic, readable.partition(), other);
    }

    /** The link to the list of this record and those after it. */
    public String listLink() {
        return new SearchForm(topic, "", "" + readable.partition(), "" + offset, "", "oldest").link();
    }

    static Response show(Request request, RecordDecoder decoder) throws Exception {
        String topic = request.path("topic");
        Lookup found = lookUp(request, decoder);
        int partition = found.readable().partition();
        long offset = found.offset();
        var view = new RecordPage(
                topic,
                found.readable(),
                offset,
                found.record().map(Shown::of).orElse(null),
                found.absence(),
                Math.max(
                        offset + 1,
                        found.next().map(hit -> hit.offsets().from()).orElse(0L)));
        String command = ShellCommand.of("consume", topic)
                .with("-p", partition)
                .with("--from", offset)
                .with("--to", offset + 1)
                .with("-o", "json")
                .toString();
        return Response.page(topic + "/" + partition + "@" + offset, "records/record.jte", view, command)
                .under("Topics", "/topics")
                .under(topic, Links.to("topics", topic))
                .under("Records", Links.to("topics", topic, "records"));
    }

    /** Sends the value, or with {@code part=key} the key, as an attachment. A browser must never interpret it. */
    static Response download(Request request) throws Exception {
        Lookup found = lookUp(request, RecordDecoder.NONE);
        RecordView record = found.record()
                .map(Decoded::record)
                .orElseThrow(() -> CommandFailure.of(ErrorCode.NOT_FOUND, found.absence()));
        String part = request.param("part").equals("key") ? "key" : "value";
        byte[] bytes = part.equals("key") ? record.key() : record.value();
        if (bytes == null) {
            throw CommandFailure.of(ErrorCode.NOT_FOUND, "the record has no " + part);
        }
        String name = Names.fileName(record.topic()) + "-" + record.partition() + "-" + record.offset() + "." + part;
        return new Response.Streamed(
                "application/octet-stream",
                Map.of("Content-Disposition", "attachment; filename=\"" + name + "\""),
                out -> out.write(bytes));
    }

    private static Lookup lookUp(Request request, RecordDecoder decoder) throws Exception {
        int partition = request.pathInt("partition");
        long offset = request.pathLong("offset");
        TopicSearch search = new TopicSearch(request.client(), Records.topic(request), decoder);
        OffsetRange readable = search.offsets(partition);
        if (!readable.contains(offset)) {
            throw CommandFailure.of(
                    ErrorCode.NOT_FOUND,
                    "partition " + partition + " has no record at offset " + offset,
                    offset < readable.from()
                            ? "the partition begins at offset " + readable.from() + "; earlier records are deleted"
                            : "the partition ends before offset " + readable.to()
                                    + "; later records are not written yet, or wait for an open transaction");
        }
        var query = new TopicSearch.Query(
                RecordFilter.parse(""),
                List.of(partition),
                new LogPosition.Offset(offset),
                new LogPosition.End(),
                Order.OLDEST_FIRST);
        TopicSearch.Page page = search.page(query, "", 1);
        if (page.searched() == 0) {
            throw CommandFailure.of(ErrorCode.READ_UNAVAILABLE, "the leader has not sent the record", "try again");
        }
        return new Lookup(readable, offset, page.hits().stream().findFirst());
    }
}
