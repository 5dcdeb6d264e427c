package io.raftlog.broker.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.broker.runtime.FullPass;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the partitions that this node leads, because each heartbeat reports them.
 *
 * <p>Thread-safe.
 */
public final class LedPartitions {
    private static final Logger LOG = LoggerFactory.getLogger(LedPartitions.class);

    private final LocalPartitions partitions;
    private final LongSupplier nanoTime;
    private volatile boolean stale = true;

    @GuardedBy("this")
    private Map<PartitionId, Integer> epochs = Map.of();

    @GuardedBy("this")
    private Map<PartitionId, Set<Integer>> inSync = Map.of();

    @GuardedBy("this")
    private final FullPass fullPass = new FullPass();

    LedPartitions(LocalPartitions partitions, LongSupplier nanoTime) {
        this.partitions = partitions;
        this.nanoTime = nanoTime;
    }

    /** Call this after a replica may have gained or lost leadership, or its ISR has changed. Does not block. */
    public void invalidate() {
        stale = true;
    }

    /**
     * Returns the leader epoch of each partition that this node leads. The result is the same instance until one of
     * them changes, so comparing two results is cheap.
     */
    public synchronized Map<PartitionId, Integer> epochs() {
        boolean expected = stale;
        if (fullPass.isDue(nanoTime.getAsLong()) || expected) {
            stale = false;
            Map<PartitionId, Integer> now = read();
            if (!now.equals(epochs)) {
                if (!expected && !stale) {
                    LOG.info("the periodic check has found a change in the partitions that this node leads");
                }
                epochs = Map.copyOf(now);
            }
            inSync = now.keySet().stream()
                    .collect(Collectors.toUnmodifiableMap(
                            id -> id,
                            id -> partitions
                                    .find(id)
                                    .map(LocalPartition::inSyncFollowers)
                                    .orElse(Set.of())));
        }
        return epochs;
    }

    /** Returns the in-sync followers of each partition of the last result of {@link #epochs}. */
    public synchronized Map<PartitionId, Set<Integer>> inSync() {
        return inSync;
    }

    private Map<PartitionId, Integer> read() {
        Map<PartitionId, Integer> led = new HashMap<>();
        for (LocalPartition partition : partitions.all()) {
            int epoch = partition.leadingEpoch();
            if (epoch != 0) {
                led.put(partition.id(), epoch);
            }
        }
        return led;
    }
}
