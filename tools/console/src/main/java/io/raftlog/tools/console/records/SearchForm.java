package io.raftlog.tools.console.records;

import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.search.Order;
import io.raftlog.tools.admin.search.RecordFilter;
import io.raftlog.tools.admin.search.TopicSearch;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Request;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * The parameters of a search as they were typed. They have the names and the syntax of the options of {@code raftlog
 * consume}. An empty one has its default.
 *
 * <p>Immutable.
 *
 * @param order {@code oldest} or {@code newest}; on a page also {@code live}
 */
public record SearchForm(String topic, String where, String partition, String from, String to, String order) {
    static final String LIVE = "live";

    static SearchForm of(Request request, String defaultOrder) {
        return new SearchForm(
                request.path("topic"),
                request.param("where").strip(),
                String.join(",", request.params("partition")).replace(" ", ""),
                request.param("from").strip(),
                request.param("to").strip(),
                request.param("order").isEmpty() ? defaultOrder : request.param("order"));
    }

    public boolean isLive() {
        return order.equals(LIVE);
    }

    /** Whether the search leaves out any record. */
    public boolean isNarrowed() {
        return !(where + partition + from + to).isEmpty();
    }

    /** Throws {@link CommandFailure} or {@link IllegalArgumentException} for an invalid parameter. */
    TopicSearch.Query query(Instant now) {
        return new TopicSearch.Query(
                RecordFilter.parse(where),
                partition.isEmpty()
                        ? List.of()
                        : Stream.of(partition.split(",", -1))
                                .map(SearchForm::partition)
                                .distinct()
                                .toList(),
                LogPosition.parse(from.isEmpty() ? "start" : from, now),
                LogPosition.parse(to.isEmpty() ? "end" : to, now),
                switch (order) {
                    case "oldest" -> Order.OLDEST_FIRST;
                    case "newest", LIVE -> Order.NEWEST_FIRST;
                    default -> throw CommandFailure.usage("order must be oldest or newest");
                });
    }

    static int partition(String text) {
        if (!text.matches("\\d{1,9}")) {
            throw CommandFailure.usage("\"" + Names.printable(text) + "\" is not the number of a partition");
        }
        return Integer.parseInt(text);
    }

    /** The link to the page of this search. */
    public String link() {
        return appendedTo(Links.to("topics", topic, "records"));
    }

    String appendedTo(String path) {
        String link = Links.with(path, "where", where);
        link = Links.with(link, "partition", partition);
        link = Links.with(link, "from", from);
        link = Links.with(link, "to", to);
        return Links.with(link, "order", order);
    }

    public SearchForm withOrder(String other) {
        return new SearchForm(topic, where, partition, from, to, other);
    }

    /** The command that prints the same records, though always oldest first. */
    String command(String schemaRegistry) {
        ShellCommand command = with(ShellCommand.of("consume", topic), "--where", where);
        command = with(command, "--schema-registry", schemaRegistry);
        command = with(command, "--partition", partition);
        command = with(command, "--from", isLive() ? "end" : from);
        return with(command, "--to", isLive() ? "" : to.isEmpty() ? "end" : to).toString();
    }

    private static ShellCommand with(ShellCommand command, String option, String value) {
        return value.isEmpty() ? command : command.with(option, value);
    }
}
