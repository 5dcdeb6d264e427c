package io.raftlog.tools.console;

import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.console.groups.GroupList;
import io.raftlog.tools.console.nodes.NodePages;
import io.raftlog.tools.console.overview.Overview;
import io.raftlog.tools.console.raft.RaftPage;
import io.raftlog.tools.console.records.Records;
import io.raftlog.tools.console.topics.TopicList;
import io.raftlog.tools.console.transactions.TransactionList;
import io.raftlog.tools.console.users.UserPages;
import io.raftlog.tools.console.web.Section;
import java.util.ArrayList;
import java.util.List;

/** The pages of the console. */
public final class Console {
    private Console() {}

    /** Returns the sections that every console has, in the order of the navigation. Each server needs its own. */
    public static List<Section> sections(RecordDecoder decoder) {
        List<Section> sections = new ArrayList<>();
        sections.add(Overview.section());
        sections.add(RaftPage.section());

        sections.add(TopicList.section());

        sections.add(Records.section(decoder));

        sections.add(GroupList.section());
        sections.add(TransactionList.section());

        sections.add(NodePages.section());

        sections.add(UserPages.section());
        return sections;
    }
}
