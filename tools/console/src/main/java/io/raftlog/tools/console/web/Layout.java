package io.raftlog.tools.console.web;

import gg.jte.Content;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import java.util.List;
import java.util.Optional;

/**
 * The view of {@code layout.jte}, which surrounds every page.
 *
 * @param sections the navigation; empty before a login
 * @param cluster empty if it is not known yet; the page then asks for it at once
 * @param user empty without a login
 * @param caveat what the user's rules may leave out of any page; may be empty
 * @param message what the last change did; may be empty
 * @param url the path and query to poll
 * @param peers this page on other nodes' consoles. The style sheet shows them while the page is stale or the cluster unhealthy
 */
public record Layout(
        Response.Page page,
        Content content,
        List<Section> sections,
        Optional<ClusterSnapshot> cluster,
        String user,
        Access access,
        String caveat,
        String message,
        String url,
        List<Response.Link> peers) {
    /** Pages that do not refresh still poll the health in the header. */
    static final String STATUS_PATH = "/status";

    private static final long STATUS_INTERVAL_MS = 2_000;

    public boolean isCurrent(Section section) {
        String path = url.split("\\?", 2)[0];
        return path.equals(section.path()) || path.startsWith(section.path() + "/");
    }

    public String pollUrl() {
        return page.refresh().isZero() ? STATUS_PATH : url;
    }

    public String pollTrigger() {
        return (cluster.isEmpty() ? "load, " : "") + "every "
                + (page.refresh().isZero() ? STATUS_INTERVAL_MS : page.refresh().toMillis()) + "ms";
    }
}
