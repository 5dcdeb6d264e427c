package io.raftlog.verify;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Gives new consumers the racks of a cluster in turn, so that most of their partitions are read from followers.
 *
 * <p>Thread-safe.
 */
public final class ConsumerRacks {
    /** Gives no consumer a rack. */
    public static final ConsumerRacks NONE = new ConsumerRacks(List.of(""));

    private final List<String> racks;
    private final AtomicInteger turn = new AtomicInteger();

    /** @param racks the rack of each node; empty for a node without one */
    public ConsumerRacks(List<String> racks) {
        this.racks = racks.stream().distinct().toList();
    }

    /** The rack of the next consumer; empty if it has none. */
    public Optional<String> next() {
        return Optional.of(racks.get(Math.floorMod(turn.getAndIncrement(), racks.size())))
                .filter(rack -> !rack.isEmpty());
    }
}
