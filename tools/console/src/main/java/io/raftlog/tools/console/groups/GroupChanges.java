package io.raftlog.tools.console.groups;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.group.Groups;
import io.raftlog.tools.admin.group.OffsetResetView;
import io.raftlog.tools.admin.group.ResetArguments;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.console.web.Cells;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Plan;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Resets a group's offsets, undoes a reset, and deletes a group. Each shows its {@link Plan} first. */
final class GroupChanges {
    private static final List<String> COLUMNS = List.of("Partition", "Committed now", "Then", "Records");

    /** The fields of a plan's form: each move, and the time of the reset that is to be undone. */
    private static final String MOVE = "move";

    private static final String RESET_AT = "resetAt";

    private GroupChanges() {}

    static Response reset(Request request) throws Exception {
        String id = request.path("group");
        if (request.mode() == ChangeMode.APPLY) {
            return apply(request, "The offsets are reset", Optional.empty());
        }
        ResetArguments arguments = arguments(request);
        OffsetReset plan = request.await(request.admin()
                .resetOffsets(id, arguments.scope(), arguments.target(Instant.now()), ChangeMode.DRY_RUN));
        requireNoProblem(plan, "nothing was changed; try again when the partition has a leader");
        var view = new OffsetResetView(plan);
        if (!view.changes()) {
            return new Response.Redirect(link(id), "Nothing to reset: no offset would change.");
        }
        return page(
                "Reset offsets",
                id,
                plan(request, view.summary() + queueWarning(request, id).orElse(". The reset can be undone."), plan),
                arguments.applyCommand());
    }

    private static Optional<String> queueWarning(Request request, String id) throws Exception {
        return OffsetResetView.queueWarning(request.await(request.admin().groupLag(id)))
                .map(text -> ". Warning: " + text + ".");
    }

    private static ResetArguments arguments(Request request) {
        String id = request.path("group");
        String to = request.param("to");
        String value = request.param("value").strip();
        String topic = request.param("topic");
        String partitions = request.param("partitions").strip();
        if (topic.isEmpty() && !partitions.isEmpty()) {
            throw CommandFailure.usage("partitions need a topic", "choose the topic, or leave the partitions empty");
        }
        List<String> topics =
                topic.isEmpty() ? List.of() : List.of(partitions.isEmpty() ? topic : topic + ":" + partitions);
        boolean takesValue = !List.of("start", "end").contains(to);
        if (takesValue == value.isEmpty()) {
            throw CommandFailure.usage(
                    takesValue ? "the value is missing" : "the " + to + " takes no value",
                    "a time, an offset and a shift need a value; the start and the end do not");
        }
        return switch (to) {
            case "start", "end" -> new ResetArguments(id, to, 0, topics);
            case "time" -> new ResetArguments(id, value.startsWith("@") ? value : "@" + value, 0, topics);
            case "offset" ->
                new ResetArguments(id, Long.toString(request.number("value").orElseThrow()), 0, topics);
            case "shift" -> new ResetArguments(id, null, request.number("value").orElseThrow(), topics);
            default -> throw CommandFailure.usage("to must be start, end, time, offset or shift");
        };
    }

    private static String encode(OffsetReset.Move move) {
        return Stream.of(
                        move.partition().topic(),
                        move.partition().partition(),
                        move.topicId(),
                        move.from().orElse(-1),
                        move.to().orElse(-1))
                .map(String::valueOf)
                .collect(Collectors.joining(":"));
    }

    private static OffsetReset.Move decode(String encoded) {
        String[] parts = encoded.split(":", -1);
        if (parts.length != 5) {
            throw malformedPlan();
        }
        // The coordinator looks up the bounds of the log again.
        return new OffsetReset.Move(
                new TopicPartition(parts[0], Integer.parseInt(parts[1])),
                UUID.fromString(parts[2]),
                offset(parts[3]),
                offset(parts[4]),
                -1,
                -1,
                "");
    }

