package io.raftlog.broker.cluster.liveness;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Detects stale local metadata by comparing its version with the versions in other nodes' heartbeats. A replica that no
 * longer receives entries has no other way to detect that it is behind.
 *
 * <p>Thread-safe.
 */
public final class MetadataFreshness {
    private final LongSupplier own;
    private final LongSupplier nanoTime;
    /** The oldest metadata version that another node has reported and this node has not reached yet. */
    private Lag oldestMissing = new Lag(0, 0, 0, Duration.ZERO);

    private long missingSinceNanos;

    /** @param own supplies the local metadata version, which never decreases */
    public MetadataFreshness(LongSupplier own, LongSupplier nanoTime) {
        this.own = own;
        this.nanoTime = nanoTime;
    }

    /**
     * How far this node's copy of the metadata is behind another node's copy.
     *
     * @param ownVersion the version of this node's copy
     * @param otherVersion the version of the other node's copy
     * @param node the id of the other node
     * @param age how long ago the other node reported {@code otherVersion}
     */
    public record Lag(long ownVersion, long otherVersion, int node, Duration age) {}

    /** Returns the local metadata version, which this node sends in its heartbeats. */
    public long ownVersion() {
        return own.getAsLong();
    }

    /** Records the metadata version in a node's heartbeat. */
    public synchronized void onHeartbeat(int node, long version) {
        long ownVersion = own.getAsLong();
        // A node's version goes back if its replica has diverged, and no other node will ever reach the earlier one.
        boolean withdrawn = node == oldestMissing.node() && version <= ownVersion;
        if (withdrawn || (oldestMissing.otherVersion() <= ownVersion && ownVersion < version)) {
            oldestMissing = new Lag(ownVersion, version, node, Duration.ZERO);
            missingSinceNanos = nanoTime.getAsLong();
        }
    }

    /** Returns the lag of the local metadata; empty if it is up to date. */
    public synchronized Optional<Lag> lag() {
        long ownVersion = own.getAsLong();
        if (oldestMissing.otherVersion() <= ownVersion) {
            return Optional.empty();
        }
        Duration age = Duration.ofNanos(nanoTime.getAsLong() - missingSinceNanos);
        return Optional.of(new Lag(ownVersion, oldestMissing.otherVersion(), oldestMissing.node(), age));
    }
}
