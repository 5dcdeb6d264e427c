package io.raftlog.checker;

import io.raftlog.history.Event;
import io.raftlog.history.EventPayload;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Operation;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Finds periods in which none of a set of sends was acknowledged. Runs in O(n log n).
 *
 * <p>A gap lies between two acknowledgements, or at either end of the history. A leading gap lasts from the start of
 * the first completed send, successful or not, to the first acknowledgement. A trailing gap lasts from the start of the
 * first send after the last acknowledgement until the last send has failed. There is no trailing gap if the clients
 * sent nothing more, or if none of their later sends returned.
 *
 * <p>Immutable.
 */
final class AckGaps {
    /** Receives each gap. */
    interface Listener {
        /**
         * Called for a gap from time {@code from} to time {@code to}. The gap lies between the events {@code before}
         * and {@code after}.
         */
        void gap(Event before, Event after, long from, long to);
    }

    private final List<Operation> sends;
    private final List<Event> acknowledged;

    /** @param sends the sends, in the order in which they began */
    AckGaps(List<Operation> sends) {
        this.sends = sends;
        this.acknowledged = sends.stream()
                .filter(Operation::isOk)
                .map(Operation::last)
                .sorted(Comparator.comparingLong(Event::time))
                .toList();
    }

    /** Reports the whole time between two acknowledgements as a gap, whether or not a send was pending. */
    void all(Listener listener) {
        for (int n = 1; n < acknowledged.size(); n++) {
            Event before = acknowledged.get(n - 1);
            Event after = acknowledged.get(n);
            listener.gap(before, after, before.time(), after.time());
        }
        leadingAndTrailingGaps(listener);
    }

    /** Reports the gaps between acknowledgements, but only the part of each gap during which a send was pending. */
    void whileSendsPending(Listener listener) {
        int waiting = 0;
        for (int n = 1; n < acknowledged.size(); n++) {
            Event before = acknowledged.get(n - 1);
            Event after = acknowledged.get(n);
            while (waiting < sends.size() && sends.get(waiting).begin() < before.time()) {
                waiting++;
            }
            if (waiting < sends.size() && sends.get(waiting).begin() < after.time()) {
                listener.gap(before, after, sends.get(waiting).begin(), after.time());
            }
        }
        leadingAndTrailingGaps(listener);
    }

    private void leadingAndTrailingGaps(Listener listener) {
        if (acknowledged.isEmpty()) {
            trailingGap(Long.MIN_VALUE, Optional.empty(), listener);
            return;
        }
        Event first = acknowledged.get(0);
        sends.stream()
                .filter(AckGaps::isCompletedSend)
                .findFirst()
                .filter(request -> request.begin() < first.time())
                .ifPresent(request -> listener.gap(request.invoke(), first, request.begin(), first.time()));
        Event last = acknowledged.getLast();
        trailingGap(last.time(), Optional.of(last), listener);
    }

    private void trailingGap(long since, Optional<Event> before, Listener listener) {
        List<Operation> unacknowledged = sends.stream()
                .filter(send -> isCompletedSend(send) && !send.isOk() && send.begin() >= since)
                .toList();
        unacknowledged.stream()
                .map(Operation::last)
                .max(Comparator.comparingLong(Event::time))
                .ifPresent(last -> {
                    Operation first = unacknowledged.get(0);
                    listener.gap(before.orElse(first.invoke()), last, first.begin(), last.time());
                });
    }

    /**
     * Returns whether the send has completed. Returns false for a transaction that also polls: it may have been waiting
     * for records rather than for an acknowledgement.
     */
    private static boolean isCompletedSend(Operation send) {
        return send.completion() != null
                && !(send.request() instanceof EventPayload.Steps request
                        && request.steps().stream().anyMatch(MicroOp.Poll.class::isInstance));
    }
}
