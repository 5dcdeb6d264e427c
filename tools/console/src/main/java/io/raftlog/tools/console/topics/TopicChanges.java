package io.raftlog.tools.console.topics;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicChange;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.admin.records.ReadingRange;
import io.raftlog.tools.admin.topic.TopicDescriptionView;
import io.raftlog.tools.admin.topic.TrimView;
import io.raftlog.tools.console.web.Cells;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Plan;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Creates, alters, trims and deletes topics. Each shows its {@link Plan} first. */
final class TopicChanges {
    /** The fields of a plan's form: the topic's id, and each partition of a trim with its new log start offset. */
    private static final String TOPIC_ID = "topicId";

    private static final String START = "start";

    private TopicChanges() {}

    static Response create(Request request) throws Exception {
        var wanted = new NewTopic(
                request.param("name").strip(),
                count(request, "partitions"),
                count(request, "replicas"),
                configs(request.param("configs")));
        Topic topic = request.await(request.admin().createTopic(wanted, request.mode()));
        if (request.mode() == ChangeMode.APPLY) {
            return new Response.Redirect(link(topic), "The topic is created.");
        }
        String partitions = Integer.toString(topic.partitions().size());
        String replicas = Integer.toString(topic.replicationFactor());
        ShellCommand command = ShellCommand.of("topic create", topic.name())
                .with("-p", partitions)
                .with("-r", replicas);
        List<List<String>> rows =
                new ArrayList<>(List.of(List.of("Partitions", partitions), List.of("Replicas", replicas)));
        if (!topic.hidesConfigs()) {
            rows.add(List.of("Keeps", TopicDescriptionView.keeps(topic)));
        }
        for (var config : new TreeMap<>(wanted.configs()).entrySet()) {
            command = command.with("-c", config.getKey() + "=" + config.getValue());
            rows.add(List.of(config.getKey(), config.getValue()));
        }
        return Plan.of(request, "This creates the topic " + topic.name() + ".", "/topics")
                .withTable(List.of("Setting", "Value"), rows)
                .withField("partitions", partitions)
                .withField("replicas", replicas)
                .page("Create a topic", command.toString())
                .under("Topics", "/topics");
    }

    private static OptionalInt count(Request request, String name) {
        OptionalLong number = request.number(name);
        if (number.isPresent() && number.getAsLong() != (int) number.getAsLong()) {
            throw CommandFailure.usage(name + " is out of range: " + number.getAsLong());
        }
        return number.stream().mapToInt(Math::toIntExact).findFirst();
    }

    private static Map<String, String> configs(String lines) {
        Map<String, String> configs = new HashMap<>();
        for (String line : lines.lines().filter(each -> !each.isBlank()).toList()) {
            String[] parts = line.split("=", 2);
            if (parts.length < 2) {
                throw CommandFailure.usage(
                        "\"" + Names.printable(line) + "\" is not a setting",
                        "write one on each line, such as retention.ms=86400000");
            }
            configs.put(parts[0].strip(), parts[1].strip());
        }
        return configs;
    }

    static Response alter(Request request) throws Exception {
        Topic before = describe(request).topic();
        String key = request.param("key").strip();
        String value = request.param("value").strip();
        boolean unset = !request.param("unset").isEmpty();
        OptionalInt partitions = count(request, "partitions");
        if (key.isEmpty() == partitions.isEmpty()) {
            throw CommandFailure.usage("name either a setting or a number of partitions");
        }
        TopicChange change = TopicChange.of(before.name());
        ShellCommand command = ShellCommand.of("topic alter", before.name());
        String summary;
        if (partitions.isPresent()) {
            // The user accepts the break by applying a plan that describes it.
            change = change.withPartitions(partitions.getAsInt()).acceptingKeyOrderBreak();
            command = command.with("-p", partitions.getAsInt()).with("--accept-key-order-break");
            summary = "Keys then map to other partitions, so the records of one key lose their order across the change."
                    + " Partitions cannot be removed again.";
        } else {
            change = unset ? change.withoutConfig(key) : change.withConfig(key, value);
            command = unset ? command.with("--unset", key) : command.with("-c", key + "=" + value);
            summary = unset ? "This resets " + key + " to its default." : "This sets " + key + ".";
        }
        Topic after = request.await(request.admin().alterTopic(change, request.mode()));
        if (request.mode() == ChangeMode.APPLY) {
            return new Response.Redirect(link(after), "The topic is changed.");
        }
        List<List<String>> rows = new ArrayList<>();
        rows.add(
                partitions.isPresent()
                        ? compare(
                                "Partitions",
                                before,
                                after,
                                topic -> Integer.toString(topic.partitions().size()))
                        : compare(
                                key,
                                before,
                                after,
                                topic -> topic.effectiveConfigs()
                                        .getOrDefault(key, topic.configs().getOrDefault(key, Cells.NONE))));
        if (!before.hidesConfigs() && !TopicDescriptionView.keeps(before).equals(TopicDescriptionView.keeps(after))) {
            rows.add(compare("Keeps", before, after, TopicDescriptionView::keeps));
            summary += " Records that the topic no longer keeps are deleted for good.";
        }
        Plan plan = Plan.of(request, summary, link(before)).withTable(List.of("Setting", "Now", "Then"), rows);
        return page("Change the topic", before, plan, command.toString());
    }

