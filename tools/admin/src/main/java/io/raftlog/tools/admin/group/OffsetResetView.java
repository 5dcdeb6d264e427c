package io.raftlog.tools.admin.group;

import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.client.admin.OffsetReset.Move;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The output of {@code group reset-offsets} and {@code group undo}, including their dry runs. */
public record OffsetResetView(OffsetReset reset) {
    /** Returns the change of the committed offset. A missing committed offset counts as the log start offset. */
    public static long delta(Move move) {
        return move.to().orElse(move.firstOffset()) - move.from().orElse(move.firstOffset());
    }

    /** Says what a reset or an undo does to a queue besides moving its offsets. Empty for a consumer group. */
    public static Optional<String> queueWarning(GroupLag group) {
        return group.queue()
                .map(counts -> "the queue starts anew at these offsets: finished records after them come again"
                        + (counts.dead() == 0 ? "" : ", and the dead ones before them can no longer be retried")
                        + ". An undo restores only the offsets");
    }

    /** Whether any offset changes. */
    public boolean changes() {
        return reset.moves().stream()
                .anyMatch(each -> moves(each) && !each.from().equals(each.to()));
    }

    /** Returns the lines of the text output. The last line is {@code next}, which suggests a follow-up command. */
    public List<String> lines(Optional<String> warning, String next) {
        List<String> lines = new ArrayList<>();
        lines.add((reset.applied() ? "applied" : "plan (nothing changed yet)") + "   " + summary());
        if (!reset.moves().isEmpty()) {
            Table table = new Table("TOPIC", "PARTITION", "NOW", "THEN", "DELTA");
            for (Move each : reset.moves()) {
                table.row(
                        each.partition().topic(),
                        each.partition().partition(),
                        Groups.orElse(each.from(), "-"),
                        Groups.orElse(each.to(), "-"),
                        each.problem().isEmpty() ? signed(delta(each)) : each.problem());
            }
            lines.addAll(table.lines());
        }
        warning.ifPresent(text -> lines.add("warning: " + text));
        lines.add(next);
        return lines;
    }

    /** Says how many records are processed again or left out. */
    public String summary() {
        long back = reset.moves().stream()
                .filter(each -> moves(each) && delta(each) < 0)
                .count();
        long forward = reset.moves().stream()
                .filter(each -> moves(each) && delta(each) > 0)
                .count();
        List<String> parts = new ArrayList<>();
        if (back > 0) {
            parts.add(moving(back) + " back, " + records(-1) + (reset.applied() ? " are" : " will be")
                    + " processed again");
        }
        if (forward > 0) {
            parts.add(moving(forward) + " forward, " + records(1) + (reset.applied() ? " are" : " will be")
                    + " left out");
        }
        return parts.isEmpty() ? "no partition moves" : String.join("; ", parts);
    }

    private static boolean moves(Move move) {
        return move.problem().isEmpty();
    }

    private static String moving(long partitions) {
        return Units.plural((int) partitions, "partition") + (partitions == 1 ? " moves" : " move");
    }

    private String records(int sign) {
        long sum = reset.moves().stream()
                .filter(OffsetResetView::moves)
                .mapToLong(each -> Math.max(0, sign * delta(each)))
                .sum();
        return Units.count(sum) + (sum == 1 ? " record" : " records");
    }

    private static String signed(long delta) {
        return delta > 0 ? "+" + delta : Long.toString(delta);
    }
}
