package io.raftlog.tools.cli.mirror;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.MirrorLag;
import io.raftlog.model.MirrorReport;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.topic.MirrorStatus;
import io.raftlog.tools.kafka.KafkaSource;
import io.raftlog.tools.mirror.ForcedPromotion;
import io.raftlog.tools.mirror.GroupSync;
import io.raftlog.tools.mirror.Mirror;
import io.raftlog.tools.mirror.MirrorClock;
import io.raftlog.tools.mirror.MirrorMarks;
import io.raftlog.tools.mirror.MirrorStore;
import io.raftlog.tools.mirror.Promotion;
import io.raftlog.tools.mirror.Refusals;
import io.raftlog.tools.mirror.Source;
import io.raftlog.tools.mirror.TailFile;
import io.raftlog.tools.mirror.TopicSelection;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "promote",
        description =
                "End the mirroring of topics, so that they take producers. Shows what would be promoted; --apply does it.",
        footer = {
            "",
            "Stop the source's producers first. A raftlog source is fenced: its topics become mirrors of this cluster, and refuse them.",
            "The command waits until the source has been quiet for 10 s, and copies the rest.",
            "Then restart the clients with this cluster's address. Running clients keep state that is valid only on the source."
        })
final class MirrorPromote extends SourceSubcommand {
    /**
     * The result, as {@code -o json} prints it.
     *
     * @param lags the last known lag of the topics
     * @param endOffsets by topic and partition; empty unless the topics were promoted with their source
     * @param moment the consistent moment to which --force returns; empty if there is none
     * @param cuts the records of later transactions
     */
    record PromoteView(
            boolean applied,
            List<MirrorLag> lags,
            Map<String, List<Long>> endOffsets,
            Optional<Instant> moment,
            List<TailFile.Cut> cuts,
            List<String> notes) {
        List<String> lines(String next) {
            List<String> lines = new ArrayList<>();
            lines.add((applied ? "promoted " : "plan (nothing changed yet)   promote ")
                    + Units.plural(lags.size(), "topic"));
            Table ends = new Table("TOPIC", "END OFFSETS");
            endOffsets.forEach((topic, offsets) ->
                    ends.row(topic, offsets.stream().map(String::valueOf).collect(Collectors.joining(" "))));
            lines.addAll(endOffsets.isEmpty() ? MirrorStatusCommand.lines(lags) : ends.lines());
            lines.addAll(linesOf(cuts));
            notes.forEach(note -> lines.add("note: " + note));
            lines.add(applied ? "next: restart the clients with this cluster's address" : "apply:  " + next);
            return lines;
        }
    }

    /** An older moment is used only on request, because it may remove much. It counts from the last records that were copied. */
    private static final Duration MAX_MOMENT_AGE = Duration.ofMinutes(10);

    @Option(
            names = "--fence",
            description =
                    "Fail unless the source can be fenced. Default: fence a source that is known to be a raftlog.")
    boolean fence;

    @Option(names = "--force", description = "Promote without the source. The lag is lost.")
    boolean force;

    /** Where --force promotes. */
    enum At {
        MOMENT,
        END
    }

    @Option(
            names = "--at",
            paramLabel = "moment|end",
            description =
                    "With --force. moment: the transactions after the last consistent moment of a raftlog source are saved to files, and removed. end: all stays, even parts of transactions. Default: moment.")
    @Nullable
    At at;

    @Mixin
    SaveTo saveTo = new SaveTo();

    @Option(names = "--apply", description = "Promote the topics.")
    boolean apply;