    private static CommandFailure malformedPlan() {
        return CommandFailure.usage("the plan is malformed", "make a new plan");
    }

    private static OptionalLong offset(String text) {
        long offset = Long.parseLong(text);
        return offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset);
    }

    static Response undo(Request request) throws Exception {
        String id = request.path("group");
        if (request.mode() == ChangeMode.APPLY) {
            long resetAtMs = request.number(RESET_AT).orElseThrow(GroupChanges::malformedPlan);
            return apply(request, "The reset is undone", Optional.of(Instant.ofEpochMilli(resetAtMs)));
        }
        OffsetReset plan = request.await(request.admin().undoReset(id, ChangeMode.DRY_RUN));
        Instant resetAt = plan.undoneResetAt().orElseThrow();
        String summary = "This undoes the reset of " + Cells.time(resetAt) + ": " + new OffsetResetView(plan).summary()
                + queueWarning(request, id).orElse(".");
        return page(
                "Undo the last reset",
                id,
                plan(request, summary, plan).withField(RESET_AT, Long.toString(resetAt.toEpochMilli())),
                ShellCommand.of("group undo", id).with("--apply").toString());
    }

    static Response delete(Request request) throws Exception {
        String id = request.path("group");
        // Not every id can be typed.
        String confirmation = id.matches("[!-~]{1,80}") ? id : "delete";
        request.requireConfirmed(confirmation);
        if (request.mode() == ChangeMode.APPLY) {
            request.await(request.admin().deleteGroup(id));
            return new Response.Redirect("/groups", "Group " + Cells.id(id) + " is deleted.");
        }
        Groups.requireEmpty(request.await(request.admin().describeGroup(id)));
        String summary = "This deletes the group with its committed offsets and its history. It cannot be undone."
                + " The records stay in their topics.";
        return page(
                "Delete the group",
                id,
                Plan.of(request, summary, link(id)).confirming(confirmation),
                ShellCommand.of("group delete", id).toString());
    }

    private static Plan plan(Request request, String summary, OffsetReset reset) {
        return Plan.of(request, summary, link(reset.groupId()))
                .withField(
                        MOVE, reset.moves().stream().map(GroupChanges::encode).toArray(String[]::new))
                .withTable(
                        COLUMNS,
                        reset.moves().stream()
                                .map(move -> List.of(
                                        move.partition().toString(),
                                        Cells.offset(move.from()),
                                        Cells.offset(move.to()),
                                        effect(move)))
                                .toList());
    }

    private static String effect(OffsetReset.Move move) {
        long delta = OffsetResetView.delta(move);
        return delta == 0 ? Cells.NONE : Units.count(Math.abs(delta)) + (delta < 0 ? " again" : " left out");
    }

    /** Applies the moves in the form of a plan. */
    private static Response apply(Request request, String what, Optional<Instant> undoneResetAt) throws Exception {
        List<OffsetReset.Move> moves =
                request.params(MOVE).stream().map(GroupChanges::decode).toList();
        var plan = new OffsetReset(request.path("group"), false, moves, undoneResetAt);
        OffsetReset reset = request.await(request.admin().applyReset(plan));
        requireNoProblem(reset, "the offsets of other partitions may have changed: see the group");
        return new Response.Redirect(link(reset.groupId()), what + ": " + new OffsetResetView(reset).summary() + ".");
    }

    private static void requireNoProblem(OffsetReset reset, String advice) {
        for (OffsetReset.Move move : reset.moves()) {
            if (!move.problem().isEmpty()) {
                throw CommandFailure.failed(move.partition() + ": " + move.problem(), advice);
            }
        }
    }

    private static Response page(String title, String id, Plan plan, String command) {
        return plan.page(title, command).under("Groups", "/groups").under(Cells.id(id), link(id));
    }

    private static String link(String id) {
        return Links.to("groups", id);
    }
}
