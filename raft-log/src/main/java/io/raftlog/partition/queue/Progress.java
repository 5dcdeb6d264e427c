package io.raftlog.partition.queue;

import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.QueueRange.Status;

/**
 * The replicated state of a record in a queue. {@link QueueRange} documents the fields.
 *
 * <p>Immutable.
 */
record Progress(Status status, int deliveries, int retries, int excused, boolean sessionBound, long notBeforeMs) {
    static final Progress NEW = new Progress(Status.UNFINISHED, 0, 0, 0, false, 0);
    static final Progress FINISHED = new Progress(Status.FINISHED, 0, 0, 0, false, 0);

    private static final long RELEASED = -1;

    static Progress of(QueueRange range) {
        return new Progress(
                range.getStatus(),
                range.getDeliveries(),
                range.getRetries(),
                range.getExcused(),
                range.getSessionBound(),
                range.getNotBeforeMs());
    }

    QueueRange toProto(long first, long end) {
        return QueueRange.newBuilder()
                .setFirst(first)
                .setEnd(end)
                .setStatus(status)
                .setDeliveries(deliveries)
                .setRetries(retries)
                .setExcused(excused)
                .setSessionBound(sessionBound)
                .setNotBeforeMs(notBeforeMs)
                .build();
    }

    /** The deliveries that count towards the limit. A worker that asks for a delay limits its retries itself. */
    int charged() {
        return deliveries - retries - excused;
    }

    /** Whether a worker holds this unfinished record. */
    boolean isHeld() {
        return deliveries > 0 && notBeforeMs == 0;
    }

    /** Whether the latest delivery has ended without a delay. */
    boolean isReleased() {
        return notBeforeMs == RELEASED;
    }

    Progress delivered(boolean toSession) {
        return new Progress(status, deliveries + 1, retries, excused, toSession, 0);
    }

    /** The worker of the latest delivery holds the record again. */
    Progress reclaimed() {
        return availableAt(0);
    }

    Progress released() {
        return availableAt(RELEASED);
    }

    Progress availableAt(long timeMs) {
        return new Progress(status, deliveries, retries, excused, false, timeMs);
    }

    Progress retriedAt(long timeMs) {
        return new Progress(status, deliveries, retries + 1, excused, false, timeMs);
    }

    Progress excuse() {
        return new Progress(status, deliveries, retries, excused + 1, sessionBound, notBeforeMs);
    }

    Progress dead(Status reason) {
        return new Progress(reason, deliveries, 0, 0, false, 0);
    }
}
