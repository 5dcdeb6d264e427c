package io.raftlog.broker.halt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.format.Format;
import io.raftlog.format.NewerCommandException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.InapplicableEntryException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A record of why a node halted. It is shown at the node's next start and in its status.
 *
 * <p>Immutable.
 *
 * @param number the sequence number of the halt in this data directory, starting at 1
 * @param pid the id of the process that halted
 * @param group the Raft group that caused the halt, if any
 * @param code {@link ErrorCode#STORAGE_FULL}, {@link ErrorCode#TOO_MANY_OPEN_FILES}, {@link ErrorCode#STORAGE_FAILED},
 *     {@link ErrorCode#VERSION_TOO_OLD}, {@link ErrorCode#ENTRY_INAPPLICABLE} or {@link ErrorCode#INTERNAL}
 * @param reason the operation that failed
 * @param cause the exception, with its own causes
 * @param newestLevel the highest cluster level that the halted raftlog version supports
 */
public record HaltNote(
        long number,
        Instant at,
        int nodeId,
        long pid,
        Optional<UUID> group,
        ErrorCode code,
        String reason,
        String cause,
        int newestLevel) {
    /**
     * The maximum length of the reason and of the cause, each in UTF-8 bytes. With this limit, a note fits into one
     * slot of {@link HaltNotes}.
     */
    static final int MAX_TEXT_BYTES = 1_800;

    /** The hint for a process that has reached its limit of open files. */
    public static final String MORE_FILES =
            "raise its limit of open files (ulimit -n, or LimitNOFILE= of its systemd unit), then start it again";

    private static final int MAX_CAUSES = 16;
    private static final Pattern LINE_BREAKS = Pattern.compile("\\s*[\\r\\n]+\\s*");
    /** Matches the ids and numbers that may differ between two halts with the same reason. */
    private static final Pattern DETAILS =
            Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|group-[0-9A-F]{12}|[0-9]+");

    static HaltNote of(
            long number, Instant at, int nodeId, long pid, @Nullable UUID group, String reason, Throwable cause) {
        return new HaltNote(
                number,
                at,
                nodeId,
                pid,
                Optional.ofNullable(group),
                codeOf(cause),
                oneLine(reason),
                oneLine(describe(cause)),
                Format.NEWEST_LEVEL);
    }

    private static ErrorCode codeOf(Throwable failure) {
        if (chain(failure).stream().anyMatch(HaltNote::isDiskFull)) {
            return ErrorCode.STORAGE_FULL;
        }
        if (chain(failure).stream().anyMatch(HaltNote::meansTooManyFiles)) {
            return ErrorCode.TOO_MANY_OPEN_FILES;
        }
        if (chain(failure).stream().anyMatch(NewerCommandException.class::isInstance)) {
            return ErrorCode.VERSION_TOO_OLD;
        }
        // Check for an inapplicable entry before checking for a disk error: a codec that cannot read an entry may throw
        // an IOException although the disk is fine.
        if (chain(failure).stream().anyMatch(InapplicableEntryException.class::isInstance)) {
            return ErrorCode.ENTRY_INAPPLICABLE;
        }
        return chain(failure).stream().anyMatch(IOException.class::isInstance)
                ? ErrorCode.STORAGE_FAILED
                : ErrorCode.INTERNAL;
    }

    private static boolean isDiskFull(Throwable failure) {
        return messageContains(failure, "No space left on device") || messageContains(failure, "Disk quota exceeded");
    }

    /** Whether this process, or the whole machine, has reached its limit of open files. */
    public static boolean meansTooManyFiles(Throwable failure) {
        return messageContains(failure, "Too many open files");
    }

    private static boolean messageContains(Throwable failure, String what) {
        String message = failure instanceof FileSystemException file ? file.getReason() : failure.getMessage();
        return message != null && message.contains(what);
    }

    /** Returns the exception and its causes. The length is limited, because causes may form a cycle. */
    private static List<Throwable> chain(Throwable failure) {
        List<Throwable> chain = new ArrayList<>();
        for (Throwable at = failure; at != null && chain.size() < MAX_CAUSES; at = at.getCause()) {
            chain.add(at);
        }
        return chain;
    }

    private static String describe(Throwable failure) {
        StringBuilder text = new StringBuilder();
        chain(failure).stream().map(Throwable::toString).forEach(one -> {
            // An exception often repeats the message of its cause.
            if (text.indexOf(one) < 0) {
                text.append(text.isEmpty() ? "" : "; caused by ").append(one);
            }
        });
        return text.toString();
    }

    static String oneLine(String text) {
        String line = LINE_BREAKS.matcher(text.strip()).replaceAll(" ");
        int bytes = 0;
        for (int at = 0; at < line.length(); at = line.offsetByCodePoints(at, 1)) {
            bytes += new String(Character.toChars(line.codePointAt(at))).getBytes(UTF_8).length;
            if (bytes > MAX_TEXT_BYTES) {
                return line.substring(0, at) + "..";
            }
        }
        return line;
    }

    /** Returns a key that is equal for halts with the same reason, ignoring numbers and ids. */
    String signature() {
        return code + " " + DETAILS.matcher(reason).replaceAll("#");
    }

    /** Returns a one-sentence description of the halt. */
    public String message() {
        return "node " + nodeId + " stopped itself at " + at + ": " + reason + ": " + cause;
    }

    /** Returns the recommended action for the operator. */
    public String hint() {
        return switch (code) {
            case STORAGE_FULL -> "free space on the disk of its data directory, then start it again";
            case TOO_MANY_OPEN_FILES -> MORE_FILES;
            case STORAGE_FAILED -> "check its disk (dmesg, smartctl); start it again once the disk is healthy";
            case VERSION_TOO_OLD -> "install the version that the other nodes run, then start it again";
            case ENTRY_INAPPLICABLE ->
                "every replica has this entry: keep the data directories of all nodes as they are, and report it";
            default -> "start it again; if it stops again, keep its log and report it";
        };
    }
}
