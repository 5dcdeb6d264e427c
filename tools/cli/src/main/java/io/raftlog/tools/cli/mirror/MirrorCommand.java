package io.raftlog.tools.cli.mirror;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.SecurityMode;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.topic.MirrorStatus;
import io.raftlog.tools.cli.command.Size;
import io.raftlog.tools.kafka.KafkaSource;
import io.raftlog.tools.mirror.AccessSync;
import io.raftlog.tools.mirror.Adoption;
import io.raftlog.tools.mirror.GroupSync;
import io.raftlog.tools.mirror.Mirror;
import io.raftlog.tools.mirror.MirrorClock;
import io.raftlog.tools.mirror.MirrorStore;
import io.raftlog.tools.mirror.Refusals;
import io.raftlog.tools.mirror.Source;
import io.raftlog.tools.mirror.TailFile;
import io.raftlog.tools.mirror.TopicPlan;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "mirror",
        description =
                "Copy a Kafka or another raftlog to this cluster, with the same offsets. Shows the plan; --apply follows the source until stopped.",
        footer = {
            "",
            "Mirrored topics can be read, and refuse producers until they are promoted. The command never writes to Kafka.",
            "It keeps its state on this cluster, so it may be killed at any time, and two may run at once.",
            "",
            "Then:  raftlog mirror status     raftlog mirror compare --from ..     raftlog mirror promote --from .."
        },
        subcommands = {MirrorStatusCommand.class, MirrorCompare.class, MirrorPromote.class})
public final class MirrorCommand extends SourceSubcommand {
    /**
     * The plan, as {@code -o json} prints it.
     *
     * @param access the changes of ACLs, quotas and users
     * @param cuts the records that --adopt cuts off
     * @param notes what is left out or changed
     */
    record PlanView(
            boolean applied,
            String source,
            List<Row> topics,
            List<String> groups,
            List<String> access,
            List<TailFile.Cut> cuts,
            List<String> notes) {
        /** @param offsets the offsets that the source has; markers and removed records count too */
        record Row(
                String name, int partitions, int replicas, long offsets, String action, Map<String, String> configs) {}

        List<String> lines(String next) {
            List<String> lines = new ArrayList<>();
            lines.add((applied ? "mirroring " : "plan (nothing changed yet)   from ") + source + " · "
                    + Units.plural(topics.size(), "topic") + " · "
                    + Units.plural(topics.stream().mapToInt(Row::partitions).sum(), "partition") + " · offsets of "
                    + Units.plural(groups.size(), "group"));
            Table table = new Table("TOPIC", "PARTITIONS", "REPLICAS", "OFFSETS", "ACTION", "SETTINGS");
            topics.forEach(topic -> table.row(
                    topic.name(),
                    topic.partitions(),
                    topic.replicas(),
                    Units.count(topic.offsets()),
                    topic.action(),
                    topic.configs().isEmpty()
                            ? null
                            : topic.configs().entrySet().stream()
                                    .map(Object::toString)
                                    .collect(Collectors.joining(" "))));
            lines.addAll(topics.isEmpty() ? List.of() : table.lines());
            lines.addAll(access);
            lines.addAll(linesOf(cuts));
            notes.forEach(note -> lines.add("note: " + note));
            if (!applied) {
                lines.add("apply:  " + next);
            }
            return lines;
        }
    }

