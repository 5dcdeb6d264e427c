package io.raftlog.tools.cli.cluster;

import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** A command that moves replicas and can wait for the moves to complete. */
public abstract class MovingSubcommand extends ChangingSubcommand {
    static final String PAUSED = "moves are paused; resume them:  raftlog cluster resume-moves";

    private static final long POLL_INTERVAL_MS = 200;

    @Option(
            names = {"-w", "--wait"},
            description = "Wait until the moves are complete, or --wait-for has elapsed.")
    protected boolean wait;

    @Option(
            names = "--wait-for",
            paramLabel = "DURATION",
            description = "How long to wait; the moves continue after that. Default: 1h.")
    Duration waitTimeout = Duration.ofHours(1);

    /** Waits until all moves have completed, if {@code --wait} was given. */
    protected final void awaitMoves(Placement placement, String what, ToLongFunction<PlacementDescription> remainingIn)
            throws Exception {
        if (!wait) {
            return;
        }
        if (await(placement.describe()).movesPaused()) {
            say(PAUSED);
        }
        long deadline = System.nanoTime() + waitTimeout.toNanos();
        long total = 0;
        try (Progress progress = Progress.of(stdio(), what, "replicas", -1)) {
            while (true) {
                long remaining = remainingIn.applyAsLong(await(placement.describe()));
                if (remaining == 0) {
                    return;
                }
                total = Math.max(total, remaining);
                progress.at(total - remaining);
                if (System.nanoTime() > deadline) {
                    throw CommandFailure.of(
                            ErrorCode.TIMED_OUT,
                            remaining + " replicas are still moving after " + waitTimeout.toSeconds()
                                    + " s; the moves continue",
                            "show their progress:  raftlog partition list --moving");
                }
                Thread.sleep(POLL_INTERVAL_MS);
            }
        }
    }

    /**
     * Prints a plan, or the moves that were started.
     *
     * @param apply the command that starts the planned moves
     */
    protected final void printMoves(
            List<ReplicaMove> moves, String started, String none, boolean planned, String apply) {
        List<String> lines = new ArrayList<>();
        lines.add((planned ? "plan (nothing changed yet)" : started) + "   " + Units.plural(moves.size(), "partition"));
        lines.addAll(table(moves));
        if (planned) {
            lines.add("apply:  " + apply);
        }
        output().print(moves, it -> it.isEmpty() ? List.of(none) : lines);
    }

    static List<String> table(List<ReplicaMove> moves) {
        Table table = new Table("PARTITION", "NOW ON", "THEN ON", "STATE");
        moves.forEach(move -> table.row(move.partition(), nodes(move.from()), nodes(move.to()), state(move)));
        return table.lines();
    }

    static String state(ReplicaMove move) {
        return move.phase().name().toLowerCase(Locale.ROOT);
    }

    static String nodes(List<Integer> nodeIds) {
        return nodeIds.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** How many of the started moves are still in progress. */
    static long moving(List<ReplicaMove> all, List<ReplicaMove> started) {
        return all.stream()
                .filter(move -> started.stream().anyMatch(own -> own.partition().equals(move.partition())))
                .count();
    }
}
