package io.raftlog.tools.cli.mirror;

import io.raftlog.client.admin.Topic;
import io.raftlog.model.MirrorLag;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.topic.MirrorStatus;
import io.raftlog.tools.kafka.KafkaSource;
import io.raftlog.tools.mirror.Mirror;
import io.raftlog.tools.mirror.MirrorClock;
import io.raftlog.tools.mirror.Promotion;
import io.raftlog.tools.mirror.Refusals;
import io.raftlog.tools.mirror.Source;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "promote",
        description =
                "End the mirroring of topics, so that they take producers. Shows what would be promoted; --apply does it.",
        footer = {
            "",
            "Stop the source's producers first. The command waits until the source has been quiet for 10 s, and copies the rest.",
            "Then restart the clients with this cluster's address. Running clients keep state that is valid only on the source."
        })
final class MirrorPromote extends SourceSubcommand {
    /**
     * The result, as {@code -o json} prints it.
     *
     * @param lags the last known lag of the topics
     * @param endOffsets by topic and partition; empty unless the topics were promoted with their source
     */
    record PromoteView(boolean applied, List<MirrorLag> lags, Map<String, List<Long>> endOffsets, List<String> notes) {
        List<String> lines(String next) {
            List<String> lines = new ArrayList<>();
            lines.add((applied ? "promoted " : "plan (nothing changed yet)   promote ")
                    + Units.plural(lags.size(), "topic"));
            Table ends = new Table("TOPIC", "END OFFSETS");
            endOffsets.forEach((topic, offsets) ->
                    ends.row(topic, offsets.stream().map(String::valueOf).collect(Collectors.joining(" "))));
            lines.addAll(endOffsets.isEmpty() ? MirrorStatusCommand.lines(lags) : ends.lines());
            notes.forEach(note -> lines.add("note: " + note));
            lines.add(applied ? "next: restart the clients with this cluster's address" : "apply:  " + next);
            return lines;
        }
    }

    @Option(
            names = "--fence",
            description =
                    "First make the topics of a raftlog source refuse producers. They become mirrors of this cluster.")
    boolean fence;

    @Option(
            names = "--force",
            description = "Promote without the source. The lag is lost, and transactions may be partial.")
    boolean force;

    @Option(names = "--apply", description = "Promote the topics.")
    boolean apply;

    @Override
    protected ExitCode run() throws Exception {
        if (!force) {
            if (from == null) {
                throw CommandFailure.usage(
                        "--from is missing",
                        "name the source's brokers:  --from kafka1:9092",
                        "or promote without the source:  --force");
            }
            return super.run();
        }
        if (fence || from != null) {
            throw CommandFailure.usage("--force does not reach the source, so leave out --from and --fence");
        }
        List<Topic> mirrored = mirrored("");
        Set<String> sources = mirrored.stream()
                .map(topic -> MirrorStatus.sourceOf(topic).split("/", 2)[0])
                .collect(Collectors.toCollection(TreeSet::new));
        if (topics.isEmpty() && sources.size() > 1) {
            throw CommandFailure.usage(
                    "the mirrored topics have several sources: " + Mirror.names(sources),
                    "name the topics with --topic; see them:  raftlog mirror status");
        }
        List<MirrorLag> lags = lagsOf(mirrored);
        if (apply) {
            Promotion.unmark(admin(), mirrored.stream().map(Topic::name).toList(), MirrorClock.SYSTEM, this::say);
        }
        List<String> notes = new ArrayList<>(List.of(
                "the lag is the last known one; what the source has taken in that time is missing here",
                "the offsets of all groups are as far behind as the slowest topic"));
        if (lags.stream().anyMatch(lag -> lag.stopped() > 0)) {
            notes.add("a group that writes to a stopped partition may be ahead of its output");
        }
        return print(new PromoteView(apply, lags, Map.of(), notes));
    }

