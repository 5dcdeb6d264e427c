package io.raftlog.broker.halt;

import io.raftlog.format.Format;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Prevents a crash loop by refusing to start a node that has recently halted several times for the same reason. The
 * node would halt again, and each halt causes elections. A single halt is enough if the node could not apply a log
 * entry, because that entry is still in the log.
 *
 * <p>Halts caused by a full disk are ignored, because {@code DiskSpaceGuard} checks the free space directly.
 */
public final class CrashLoopGuard {
    static final int MAX_HALTS = 3;
    static final Duration WINDOW = Duration.ofMinutes(10);

    private CrashLoopGuard() {}

    /** Returns a refusal if the halt notes show that the node must not start. */
    public static Optional<Refusal> refusal(HaltNotes notes) {
        return refusal(notes.all(), notes.file());
    }

    static Optional<Refusal> refusal(List<HaltNote> notes, Path file) {
        if (notes.isEmpty() || notes.getLast().newestLevel() < Format.NEWEST_LEVEL) {
            // The node never halted, or an older version halted and the upgrade may have fixed the cause.
            return Optional.empty();
        }
        HaltNote latest = notes.getLast();
        if (latest.code() == ErrorCode.VERSION_TOO_OLD) {
            return Optional.of(new Refusal(latest.code(), latest.message() + "; it would do so again", latest.hint()));
        }
        if (latest.code() == ErrorCode.ENTRY_INAPPLICABLE) {
            return Optional.of(inapplicable(latest, file));
        }
        if (notes.size() < MAX_HALTS) {
            return Optional.empty();
        }
        List<HaltNote> recent = notes.subList(notes.size() - MAX_HALTS, notes.size());
        HaltNote first = recent.get(0);
        HaltNote last = recent.get(MAX_HALTS - 1);
        boolean sameReason = recent.stream().allMatch(note -> note.signature().equals(last.signature()));
        // The duration is negative if the clock was set back between the halts. The halts then do not count as a crash
        // loop.
        Duration apart = Duration.between(first.at(), last.at());
        boolean withinWindow = !apart.isNegative() && apart.compareTo(WINDOW) <= 0;
        if (!sameReason || !withinWindow || last.code() == ErrorCode.STORAGE_FULL) {
            return Optional.empty();
        }
        return Optional.of(new Refusal(
                ErrorCode.STOPPED_REPEATEDLY,
                "node " + last.nodeId() + " has stopped itself " + MAX_HALTS + " times within "
                        + Math.max(1, apart.toMinutes()) + " min for the same reason: "
                        + last.reason() + ": " + last.cause(),
                last.hint() + "; once that is repaired, allow it to start:  rm " + Names.shellWord(file.toString())));
    }

    private static Refusal inapplicable(HaltNote note, Path file) {
        return new Refusal(
                note.code(),
                note.message() + "; it would do so again",
                note.hint() + "; once a version is installed that can apply it, allow it to start:  rm "
                        + Names.shellWord(file.toString()));
    }
}