    private static List<String> compare(String name, Topic before, Topic after, Function<Topic, String> value) {
        return List.of(name, value.apply(before), value.apply(after));
    }

    static Response trim(Request request) throws Exception {
        Topic topic = describe(request).topic();
        request.requireConfirmed(topic.name());
        if (request.mode() == ChangeMode.APPLY) {
            return applyTrim(request, topic);
        }
        String before = request.param("before").strip();
        LogPosition position = LogPosition.parse(before, Instant.now());
        OptionalInt only = count(request, "partition");
        only.ifPresent(partition -> ReadingRange.requirePartition(topic, partition));
        List<TopicPartition> partitions = (only.isPresent()
                        ? only.stream()
                        : IntStream.range(0, topic.partitions().size()))
                .mapToObj(partition -> new TopicPartition(topic.name(), partition))
                .toList();
        TrimView trim = TrimView.plan(request.client(), topic.name(), partitions, position);
        if (trim.records() == 0) {
            return new Response.Redirect(link(topic), "Nothing to trim: no record is before " + before + ".");
        }
        List<TrimView.Partition> affected = trim.partitions().stream()
                .filter(each -> each.then() > each.now())
                .toList();
        Plan plan = Plan.of(
                        request,
                        "This deletes " + records(trim.records()) + " from all replicas. It cannot be undone.",
                        link(topic))
                .withTable(
                        List.of("Partition", "First offset now", "Then", "End offset", "Records deleted"),
                        affected.stream()
                                .map(each -> Stream.of(
                                                each.partition(),
                                                each.now(),
                                                each.then(),
                                                each.end(),
                                                Units.count(each.then() - each.now()))
                                        .map(String::valueOf)
                                        .toList())
                                .toList())
                .withField(
                        START,
                        affected.stream()
                                .map(each -> each.partition() + ":" + each.then())
                                .toArray(String[]::new))
                .confirming(topic.name());
        ShellCommand command = ShellCommand.of("topic trim", topic.name())
                .with("--before", before)
                .with("--apply");
        if (only.isPresent()) {
            command = command.with("--partition", only.getAsInt());
        }
        return page("Trim the topic", topic, plan, command.toString());
    }

    /** Trims to the offsets of the plan. The position itself may by now cover records that the user has not seen there. */
    private static Response applyTrim(Request request, Topic topic) throws InterruptedException {
        Map<TopicPartition, Long> starts = new LinkedHashMap<>();
        for (String start : request.params(START)) {
            String[] parts = start.split(":", 2);
            if (parts.length < 2) {
                throw CommandFailure.usage("the plan is malformed", "make a new plan");
            }
            starts.put(new TopicPartition(topic.name(), Integer.parseInt(parts[0])), Long.parseLong(parts[1]));
        }
        int done = 0;
        for (Map.Entry<TopicPartition, Long> start : starts.entrySet()) {
            try {
                request.await(request.admin().trim(start.getKey(), start.getValue()));
            } catch (ExecutionException e) {
                throw CommandFailure.failed(
                                "the trim stopped at " + start.getKey() + ", after " + done + " of "
                                        + Units.plural(starts.size(), "partition"),
                                ErrorReport.of(e).lines().toArray(String[]::new))
                        .withExitCode(ErrorReport.of(e).exitCode());
            }
            done++;
        }
        return new Response.Redirect(link(topic), "Trimmed " + Units.plural(done, "partition") + ".");
    }

    static Response delete(Request request) throws Exception {
        TopicDescription description = describe(request);
        Topic topic = description.topic();
        request.requireConfirmed(topic.name());
        request.await(request.admin().deleteTopic(topic.name(), request.mode()));
        if (request.mode() == ChangeMode.APPLY) {
            return new Response.Redirect("/topics", "Topic " + topic.name() + " is deleted.");
        }
        String records = description.records().isPresent()
                ? "its " + records(description.records().getAsLong())
                : "all its records";
        String summary = "This deletes the topic with " + records
                + ", and the offsets that groups have committed for it. It cannot be undone.";
        return page(
                "Delete the topic",
                topic,
                Plan.of(request, summary, link(topic)).confirming(topic.name()),
                ShellCommand.of("topic delete", topic.name()).toString());
    }

    /** Describes the request's topic. Refuses to apply a plan that was made for an earlier topic of this name. */
    private static TopicDescription describe(Request request) throws Exception {
        TopicDescription description = request.await(request.admin().describeTopic(request.path("topic")));
        if (request.mode() == ChangeMode.APPLY
                && !request.param(TOPIC_ID).equals(description.topic().id().toString())) {
            throw CommandFailure.of(
                    ErrorCode.PLAN_OUTDATED, "the plan was made for an earlier topic of this name", "make a new plan");
        }
        return description;
    }

    private static Response page(String title, Topic topic, Plan plan, String command) {
        return plan.withField(TOPIC_ID, topic.id().toString())
                .page(title, command)
                .under("Topics", "/topics")
                .under(topic.name(), link(topic));
    }

    private static String records(long count) {
        return Units.count(count) + (count == 1 ? " record" : " records");
    }

    private static String link(Topic topic) {
        return Links.to("topics", topic.name());
    }
}
