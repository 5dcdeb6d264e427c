package io.raftlog.tools.cli.topic;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.CompactionReport;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Progress;
import io.raftlog.tools.cli.output.ExitCode;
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
    private static final long LOOK_AGAIN_MS = 300;
    /** A node that was restarted has forgotten the request, and one that was behind may have compacted too little. */
    private static final long ASK_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Parameters(paramLabel = "TOPIC", description = "Its name; its cleanup.policy must include compact.")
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
    Duration patience;

    @Option(names = "--dry-run", description = "With --now: only show how far it is compacted.")
    boolean dryRun;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            CompactionReport first = ask(client, now && !dryRun);
            if (now && dryRun) {
                output().print(CompactionView.of(topic, first, first.done()), view -> withPlan(view.lines()));
                return ExitCode.OK;
            }
            CompactionReport last =
                    patience == null ? first : waitFor(client, first, System.nanoTime() + patience.toNanos());
            boolean done = isDone(last, first);
            output().print(CompactionView.of(topic, last, done), CompactionView::lines);
            return patience == null || done ? ExitCode.OK : ExitCode.CHECK_FAILED;
        }
    }

    private CompactionReport ask(RaftlogClient client, boolean withoutDelay) throws Exception {
        return await(
                withoutDelay ? client.admin().compactNow(topic) : client.admin().compaction(topic));
    }

    private boolean isDone(CompactionReport last, CompactionReport first) {
        return last.done() && (!now || last.reaches(first));
    }

    private List<String> withPlan(List<String> state) {
        List<String> lines = new ArrayList<>(state);
        lines.add("would compact " + topic + " below END (nothing changed yet)");
        return lines;
    }

    private CompactionReport waitFor(RaftlogClient client, CompactionReport first, long deadline) throws Exception {
        CompactionReport report = first;
        long total = report.replicas().stream()
                .mapToLong(CompactionReport.Replica::highWatermark)
                .sum();
        try (Progress progress = Progress.of(stdio(), topic, "offsets", total)) {
            long asked = System.nanoTime();
            while (!isDone(report, first) && System.nanoTime() < deadline) {
                Thread.sleep(LOOK_AGAIN_MS);
                boolean again = now && System.nanoTime() - asked >= ASK_AGAIN_NANOS;
                asked = again ? System.nanoTime() : asked;
                report = ask(client, again);
                progress.at(report.replicas().stream()
                        .mapToLong(CompactionReport.Replica::firstDirtyOffset)
                        .sum());
            }
        }
        return report;
    }
}
