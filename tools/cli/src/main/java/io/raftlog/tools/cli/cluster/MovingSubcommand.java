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
    private static final long LOOK_AGAIN_MS = 200;

    @Option(
            names = {"-w", "--wait"},
            description = "Wait for the end of the moves, at most for --wait-for.")
    boolean wait;

    @Option(
            names = "--wait-for",
            paramLabel = "DURATION",
            description = "How long to wait; the moves continue after that. Default: 1h.")
    Duration patience = Duration.ofHours(1);

    /** With --wait, waits until nothing is left to move. */
    final void awaitNoneLeft(Placement placement, String what, ToLongFunction<PlacementDescription> left)
            throws Exception {
        if (!wait) {
            return;
        }
        long deadline = System.nanoTime() + patience.toNanos();
        long most = 0;
        try (Progress progress = Progress.of(stdio(), what, "replicas", -1)) {
            while (true) {
                long now = left.applyAsLong(await(placement.describe()));
                if (now == 0) {
                    return;
                }
                most = Math.max(most, now);
                progress.at(most - now);
                if (System.nanoTime() > deadline) {
                    throw CommandFailure.of(
                            ErrorCode.TIMED_OUT,
                            now + " replicas are still moving after " + patience.toSeconds() + " s; the moves continue",
                            "show their progress:  raftlog partition list --moving");
                }
                Thread.sleep(LOOK_AGAIN_MS);
            }
        }
    }

    /** The table output of a plan, or of the moves that were started. */
    final List<String> report(List<MoveView> moves, String begun, String none, boolean planned, String apply) {
        if (moves.isEmpty()) {
            return List.of(none);
        }
        List<String> lines = new ArrayList<>();
        lines.add(
                planned
                        ? "plan (nothing changed yet)   " + Units.plural(moves.size(), "partition")
                        : begun + "   " + Units.plural(moves.size(), "partition"));
        lines.addAll(MoveView.lines(moves));
        if (planned) {
            lines.add("apply:  " + apply);
        }
        return lines;
    }

    static long moving(List<ReplicaMove> all, List<MoveView> begun) {
        return all.stream()
                .filter(move -> begun.stream()
                        .anyMatch(mine -> mine.topic().equals(move.partition().topic())
                                && mine.partition() == move.partition().partition()))
                .count();
    }
}