    private static final Set<Operation> ON_TOPICS =
            EnumSet.of(Operation.READ, Operation.WRITE, Operation.DELETE, Operation.ALTER, Operation.ALTER_CONFIGS);

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            description = "A setting that all copies have in place of the source's. May be repeated.")
    Map<String, String> configs = Map.of();

    @Option(
            names = {"-r", "--replicas"},
            paramLabel = "COUNT",
            description = "Replication factor of new topics. Default: this cluster's.")
    int replicas;

    @Option(
            names = "--with-acls",
            description =
                    "Give this cluster the source's ACLs and quotas, and follow their changes. Its own users and rules stay.")
    boolean withAcls;

    @Option(
            names = "--max-rate",
            paramLabel = "SIZE",
            description = "Maximum read rate per second, such as 50MB. Default: no limit.")
    @Nullable
    Size rate;

    @Option(
            names = "--adopt",
            description =
                    "Make existing topics mirrors, as on the way back after a promotion. Records that the source lacks are saved to files, and cut off.")
    boolean adopt;

    @Mixin
    SaveTo saveTo = new SaveTo();

    @Option(
            names = "--accept-gap",
            description = "Continue after the source has deleted records or tombstones that were not copied.")
    boolean acceptGap;

    @Option(
            names = "--skip-invalid-batches",
            description = "Skip and report batches that cannot be copied. Their offsets stay unused.")
    boolean skipInvalidBatches;

    @Option(names = "--apply", description = "Copy, and follow the source until stopped.")
    boolean apply;

    @Override
    ExitCode run(KafkaSource source) throws Exception {
        if (rate != null && rate.bytes() < 1) {
            throw CommandFailure.usage("--max-rate must be above 0");
        }
        // A topic that was deleted on the source stops only its own copy.
        requireTopics(
                source,
                await(admin().copies().topics()).stream()
                        .filter(topic -> MirrorStatus.sourceOf(topic).startsWith(source.id() + "/"))
                        .map(Topic::name)
                        .toList());
        var options = new Mirror.Options(
                selection(),
                Map.of(),
                replicas,
                configs,
                adopt ? Mirror.Existing.ADOPT : Mirror.Existing.REFUSE,
                rate == null ? 0 : rate.bytes(),
                acceptGap,
                skipInvalidBatches,
                /* keepSettings= */ false);
        List<String> notes = new ArrayList<>();
        Source full = withRaftlog(source, notes::add);
        try (var mirror = new Mirror(client(), full, options, new MirrorProgress(this::say, System::nanoTime))) {
            var refusals = new Refusals();
            var accessSync = new AccessSync(client(), source.id());
            Mirror.Plan plan = mirror.plan(refusals);
            requirePermissions(plan, withAcls || full.hasMoments());
            notes.addAll(plan.notes());
            notes.addAll(GroupSync.repeatedJobs(plan.groups(), plan.ranges()));
            List<String> access = planAccess(source, mirror, accessSync, notes, refusals);
            // Any user can make a topic that is refused. That must not keep a restarted mirror from copying the rest.
            boolean resumes = apply
                    && !adopt
                    && plan.topics().stream().anyMatch(topic -> topic.action() == TopicPlan.Action.FOLLOW);
            boolean begins = resumes || (apply && (partial || refusals.isEmpty()));
            List<TailFile.Cut> cuts = adopt ? adopt(source, plan, begins, notes) : List.of();
            output().print(
                            view(begins, source, plan, access, cuts, notes),
                            view -> view.lines((apply ? command() : command().with("--apply")).toString()));
            if (!resumes) {
                requireComplete(refusals, "these parts cannot be mirrored");
            }
            if (apply) {
                Mirror.AccessTask task = each -> accessSync.apply(access(source, note -> {}), ChangeMode.APPLY, each);
                mirror.follow(withAcls ? Optional.of(task) : Optional.empty(), partial);
            }
        } catch (InterruptedException e) {
            return ExitCode.INTERRUPTED;
        }
        return ExitCode.OK;
    }

    private List<TailFile.Cut> adopt(KafkaSource source, Mirror.Plan plan, boolean applies, List<String> notes)
            throws Exception {
        var adoption = new Adoption(client(), source, source, plan, MirrorClock.SYSTEM);
        Adoption.Result result = applies ? adoption.apply(saveTo.in(stdio()), this::say) : adoption.plan();
        if (!result.copiedAgain().isEmpty()) {
            notes.add("compaction or retention has passed the common records, so these partitions are copied whole: "
                    + Mirror.names(result.copiedAgain()));
        }
        if (applies) {
            saveTo.otherFilesNote(stdio(), result.cuts()).ifPresent(notes::add);
        }
        notes.addAll(replayNotes(result.cuts()));
        List<String> compacted = plan.topics().stream()
                .filter(topic -> topic.action() == TopicPlan.Action.ADOPT
                        && topic.settings().isCompacted())
                .map(TopicPlan::name)
                .toList();
        if (!compacted.isEmpty()) {
            notes.add("a replay replaces the newer values of its keys in these compacted topics: "
                    + Mirror.names(compacted));
        }
        return result.cuts();
    }

    /** A missing permission would otherwise show only as a partition that never advances. */
    private void requirePermissions(Mirror.Plan plan, boolean usesStore)
            throws ExecutionException, InterruptedException {
        List<AccessCheck> needed = new ArrayList<>(List.of(AccessCheck.onGroup(Operation.READ, MirrorReport.GROUP)));
        needed.add(AccessCheck.onTopic(Operation.WRITE, MirrorStore.TOPIC));
        if (usesStore) {
            Stream.of(Operation.CREATE, Operation.READ)
                    .forEach(operation -> needed.add(AccessCheck.onTopic(operation, MirrorStore.TOPIC)));
        }
        for (Operation operation : ON_TOPICS) {
            if (!await(admin().security()
                    .check(AccessCheck.onAllTopics(operation))
                    .handle((allowed, denied) -> denied == null))) {
                plan.topics().forEach(topic -> needed.add(AccessCheck.onTopic(operation, topic.name())));
            }
        }
        require(needed);
    }

    private List<String> planAccess(
            KafkaSource source, Mirror mirror, AccessSync sync, List<String> notes, Refusals refusals)
            throws Exception {
        if (!withAcls) {
            notes.add("ACLs and quotas are not copied; --with-acls copies them");
            return List.of();
        }
        if (mirror.isInUse()) {
            notes.add(Mirror.ACCESS_ENDED);
            return List.of();
        }
        AccessSync.Access access = access(source, notes::add);
        AccessSync.Changes changes = sync.changes(access);
        sync.apply(access, ChangeMode.DRY_RUN, refusals);
        if (!access.hasAcls()) {
            notes.add("the source has no authorizer, so the ACLs of this cluster stay as they are");
        }
        if (!changes.kept().isEmpty()) {
            notes.add("this cluster keeps what it has of its own: " + String.join(", ", changes.kept()));
        }
        if (!changes.missingLogins().isEmpty()) {
            notes.add("passwords cannot be copied; create these users with raftlog user create: "
                    + String.join(", ", changes.missingLogins()));
        }
        SecurityMode mode = await(admin().security().whoAmI()).mode();
        if (mode != SecurityMode.ENFORCE && !access.copy().acls().isEmpty()) {
            notes.add("this cluster is in the mode " + mode.label()
                    + ", so it does not enforce ACLs; see raftlog security status");
        }
        return changes.lines();
    }

    private static PlanView view(
            boolean applied,
            Source source,
            Mirror.Plan plan,
            List<String> access,
            List<TailFile.Cut> cuts,
            List<String> notes) {
        return new PlanView(
                applied,
                source.id(),
                plan.topics().stream()
                        .map(topic -> new PlanView.Row(
                                topic.name(),
                                topic.source().partitions(),
                                topic.copy().replicationFactor(),
                                topic.source()
                                        .topicPartitions()
                                        .flatMap(partition ->
                                                Stream.ofNullable(plan.ranges().get(partition)))
                                        .mapToLong(range -> range.end() - range.start())
                                        .sum(),
                                topic.action().name().toLowerCase(Locale.ROOT),
                                topic.settings().configs()))
                        .toList(),
                plan.groups().stream().map(Source.Group::id).sorted().toList(),
                access,
                cuts,
                notes);
    }
}
