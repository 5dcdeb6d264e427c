package io.raftlog.tools.cli.mirror;

import io.raftlog.model.Acl.ResourceType;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.kafka.KafkaSource;
import io.raftlog.tools.mirror.AccessSync;
import io.raftlog.tools.mirror.Comparison;
import io.raftlog.tools.mirror.MirrorClock;
import io.raftlog.tools.mirror.Refusals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "compare",
        description =
                "Read both sides, and compare records, settings and the offsets of groups. The source may be in use.",
        footer = {"", "Of a compacted topic, the last value of each key is compared. Exit code 5 if anything differs."})
final class MirrorCompare extends SourceSubcommand {
    /** A mirror copies the offsets of groups every few seconds. */
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            description = "A setting that the mirror was told to override. May be repeated.")
    Map<String, String> configs = Map.of();

    @Option(names = "--with-acls", description = "Compare ACLs and quotas too.")
    boolean withAcls;

    @Override
    ExitCode run(KafkaSource source) throws Exception {
        requireTopics(source, List.of());
        var refusals = new Refusals();
        List<String> notes = new ArrayList<>();
        Comparison.Result records = new Comparison(
                        client(), withRaftlog(source, notes::add), source, CATCH_UP_TIMEOUT, MirrorClock.SYSTEM)
                .run(selection(), configs, refusals);
        List<String> differences = new ArrayList<>(records.differences());
        notes.addAll(records.notes());
        if (topics.isEmpty()) {
            visibility(ResourceType.TOPIC).caveat().ifPresent(notes::add);
        }
        if (withAcls) {
            AccessSync.Changes changes = new AccessSync(client(), source.id()).changes(access(source, notes::add));
            changes.lines().forEach(change -> differences.add("a mirror would " + change));
            if (!changes.kept().isEmpty()) {
                notes.add("this cluster has of its own: " + String.join(", ", changes.kept()));
            }
        }
        var result = new Comparison.Result(
                records.topics(), records.partitions(), records.records(), records.groups(), differences, notes);
        output().print(result, MirrorCompare::lines);
        requireComplete(refusals, "these parts could not be compared");
        return differences.isEmpty() ? ExitCode.OK : ExitCode.CHECK_FAILED;
    }

    private static List<String> lines(Comparison.Result result) {
        List<String> lines = new ArrayList<>();
        lines.add((result.differences().isEmpty()
                        ? "equal"
                        : Units.plural(result.differences().size(), "difference")) + "   "
                + Units.plural(result.topics(), "topic") + " · " + Units.plural(result.partitions(), "partition")
                + " · "
                + Units.count(result.records()) + " records · offsets of " + Units.plural(result.groups(), "group"));
        result.differences().forEach(difference -> lines.add("  " + difference));
        result.notes().forEach(note -> lines.add("note: " + note));
        return lines;
    }
}
