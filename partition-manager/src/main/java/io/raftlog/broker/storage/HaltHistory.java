package io.raftlog.broker.storage;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.halt.CrashLoopGuard;
import io.raftlog.broker.halt.HaltNote;
import io.raftlog.broker.halt.HaltNotes;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.Severity;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The earlier halts of a node, read at its start.
 *
 * <p>Immutable.
 *
 * @param before the last halt, if any
 */
public record HaltHistory(HaltNotes notes, Optional<HaltNote> before) {
    private static final Logger LOG = LoggerFactory.getLogger(HaltHistory.class);
    /** How long the node's status reports the last halt. */
    private static final Duration NOTICE_DURATION = Duration.ofHours(24);

    /** Reads the halt notes. Throws {@link NodeStartException} if the node is in a crash loop. */
    public static HaltHistory open(DataDirectory directory, int nodeId) throws NodeStartException {
        HaltNotes notes;
        try {
            notes = HaltNotes.open(directory.root(), nodeId);
        } catch (IOException e) {
            throw new NodeStartException(
                    ErrorCode.STORAGE_FAILED,
                    "cannot write to the data directory " + directory.root() + ": " + e,
                    "check its permissions and the free space",
                    e);
        }
        Optional<Refusal> refusal = CrashLoopGuard.refusal(notes);
        if (refusal.isPresent()) {
            throw new NodeStartException(refusal.get());
        }
        Optional<HaltNote> before = notes.last();
        before.filter(HaltHistory::isRecent).ifPresent(note -> LOG.warn("before this start, {}", note.message()));
        return new HaltHistory(notes, before);
    }

    private static boolean isRecent(HaltNote note) {
        return note.at().isAfter(Instant.now().minus(NOTICE_DURATION));
    }

    public List<StatusNotice> notices() {
        return before.filter(HaltHistory::isRecent).stream()
                .map(note -> new StatusNotice(note.code(), note.message(), "", Severity.RESOLVED))
                .toList();
    }
}
