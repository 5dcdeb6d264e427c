package io.raftlog.partition.queue;

import java.util.List;

/**
 * What a worker has acquired of one partition.
 *
 * <p>Immutable.
 *
 * @param deliveries in ascending order of their offsets
 * @param available whether there are records for a {@link Demand} of none
 * @param alone whether this is a record's last delivery, beside which the worker must take no other record
 * @param wantsIdle whether a last delivery waits for an idle worker
 * @param dueMs if nothing is available, a time no later than the next end of a lock or of a delay that could change that;
 *     {@link Long#MAX_VALUE} if there is none
 */
public record Acquisition(List<Delivery> deliveries, boolean available, boolean alone, boolean wantsIdle, long dueMs) {
    /**
     * The records from {@code first}, inclusive, to {@code end}, exclusive. Each of these offsets has a record.
     *
     * @param count the deliveries so far, including this one
     * @param retries how many of them were released with a delay
     */
    public record Delivery(long first, long end, int count, int retries) {}

    public int records() {
        return (int) deliveries.stream()
                .mapToLong(delivery -> delivery.end() - delivery.first())
                .sum();
    }
}
