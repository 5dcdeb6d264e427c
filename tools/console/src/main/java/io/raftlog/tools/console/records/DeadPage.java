package io.raftlog.tools.console.records;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.group.DeadJobs;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Cells;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Plan;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The view of {@code records/dead.jte}: a page of the dead records of a queue.
 *
 * @param warning empty if there is none
 * @param next the link to the following page; empty on the last
 */
public record DeadPage(String queue, long count, String warning, List<Dead> rows, String next, boolean mayRetry) {
    /** A row of the table. */
    public record Dead(
            String topic,
            int partition,
            long offset,
            String time,
            int deliveries,
            String reason,
            Rendered key,
            Rendered value) {
        static Dead of(DeadJobs.Job job, RecordDecoder decoder) {
            RecordView record = decoder.decode(job.record()).record();
            return new Dead(
                    record.topic(),
                    record.partition(),
                    record.offset(),
                    Row.time(record.timestamp()),
                    job.deliveries(),
                    job.reason(),
                    Rendered.compact(record.key(), Row.KEY_BYTES),
                    Rendered.compact(record.value(), Row.VALUE_BYTES));
        }

        public String link() {
            return Row.link(topic, partition, offset);
        }
    }

    public String retryLink() {
        return Links.to("groups", queue, "retry");
    }

    static Response show(Request request, RecordDecoder decoder) throws Exception {
        var all = new DeadJobs.Selection(request.path("group"), null, null, null);
        DeadJobs jobs = find(request, all);
        long count = jobs.count();
        List<Dead> rows = new ArrayList<>();
        String next = jobs.read(position(request), Paging.PAGE_SIZE, job -> rows.add(Dead.of(job, decoder)))
                .map(position -> link(all.queue(), position))
                .orElse("");
        var view = new DeadPage(all.queue(), count, jobs.warning().orElse(""), rows, next, request.mayChange());
        return under(
                all,
                Response.page(
                        "Dead records",
                        "records/dead.jte",
                        view,
                        all.command("group dead").toString()));
    }

    /** Retries the record that the request names at once. To retry all, it shows a {@link Plan} first. */
    static Response retry(Request request) throws Exception {
        String queue = request.path("group");
        Optional<DeadJobs.Position> one = position(request);
        DeadJobs.Selection selection = one.map(record -> new DeadJobs.Selection(
                        queue, record.partition().topic(), record.partition().partition(), record.offset()))
                .orElse(new DeadJobs.Selection(queue, null, null, null));
        DeadJobs jobs = find(request, selection);
        long count = jobs.count();
        String back = request.access().includes(Access.RECORDS)
                ? Links.to("groups", queue, "dead")
                : Links.to("groups", queue);
        if (one.isPresent() || request.mode() == ChangeMode.APPLY) {
            return new Response.Redirect(back, "Retried " + records(jobs.retry()) + ".");
        }
        String summary =
                "This gives " + records(count) + " back to the workers, and those that die until you apply it.";
        return under(
                selection,
                Plan.of(request, summary, back)
                        .page(
                                "Retry the dead records",
                                selection.command("group retry").with("--apply").toString()));
    }

    private static String records(long count) {
        return Units.count(count) + (count == 1 ? " dead record" : " dead records");
    }

    private static DeadJobs find(Request request, DeadJobs.Selection selection) throws Exception {
        return new DeadJobs(request.client(), request.await(request.admin().groupLag(selection.queue())), selection);
    }

    private static Optional<DeadJobs.Position> position(Request request) {
        if (request.param("topic").isEmpty()) {
            return Optional.empty();
        }
        long partition = request.number("partition").orElse(-1);
        long offset = request.number("offset").orElse(-1);
        if (partition < 0 || partition > Integer.MAX_VALUE || offset < 0) {
            throw CommandFailure.usage("a topic needs a partition and an offset, neither of them negative");
        }
        return Optional.of(new DeadJobs.Position(new TopicPartition(request.param("topic"), (int) partition), offset));
    }

    private static String link(String queue, DeadJobs.Position position) {
        String link = Links.with(
                Links.to("groups", queue, "dead"), "topic", position.partition().topic());
        return Links.with(
                Links.with(link, "partition", "" + position.partition().partition()), "offset", "" + position.offset());
    }

    private static Response under(DeadJobs.Selection selection, Response.Page page) {
        return page.under("Groups", "/groups")
                .under(Cells.id(selection.queue()), Links.to("groups", selection.queue()));
    }
}
