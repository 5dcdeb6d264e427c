package io.raftlog.tools.mirror;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicChange;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.topic.MirrorStatus;
import io.raftlog.tools.mirror.TopicPlan.Action;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Gives the target the topics of the source, with their partitions and settings. It never deletes a topic.
 *
 * <p>Confined to one thread.
 */
final class TopicSync {
    /**
     * The topics of one round.
     *
     * @param orphans the mirrored topics whose source is gone, each with the reason
     * @param anyPromoted whether a topic of the source takes producers on the target. One that the source has deleted counts only if no
     *     topic is mirrored any more, because a standby may keep such a topic
     * @param onlyOnTarget the selected topics that the source lacks, and that are no mirrors
     */
    record Plans(List<TopicPlan> topics, Map<Topic, String> orphans, boolean anyPromoted, List<String> onlyOnTarget) {}

    private final RaftlogClient client;
    private final String sourceId;
    private final boolean isLive;
    private final Mirror.Options options;

    TopicSync(RaftlogClient client, String sourceId, boolean isLive, Mirror.Options options) {
        this.isLive = isLive;
        this.client = client;
        this.sourceId = sourceId;
        this.options = options;
    }

    private boolean isOfSource(String mark) {
        return mark.startsWith(sourceId + "/");
    }

    /**
     * Decides what happens to each topic, and changes nothing. A topic that is refused is left out.
     *
     * @param complete whether {@code topics} lacks none that exists
     * @param existing what happens to a topic that is no mirror
     */
    Plans plan(
            List<Source.Topic> topics,
            boolean complete,
            Mirror.Existing existing,
            Map<PartitionId, MirrorReport> reports,
            Refusals refusals)
            throws Exception {
        Map<String, Topic> copies = new TreeMap<>();
        Workers.await(client.admin().copies().topics()).forEach(copy -> copies.put(copy.name(), copy));
        Map<String, TopicPlan> plans = new TreeMap<>();
        Map<Topic, String> orphans = new LinkedHashMap<>();
        List<Source.Topic> missing = new ArrayList<>();
        boolean anyPromoted = false;
        for (Source.Topic topic : topics) {
            Topic copy = copies.remove(nameOf(topic));
            String mark = copy == null ? "" : MirrorMarks.withoutSuffix(copy);
            // Between a fence and the promotion, each side is a mirror of the other.
            if (isMirrorOfTarget(topic) && !mark.equals(markOf(topic))) {
                anyPromoted |= copy != null && mark.isEmpty() && isMirrorOf(topic, copy);
                continue;
            }
            if (copy == null) {
                missing.add(topic);
            } else if (isOfSource(mark) && !mark.equals(markOf(topic))) {
                orphans.put(copy, "was deleted and created again on the source");
            } else {
                action(topic, copy, existing, reports, refusals)
                        .ifPresent(action -> plans.put(copy.name(), plan(topic, action, copy)));
            }
        }
        copies.values().stream()
                .filter(copy -> complete
                        && isOfSource(MirrorStatus.sourceOf(copy))
                        && options.topics().includes(copy.name()))
                .forEach(copy -> orphans.put(copy, "was deleted on the source"));
        Map<Source.Topic, Topic> created = refusals.attemptAll(
                missing,
                topic -> "topic " + topic.name(),
                topic -> client.admin().createTopic(newTopic(topic), ChangeMode.DRY_RUN));
        created.forEach((topic, copy) -> plans.put(copy.name(), plan(topic, Action.CREATE, copy)));
        if (created.size() < missing.size()) {
            refusals.advise("--config KEY=VALUE gives the topics another setting");
        }
        anyPromoted |= plans.values().stream().anyMatch(plan -> plan.action() == Action.PROMOTED)
                || (plans.values().stream().allMatch(plan -> plan.action() == Action.CREATE)
                        && copies.values().stream()
                                .anyMatch(
                                        copy -> options.topics().includes(copy.name()) && wasPromoted(copy, reports)));
        return new Plans(
                List.copyOf(plans.values()),
                orphans,
                anyPromoted,
                copies.values().stream()
                        .filter(copy -> complete && MirrorStatus.sourceOf(copy).isEmpty())
                        .map(Topic::name)
                        .filter(name ->
                                !name.startsWith("__") && options.topics().includes(name))
                        .toList());
    }