    @Override
    ExitCode run(KafkaSource source) throws Exception {
        List<Topic> mirrored = mirrored(source.id() + "/");
        List<MirrorLag> lags = lagsOf(mirrored);
        Set<String> names = mirrored.stream().map(Topic::name).collect(Collectors.toSet());
        var options = new Mirror.Options(
                names, Map.of(), 0, Map.of(), Mirror.Existing.REFUSE, 0, false, false, /* keepSettings= */ true);
        try (var mirror = new Mirror(client(), source, options, new MirrorProgress(this::say, System::nanoTime))) {
            var refusals = new Refusals();
            Mirror.Plan plan = mirror.plan(refusals);
            requireComplete(refusals, "nothing is promoted, because these parts cannot be copied");
            Set<String> gone = new TreeSet<>(names);
            plan.topics().forEach(topic -> gone.remove(topic.name()));
            if (!gone.isEmpty()) {
                throw CommandFailure.of(
                        ErrorCode.CHECK_FAILED,
                        "nothing is promoted, because the source no longer has the original of " + Mirror.names(gone),
                        "promote the other topics with --topic, or these as they are with --force");
            }
            Map<String, List<Long>> ends = new TreeMap<>();
            if (apply) {
                if (fence) {
                    source.fence(mirrored.stream()
                            .collect(Collectors.toMap(
                                    Topic::name, topic -> client().clusterId() + "/" + KafkaSource.idOf(topic.id()))));
                    say(
                            "the source refuses producers; if this command fails, run it again, or undo that there with mirror promote --force");
                }
                say("waiting until the source has been quiet for " + Promotion.QUIET_PERIOD.toSeconds() + " s");
                Promotion.promote(mirror, admin(), names, fence)
                        .forEach((partition, end) -> ends.computeIfAbsent(partition.topic(), topic -> new ArrayList<>())
                                .add(end));
            }
            return print(new PromoteView(apply, lags, ends, notes(source, plan)));
        }
    }

    private List<String> notes(KafkaSource source, Mirror.Plan plan) throws Exception {
        List<String> notes = new ArrayList<>();
        List<String> active = plan.groups().stream()
                .filter(Source.Group::active)
                .map(Source.Group::id)
                .toList();
        if (!active.isEmpty()) {
            notes.add(
                    "these groups have members on the source, and what they commit after the promotion is not copied: "
                            + Mirror.names(active));
        }
        if (topics.isEmpty()) {
            Set<String> missing = source.topics(Set.of(), new Refusals()).stream()
                    .map(Source.Topic::name)
                    .collect(Collectors.toCollection(TreeSet::new));
            await(admin().listTopics()).forEach(topic -> missing.remove(topic.name()));
            if (!missing.isEmpty()) {
                notes.add("these topics of the source are not on this cluster: " + Mirror.names(missing));
            }
        }
        return notes;
    }

    /** The topics to promote, among those whose {@code mirror.source} has this prefix. */
    private List<Topic> mirrored(String prefix) throws ExecutionException, InterruptedException {
        List<Topic> mirrored = await(admin().copies().topics()).stream()
                .filter(topic -> !MirrorStatus.sourceOf(topic).isEmpty()
                        && MirrorStatus.sourceOf(topic).startsWith(prefix))
                .filter(topic -> topics.isEmpty() || topics.contains(topic.name()))
                .toList();
        Set<String> unknown = new TreeSet<>(topics);
        mirrored.forEach(topic -> unknown.remove(topic.name()));
        if (mirrored.isEmpty() || !unknown.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.NOT_FOUND,
                    (unknown.isEmpty() ? "no topic is a mirror" : Mirror.names(unknown) + " is no mirror")
                            + (prefix.isEmpty() ? "" : " of this source"),
                    "see the mirrored topics:  raftlog mirror status");
        }
        return mirrored;
    }

    private List<MirrorLag> lagsOf(List<Topic> mirrored) throws ExecutionException, InterruptedException {
        return await(MirrorStatus.of(admin(), mirrored, InstantSource.system()));
    }

    private ExitCode print(PromoteView view) {
        output().print(view, it -> it.lines(command() + " --apply"));
        return ExitCode.OK;
    }
}
