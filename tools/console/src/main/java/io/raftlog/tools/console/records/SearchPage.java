package io.raftlog.tools.console.records;

import io.raftlog.client.admin.Topic;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.admin.records.ReadingRange;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.admin.search.OffsetRange;
import io.raftlog.tools.admin.search.TopicSearch;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The view of {@code records/search.jte}: the form of a search, and its first rows. The browser fetches further rows.
 *
 * @param rows null if the form is invalid
 */
public record SearchPage(
        SearchForm form,
        int partitions,
        boolean mayWrite,
        @Nullable Rows rows,
        @Nullable ErrorReport error) {
    private static final int ROWS_PER_CLICK = 100;
    private static final long BYTES_PER_CLICK = 1L << 30;

    /**
     * The view of {@code records/rows.jte}: the hits of one request, and how far the search has come.
     *
     * @param found the rows of this and all earlier requests
     * @param searched the offsets that they have passed
     * @param remaining the offsets that are left to search, or that a live tail has skipped
     * @param next the link to the following rows
     * @param continues whether the browser fetches them without a click
     */
    public record Rows(
            SearchForm form,
            List<Row> rows,
            long found,
            long searched,
            long remaining,
            List<OffsetRange> uncommitted,
            String cursor,
            String next,
            boolean continues) {
        public long hiddenOffsets() {
            return uncommitted.stream().mapToLong(OffsetRange::size).sum();
        }
    }

    static Response show(Request request, RecordDecoder decoder) throws Exception {
        Topic topic = Records.topic(request);
        SearchForm form = SearchForm.of(request, "newest");
        TopicSearch.Query query = null;
        ErrorReport error = null;
        try {
            TopicSearch.Query parsed = form.query(Instant.now());
            parsed.partitions().forEach(partition -> ReadingRange.requirePartition(topic, partition));
            query = parsed;
        } catch (CommandFailure e) {
            error = ErrorReport.of(e);
        } catch (IllegalArgumentException e) {
            error = ErrorReport.of(CommandFailure.usage(String.valueOf(e.getMessage())));
        }
        Rows rows = query == null ? null : rows(request, decoder, topic, form, query);
        var view = new SearchPage(form, topic.partitions().size(), request.mayChange(), rows, error);
        return Response.page("Records", "records/search.jte", view, error == null ? form.command(decoder.url()) : "")
                .under("Topics", "/topics")
                .under(topic.name(), Links.to("topics", topic.name()));
    }

    static Response moreRows(Request request, RecordDecoder decoder) throws Exception {
        SearchForm form = SearchForm.of(request, "newest");
        Rows rows = rows(request, decoder, Records.topic(request), form, form.query(Instant.now()));
        return new Response.Fragment(form.isLive() ? "records/tail.jte" : "records/rows.jte", rows);
    }

    /** The server is stateless, so the counts of a search are in its link, beside the cursor. */
    private static Rows rows(
            Request request, RecordDecoder decoder, Topic topic, SearchForm form, TopicSearch.Query query) {
        TopicSearch search = new TopicSearch(request.client(), topic, decoder);
        String cursor = request.param("cursor");
        int wanted = (int)
                Math.max(1, Math.min(ROWS_PER_CLICK, request.number("rows").orElse(ROWS_PER_CLICK)));
        TopicSearch.Page page = form.isLive()
                ? search.tail(query.filter(), query.partitions(), cursor, wanted)
                : search.page(query, cursor, wanted);
        List<Row> rows =
                page.hits().stream().map(hit -> Row.of(topic.name(), hit)).toList();
        String next = form.appendedTo(Links.to("topics", topic.name(), "records", "rows"));
        if (form.isLive()) {
            // What was there before the tail began is not skipped.
            long skipped = cursor.isEmpty() ? 0 : page.remaining();
            return new Rows(form, rows, rows.size(), 0, skipped, page.uncommitted(), page.cursor(), next, true);
        }

        long found = request.number("found").orElse(0) + rows.size();
        long searched = request.number("searched").orElse(0) + page.searched();
        long bytesLeft = request.number("bytes").orElse(BYTES_PER_CLICK) - page.scannedBytes();
        boolean continues = rows.size() < wanted && bytesLeft > 0 && page.searched() > 0;
        next = Links.with(Links.with(Links.with(next, "cursor", page.cursor()), "found", found), "searched", searched);
        if (continues) {
            next = Links.with(Links.with(next, "rows", wanted - rows.size()), "bytes", bytesLeft);
        }
        return new Rows(
                form, rows, found, searched, page.remaining(), page.uncommitted(), page.cursor(), next, continues);
    }
}
