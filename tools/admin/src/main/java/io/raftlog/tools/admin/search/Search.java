package io.raftlog.tools.admin.search;

import io.raftlog.tools.admin.schema.RecordDecoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Merges the matches of several partitions by timestamp, until it has enough or its budget is spent.
 *
 * <p>Each partition's hits come in offset order, and each offset is either passed or among the remaining ones. So
 * repeating a search with the remaining offsets yields each match exactly once, whatever the timestamps are. Each run
 * passes at least one offset, unless a read returns nothing.
 *
 * @param maxRecordBytes larger records are skipped
 */
record Search(
        String topic,
        Log log,
        RecordDecoder decoder,
        RecordFilter filter,
        Order order,
        int maxRecordBytes,
        Budget budget) {
    /** The committed record batches of a topic. */
    interface Log {
        /**
         * Reads whole batches, beginning with the first that ends after {@code offset}: at most {@code maxBytes}, or one
         * batch. Returns nothing if the offset cannot be read at the moment.
         */
        ByteBuffer read(int partition, long offset, int maxBytes);
    }

    /** @param remaining what is left of each range, in the order of the ranges */
    record Result(List<Hit> hits, List<OffsetRange> remaining) {}

    /** Returns at most {@code limit} hits. */
    Result run(List<OffsetRange> ranges, int limit) {
        long shareBytes = budget.maxBytes()
                / Math.max(
                        1, 2 * ranges.stream().filter(range -> !range.isEmpty()).count());
        List<PartitionScan> scans = ranges.stream()
                .map(range -> new PartitionScan(this, range, shareBytes, limit))
                .toList();
        Queue<PartitionScan> queue = new PriorityQueue<>(nextFirst());
        scans.stream().filter(scan -> !scan.remaining().isEmpty()).forEach(queue::add);

        List<Hit> hits = new ArrayList<>();
        boolean hasRead = false;
        boolean draining = false;
        while (hits.size() < limit && !queue.isEmpty()) {
            PartitionScan next = queue.remove();
            if (next.hasHit()) {
                hits.add(next.takeHit());
            } else if (!draining && (!hasRead || isAffordable(next)) && next.read(limit - hits.size())) {
                hasRead = true;
            } else if (draining || hits.isEmpty()) {
                // The next hit in time is unknown. Return the ones in hand rather than none, or a search might never
                // get past them.
                draining = true;
                continue;
            } else {
                break;
            }
            if (!next.remaining().isEmpty()) {
                queue.add(next);
            }
        }
        return new Result(hits, scans.stream().map(PartitionScan::remaining).toList());
    }

    private boolean isAffordable(PartitionScan scan) {
        return scan.hasRead() ? !budget.isSpent() : !budget.isOverdrawn();
    }

    /** Partitions that were not read yet come first, because any of them may have the next record. */
    private Comparator<PartitionScan> nextFirst() {
        Comparator<PartitionScan> oldestFirst = Comparator.comparingLong(PartitionScan::timestamp)
                .thenComparingInt(scan -> scan.remaining().partition());
        return Comparator.comparing(PartitionScan::hasRead)
                .thenComparing(order == Order.OLDEST_FIRST ? oldestFirst : oldestFirst.reversed());
    }
}
