package io.raftlog.tools.console.faults;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.report.ReportFolder;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The routes that show the reports of {@code raftlog verify}. A name in a link is only compared with the names in the
 * directory and never becomes part of a path, which rules out path traversal.
 *
 * <p>Immutable.
 */
public final class VerifyPages {
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(3);

    /**
     * A report in the list.
     *
     * @param result empty if the verdict cannot be read; the report's page says why
     */
    public record Row(String name, Instant finished, Optional<VerifyResult> result) {}

    /** The view of {@code reports.jte}. */
    public record Reports(Path directory, Paging<ReportFolder> paging, List<Row> rows) {}

    /** The view of {@code report.jte}. */
    public record Report(String name, Instant finished, VerifyResult result, String repro) {}

    private final Path directory;

    private VerifyPages(Path directory) {
        this.directory = directory;
    }

    /** @param directory the parent of the reports; it need not exist */
    public static Section section(LocalCluster cluster, Path directory) {
        var pages = new VerifyPages(directory);
        return Section.of(
                "Verify",
                Route.get("/verify", LocalAdmin.only(cluster, pages::list)),
                Route.get("/verify/{report}", LocalAdmin.only(cluster, pages::report)),
                Route.get("/verify/{report}/timeline.svg", LocalAdmin.only(cluster, pages::timeline)));
    }

    private Response list(Request request) throws IOException {
        Paging<ReportFolder> paging = Paging.of(request, ReportFolder.in(directory));
        var view = new Reports(
                directory, paging, paging.rows().stream().map(VerifyPages::row).toList());
        return Response.page("Verify", "faults/reports.jte", view, "raftlog verify")
                .every(REFRESH_INTERVAL);
    }

    private static Row row(ReportFolder folder) {
        try {
            return new Row(folder.name(), folder.finished(), Optional.of(folder.result()));
        } catch (IOException e) {
            return new Row(folder.name(), folder.finished(), Optional.empty());
        }
    }

    private Response report(Request request) throws IOException {
        ReportFolder folder = find(request);
        Report view;
        try {
            view = new Report(
                    folder.name(),
                    folder.finished(),
                    folder.result(),
                    new String(folder.read(ReportFolder.REPRO), UTF_8));
        } catch (IOException e) {
            throw unreadable(e);
        }
        String check = ShellCommand.of("verify history", folder.history().toString())
                .with("--config", folder.root().resolve("config.json"))
                .toString();
        return Response.page(folder.name(), "faults/report.jte", view, check).under("Verify", "/verify");
    }

    private Response timeline(Request request) throws IOException {
        ReportFolder folder = find(request);
        try {
            // An SVG runs no script inside <img>. The two headers protect a user who opens its URL directly.
            return new Response.Content(200, "image/svg+xml", folder.read(ReportFolder.TIMELINE))
                    .with("Content-Disposition", "attachment")
                    .with("Content-Security-Policy", "sandbox; default-src 'none'; style-src 'unsafe-inline'");
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private ReportFolder find(Request request) throws IOException {
        String name = request.path("report");
        return ReportFolder.in(directory).stream()
                .filter(folder -> folder.name().equals(name))
                .findFirst()
                .orElseThrow(() -> CommandFailure.of(
                        ErrorCode.NOT_FOUND, "there is no report " + Names.printable(name) + " in " + directory));
    }

    private static CommandFailure unreadable(IOException cause) {
        return CommandFailure.failed(
                "the report cannot be read: " + cause.getMessage(), "make a new one:  raftlog verify");
    }

    /** The class of a verdict's badge. */
    public static String tone(VerifyResult result) {
        return result.passed() ? "ok" : result.verdict().equals("invalid") ? "bad" : "warn";
    }

    public static String seconds(double seconds) {
        return Units.duration(Duration.ofNanos((long) (seconds * 1e9)));
    }
}