    @Override
    protected ExitCode run() throws Exception {
        if (!force) {
            if (at != null) {
                throw CommandFailure.usage("--at needs --force");
            }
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
        return promoteWithoutSource(mirrored);
    }

    private ExitCode promoteWithoutSource(List<Topic> mirrored) throws Exception {
        List<MirrorLag> lags = lagsOf(mirrored);
        var promotion = new ForcedPromotion(client(), mirrored, at != At.END, MirrorClock.SYSTEM);
        long copiedMs = await(MirrorStatus.reports(admin())).values().stream()
                .mapToLong(MirrorReport::syncedMs)
                .max()
                .orElse(0);
        Duration behind =
                Duration.ofMillis(Math.max(0, copiedMs - promotion.momentMs().orElse(copiedMs)));
        if (apply && at == null && behind.compareTo(MAX_MOMENT_AGE) > 0) {
            throw CommandFailure.of(
                    ErrorCode.CHECK_FAILED,
                    "nothing is promoted, because the last consistent moment is " + Units.duration(behind)
                            + " older than the newest records",
                    "see in the plan what it removes, and choose:  --at moment  or  --at end");
        }
        ForcedPromotion.Result result = apply ? promotion.apply(saveTo.in(stdio()), this::say) : promotion.plan();
        List<String> notes = new ArrayList<>(
                List.of("the lag is the last known one; what the source has taken in that time is missing here"));
        Optional<Instant> moment =
                result.momentMs().stream().mapToObj(Instant::ofEpochMilli).findFirst();
        moment.ifPresent(time -> notes.add("transactions and their groups are as they were "
                + Units.duration(
                        Duration.ofMillis(Math.max(0, InstantSource.system().millis() - time.toEpochMilli())))
                + " ago, at the last consistent moment"));
        if (promotion.hasSeveralMoments()) {
            notes.add(
                    "the topics return to different moments, so a transaction across the topics of two mirrors may be partial");
        }
        if (!result.withoutMoment().isEmpty()) {
            notes.add("without a consistent moment, a transaction may be partial, or be processed twice, in "
                    + Mirror.names(result.withoutMoment()));
        }
        if (lags.stream().anyMatch(lag -> !lag.problems().isEmpty())) {
            notes.add(
                    "a group that writes to a stopped or delayed partition without transactions may be ahead of its output");
        }
        notes.addAll(replayNotes(result.cuts()));
        return print(new PromoteView(apply, lags, Map.of(), moment, result.cuts(), notes));
    }

    @Override
    ExitCode run(KafkaSource source) throws Exception {
        List<Topic> mirrored = mirrored(source.id() + "/");
        List<MirrorLag> lags = lagsOf(mirrored);
        Set<String> names = mirrored.stream().map(Topic::name).collect(Collectors.toSet());
        var options = new Mirror.Options(
                TopicSelection.of(names),
                Map.of(),
                0,
                Map.of(),
                Mirror.Existing.REFUSE,
                0,
                false,
                false,
                /* keepSettings= */ true);
        List<String> notes = new ArrayList<>();
        try (var mirror = new Mirror(
                client(), withRaftlog(source, notes::add), options, new MirrorProgress(this::say, System::nanoTime))) {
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
            Map<String, String> marks = mirrored.stream()
                    .collect(Collectors.toMap(Topic::name, topic -> MirrorMarks.of(client().clusterId(), topic.id())));
            boolean fences = fence || fromProfile != null || source.isRaftlog();
            if (fences && !apply) {
                source.requireFence(marks);
                notes.add("the source's topics will refuse producers, and become mirrors of this cluster");
            }
            Map<String, List<Long>> ends = new TreeMap<>();
            if (apply) {
                if (fences) {
                    source.fence(marks);
                    say(
                            "the source refuses producers; if this command fails, run it again, or undo that there with mirror promote --force");
                }
                say("waiting until the source has been quiet for " + Promotion.QUIET_PERIOD.toSeconds() + " s");
                Promotion.promote(mirror, admin(), names, fences)
                        .forEach((partition, end) -> ends.computeIfAbsent(partition.topic(), topic -> new ArrayList<>())
                                .add(end));
            }

            notes.addAll(notes(source, plan));
            return print(new PromoteView(apply, lags, ends, Optional.empty(), List.of(), notes));
        }
    }

    private List<String> notes(KafkaSource source, Mirror.Plan plan) throws Exception {
        List<String> notes = new ArrayList<>(GroupSync.repeatedJobs(plan.groups(), plan.ranges()));
        notes.addAll(GroupSync.differentSettings(admin().copies(), plan.groups()));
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
            Set<String> missing = source.topics(selection(), new Refusals()).stream()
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
        if (topics.isEmpty()) {
            sayIfPartial(visibility(ResourceType.TOPIC));
        }
        List<Topic> mirrored = await(admin().copies().topics()).stream()
                .filter(topic -> !MirrorStatus.sourceOf(topic).isEmpty()
                        && MirrorStatus.sourceOf(topic).startsWith(prefix))
                .filter(topic -> selection().includes(topic.name()))
                // The topic of an interrupted restore is incomplete, so it must be named.
                .filter(topic -> !MirrorStatus.isBeingRestored(topic) || topics.contains(topic.name()))
                .toList();
        List<String> unknown =
                selection().unmatched(mirrored.stream().map(Topic::name).collect(Collectors.toSet()));
        if (mirrored.isEmpty() || !unknown.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.NOT_FOUND,
                    (unknown.isEmpty() ? "no topic is a mirror" : Mirror.names(unknown) + " is no mirror")
                            + (prefix.isEmpty() ? "" : " of this source"),
                    "see the mirrored topics:  raftlog mirror status");
        }
        if (!mirrored.stream().allMatch(MirrorStatus::isBeingRestored)) {
            // Otherwise the source could be fenced for a promotion that is then refused.
            require(List.of(AccessCheck.onTopic(Operation.WRITE, MirrorStore.TOPIC)));
        }
        return mirrored;
    }

    private List<MirrorLag> lagsOf(List<Topic> mirrored) throws ExecutionException, InterruptedException {
        return await(MirrorStatus.of(admin(), mirrored, InstantSource.system()));
    }

    private ExitCode print(PromoteView view) {
        output().print(view, it -> it.lines(command().with("--apply").toString()));
        return ExitCode.OK;
    }
}
