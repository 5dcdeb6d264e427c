package io.raftlog.tools.console.records;

import io.raftlog.client.admin.Topic;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.util.concurrent.ExecutionException;

/** The routes that read and write records. */
public final class Records {
    private static final int MAX_SEARCHES = 2;
    private static final int MAX_WRITES = 2;

    private Records() {}

    public static Section section(RecordDecoder decoder) {
        Permits searches = new Permits(MAX_SEARCHES, "searches", System::nanoTime);
        Permits writes = new Permits(MAX_WRITES, "writes", System::nanoTime);
        String records = "/topics/{topic}/records";
        String record = records + "/{partition}/{offset}";
        return Section.of(
                "",
                Route.get(records, Access.RECORDS, searches.around(request -> SearchPage.show(request, decoder))),
                Route.get(
                        records + "/rows",
                        Access.RECORDS,
                        searches.around(request -> SearchPage.moreRows(request, decoder))),
                Route.get(record, Access.RECORDS, searches.around(request -> RecordPage.show(request, decoder))),
                Route.get(record + "/download", Access.RECORDS, searches.around(RecordPage::download)),
                Route.get(
                        "/groups/{group}/dead",
                        Access.RECORDS,
                        searches.around(request -> DeadPage.show(request, decoder))),
                Route.post("/groups/{group}/retry", DeadPage::retry),
                Route.get(records + "/new", Access.CHANGE, WritePage::show),
                Route.post(records, writes.around(WritePage::write)),
                Route.get(
                        "/api" + records,
                        Access.RECORDS,
                        searches.around(request -> RecordsApi.read(request, decoder))),
                Route.post("/api" + records, writes.around(RecordsApi::write)));
    }

    /** Looks up the topic of the path. It tries the list first, because a description waits for the slowest node. */
    static Topic topic(Request request) throws ExecutionException, InterruptedException {
        String name = request.path("topic");
        for (Topic topic : request.await(request.admin().listTopics())) {
            if (topic.name().equals(name)) {
                return topic;
            }
        }
        return request.await(request.admin().describeTopic(name)).topic();
    }
}
