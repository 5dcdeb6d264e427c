package io.raftlog.tools.console.raft;

import io.raftlog.client.admin.Election;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.cluster.RaftGroup;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;

/**
 * The view of {@code raft/page.jte}.
 *
 * @param topic the topic whose partitions are shown; empty for all groups
 */
public record RaftPage(RaftPicture picture, Paging<GroupRow> rows, String topic, String search) {
    /** With more groups than this the page refreshes less often, because each refresh reads every replica's status. */
    private static final int MANY_GROUPS = 1_000;

    public static Section section() {
        return Section.of(
                "Raft", Route.get("/raft", RaftPage::show), Route.get("/raft/elections", RaftPage::elections));
    }

    private static Response show(Request request) throws Exception {
        RaftPicture picture = RaftPicture.of(request.watch().snapshot().requireStatus());
        String topic = request.param("topic");
        String search = request.param("q").strip();
        List<RaftGroup> found = picture.groups().stream()
                .filter(group -> group.name().contains(search))
                .toList();
        List<GroupRow> rows = topic.isEmpty() ? GroupRow.of(found) : GroupRow.ofTopic(found, topic);
        var view = new RaftPage(picture, Paging.of(request, rows), topic, search);
        Duration refresh = Duration.ofMillis(picture.groups().size() > MANY_GROUPS ? 2_000 : 500);
        return topic.isEmpty()
                ? Response.page("Raft", "raft/page.jte", view, "raftlog cluster raft")
                        .every(refresh)
                : Response.page(
                                topic,
                                "raft/page.jte",
                                view,
                                ShellCommand.of("cluster raft", topic).toString())
                        .under("Raft", "/raft")
                        .every(refresh);
    }

    /** The view of {@code raft/elections.jte}. */
    public record Elections(RaftPicture picture, Paging<Election> elections) {}

    private static Response elections(Request request) throws Exception {
        RaftPicture picture = RaftPicture.of(request.watch().snapshot().requireStatus());
        List<Election> newestFirst = picture.waves().stream()
                .flatMap(wave -> wave.elections().stream())
                .sorted(Comparator.comparing(Election::time).reversed())
                .toList();
        var view = new Elections(picture, Paging.of(request, newestFirst));
        return Response.page("Elections", "raft/elections.jte", view, "raftlog cluster elections")
                .under("Raft", "/raft")
                .every(Duration.ofSeconds(1));
    }
}