    private Optional<Action> action(
            Source.Topic topic,
            Topic copy,
            Mirror.Existing existing,
            Map<PartitionId, MirrorReport> reports,
            Refusals refusals) {
        String mark = MirrorStatus.sourceOf(copy);
        String refusal;
        if (copy.hidesConfigs()) {
            refusal = "hides its settings from this user";
        } else if (mark.equals(markOf(topic) + MirrorMarks.PROMOTING)
                || (mark.equals(markOf(topic) + MirrorMarks.ADOPTING) && existing != Mirror.Existing.ADOPT)) {
            boolean isPromoting = mark.endsWith(MirrorMarks.PROMOTING);
            refusals.add(
                    "topic " + copy.name() + ": its " + (isPromoting ? "promotion" : "adoption")
                            + " is running, or was interrupted",
                    "complete it with " + (isPromoting ? "mirror promote --force" : "--adopt"));
            return Optional.empty();
        } else if (mark.equals(markOf(topic) + MirrorMarks.ADOPTING)) {
            return Optional.of(Action.ADOPT);
        } else if (mark.equals(markOf(topic))) {
            if (copy.partitions().size() > topic.partitions()) {
                refusals.add(
                        "topic " + copy.name() + " has " + copy.partitions().size() + " partitions on the target, and "
                                + topic.partitions() + " on the source",
                        "add partitions on the source, or delete the copy:  "
                                + ShellCommand.of("topic delete", copy.name()));
            }
            boolean hasStopped = copy.partitions().stream()
                    .map(partition -> reports.get(new PartitionId(copy.id(), partition.partition())))
                    .anyMatch(last -> last != null && last.stopped());
            return Optional.of(
                    existing == Mirror.Existing.ADOPT
                                    && hasStopped
                                    && copy.partitions().size() <= topic.partitions()
                            ? Action.ADOPT
                            : Action.FOLLOW);
        } else if (!mark.isEmpty()) {
            refusal = "is a mirror of " + mark;
        } else if (existing == Mirror.Existing.REFUSE && wasPromoted(copy, reports)) {
            return Optional.of(Action.PROMOTED);
        } else if (options.existing() == Mirror.Existing.ADOPT
                && copy.partitions().size() > topic.partitions()) {
            // Deleting the topic would lose the records that an adoption is there to save.
            refusals.add(
                    "topic " + copy.name() + ": it has " + copy.partitions().size() + " partitions here, and only "
                            + topic.partitions() + " on the source",
                    "add the missing partitions on the source, and run this again");
            return Optional.empty();
        } else if (existing == Mirror.Existing.REFUSE) {
            refusal = "is no mirror of this source";
            refusals.advise("--adopt makes it a mirror, and saves the records that the source lacks to files");
        } else if (copy.partitions().size() > topic.partitions()
                || (existing == Mirror.Existing.CHECK && copy.partitions().size() < topic.partitions())) {
            refusal = "has " + copy.partitions().size() + " partitions instead of " + topic.partitions();
        } else {
            return Optional.of(existing == Mirror.Existing.ADOPT ? Action.ADOPT : Action.CHECK);
        }
        refusals.add(
                "topic " + copy.name() + ": " + ErrorCode.TOPIC_EXISTS.label() + " it exists on the target, and "
                        + refusal,
                "choose other topics with --topic, or delete it there:  "
                        + ShellCommand.of("topic delete", copy.name()));
        return Optional.empty();
    }

    private boolean wasPromoted(Topic copy, Map<PartitionId, MirrorReport> reports) {
        MirrorReport report = reports.get(new PartitionId(copy.id(), 0));
        return MirrorStatus.sourceOf(copy).isEmpty() && report != null && isOfSource(report.source());
    }

    private boolean isMirrorOf(Source.Topic topic, Topic original) {
        return topic.configs()
                .getOrDefault(TopicConfigs.MIRROR_SOURCE, "")
                .startsWith(MirrorMarks.of(client.clusterId(), original.id()));
    }

    /** After a promotion with a fence, the old source follows this cluster. Its topics must not come back. */
    private boolean isMirrorOfTarget(Source.Topic topic) {
        return topic.configs().getOrDefault(TopicConfigs.MIRROR_SOURCE, "").startsWith(client.clusterId() + "/");
    }

    private String nameOf(Source.Topic topic) {
        return options.renames().getOrDefault(topic.name(), topic.name());
    }

    private String markOf(Source.Topic topic) {
        return sourceId + "/" + topic.id();
    }

    private TopicPlan plan(Source.Topic topic, Action action, Topic copy) {
        return new TopicPlan(
                topic, nameOf(topic), markOf(topic), TopicSettings.of(topic, options.configs(), isLive), action, copy);
    }

    private NewTopic newTopic(Source.Topic topic) {
        int replicas = options.replicas() > 0 ? options.replicas() : topic.replicas();
        NewTopic created = NewTopic.of(nameOf(topic))
                .withPartitions(topic.partitions())
                .withConfigs(TopicSettings.of(topic, options.configs(), isLive).configs())
                .withConfig(TopicConfigs.MIRROR_SOURCE, markOf(topic));
        return replicas > 0 ? created.withReplicationFactor(replicas) : created;
    }

    /** Carries out the plans, and returns them with the topics as they are now. A new topic that is refused is left out. */
    List<TopicPlan> apply(List<TopicPlan> plans, Refusals refusals) throws Exception {
        Map<TopicPlan, TopicPlan> applied = refusals.attemptAll(plans, plan -> "topic " + plan.name(), this::apply);
        // A mirror whose change is refused goes on with the partitions and settings that it has.
        return plans.stream()
                .filter(plan -> applied.containsKey(plan) || plan.action() == Action.FOLLOW)
                .map(plan -> applied.getOrDefault(plan, plan))
                .toList();
    }

    private CompletableFuture<TopicPlan> apply(TopicPlan plan) {
        Admin admin = client.admin();
        if (plan.action() == Action.CHECK || plan.action() == Action.PROMOTED) {
            return CompletableFuture.completedFuture(plan);
        }
        CompletableFuture<Topic> exists = plan.action() == Action.CREATE
                ? admin.createTopic(newTopic(plan.source()))
                : CompletableFuture.completedFuture(plan.copy());
        return exists.thenCompose(copy -> {
                    Map<String, String> changes = options.keepSettings()
                            ? new HashMap<>()
                            : plan.settings().changesOf(copy);

                    boolean grows =
                            plan.source().partitions() > copy.partitions().size();
                    OptionalInt partitions =
                            grows ? OptionalInt.of(plan.source().partitions()) : OptionalInt.empty();
                    return changes.isEmpty() && !grows
                            ? CompletableFuture.completedFuture(copy)
                            : admin.alterTopic(new TopicChange(
                                    copy.name(), changes, Set.of(), partitions, /* acceptKeyOrderBreak= */ true));
                })
                .thenApply(copy -> plan.with(Action.FOLLOW, copy));
    }
}
