package io.raftlog.tools.cli.topic;

import io.raftlog.client.admin.CompactionReport;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "compact",
        description = "Show how far a topic is compacted, or compact it now.",
        footer = {"", "Exit code 0, or 5 if --wait ended before every replica was compacted."})
final class TopicCompact extends ChangingSubcommand {
    private static final long POLL_INTERVAL_MS = 300;
    /**
     * How often the compaction request is repeated. Repeating is needed because a node forgets the request when it
     * restarts, and a lagging replica compacts only the records that it already has.
     */
    private static final long RESEND_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Parameters(paramLabel = "TOPIC", description = "The topic; its cleanup.policy must include compact.")
    String topic;

    @Option(names = "--now", description = "Compact everything that is committed now, even if that frees little space.")
    boolean now;

    @Option(
            names = {"-w", "--wait"},
            arity = "0..1",
            fallbackValue = "10m",
            paramLabel = "DURATION",
            description = "Wait up to this long until every replica is compacted; 10m if no time is given.")
    @Nullable
    Duration waitTimeout;

    @Option(names = "--dry-run", description = "With --now: only show how far it is compacted.")
    boolean dryRun;

    @Override
    protected ExitCode run() throws Exception {
        CompactionReport first = request(now && !dryRun);
        if (now && dryRun) {
            output().print(CompactionView.of(topic, first, first.done()), view -> withPlan(view.lines()));
            return ExitCode.OK;
        }
        CompactionReport last =
                waitTimeout == null ? first : awaitDone(first, System.nanoTime() + waitTimeout.toNanos());
        boolean done = isDone(last, first);
        output().print(CompactionView.of(topic, last, done), CompactionView::lines);
        return waitTimeout == null || done ? ExitCode.OK : ExitCode.CHECK_FAILED;
    }

    private CompactionReport request(boolean compactNow) throws Exception {
        return await(compactNow ? admin().compactNow(topic) : admin().compaction(topic));
    }

    private boolean isDone(CompactionReport last, CompactionReport first) {
        return last.done() && (!now || last.reaches(first));
    }

    private List<String> withPlan(List<String> state) {
        List<String> lines = new ArrayList<>(state);
        lines.add("would compact " + topic + " below END (nothing changed yet)");
        return lines;
    }

    private CompactionReport awaitDone(CompactionReport first, long deadline) throws Exception {
        CompactionReport report = first;
        long total = report.replicas().stream()
                .mapToLong(CompactionReport.Replica::highWatermark)
                .sum();
        try (Progress progress = Progress.of(stdio(), topic, "offsets", total)) {
            long lastSentNanos = System.nanoTime();
            while (!isDone(report, first) && System.nanoTime() < deadline) {
                Thread.sleep(POLL_INTERVAL_MS);
                boolean resend = now && System.nanoTime() - lastSentNanos >= RESEND_INTERVAL_NANOS;
                lastSentNanos = resend ? System.nanoTime() : lastSentNanos;
                report = request(resend);
                progress.at(report.replicas().stream()
                        .mapToLong(CompactionReport.Replica::firstDirtyOffset)
                        .sum());
            }
        }
        return report;
    }
}
