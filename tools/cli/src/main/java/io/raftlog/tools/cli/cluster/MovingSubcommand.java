package io.raftlog.tools.cli.cluster;

import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.Units;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Progress;
import io.raftlog.tools.cli.output.CommandFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import picocli.CommandLine.Option;

/** A command that moves replicas and can wait for the end of the moves. */
abstract class MovingSubcommand extends ChangingSubcommand {
    private static final long POLL_INTERVAL_MS = 200;

    @Option(
            names = {"-w", "--wait"},
            description = "Wait for the end of the moves, at most for --wait-for.")
    boolean wait;

    @Option(
            names = "--wait-for",
            paramLabel = "DURATION",
            description = "How long to wait; the moves continue after that. Default: 1h.")
    Duration waitTimeout = Duration.ofHours(1);

    /** With --wait, waits until nothing is left to move. */
    final void awaitMoves(Placement placement, String what, ToLongFunction<PlacementDescription> remainingIn)
            throws Exception {
        if (!wait) {
            return;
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

    /** The table output of a plan, or of the moves that were started. */
    final List<String> report(List<MoveView> moves, String started, String none, boolean planned, String apply) {
        if (moves.isEmpty()) {
            return List.of(none);
        }
        List<String> lines = new ArrayList<>();
        lines.add(
                planned
                        ? "plan (nothing changed yet)   " + Units.plural(moves.size(), "partition")
                        : started + "   " + Units.plural(moves.size(), "partition"));
        lines.addAll(MoveView.lines(moves));
        if (planned) {
            lines.add("apply:  " + apply);
        }
        return lines;
    }

    static long moving(List<ReplicaMove> all, List<MoveView> started) {
        return all.stream()
                .filter(move -> started.stream()
                        .anyMatch(own -> own.topic().equals(move.partition().topic())
                                && own.partition() == move.partition().partition()))
                .count();
    }
}
