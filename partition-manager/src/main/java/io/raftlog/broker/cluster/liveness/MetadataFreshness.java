package io.raftlog.broker.cluster.liveness;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Detects that this node's copy of the metadata is stale, by the versions in other nodes' heartbeats. A replica that no
 * longer receives entries cannot notice this by itself.
 *
 * <p>Thread-safe.
 */
public final class MetadataFreshness {
    private final LongSupplier own;
    private final LongSupplier nanoTime;
    /** The oldest version that another node has and this one lacks. */
    private Lag news = new Lag(0, 0, 0, Duration.ZERO);

    private long newsAtNanos;

    /** @param own the version of this node's copy; it never falls */
    public MetadataFreshness(LongSupplier own, LongSupplier nanoTime) {
        this.own = own;
        this.nanoTime = nanoTime;
    }

    /**
     * This node's copy is behind.
     *
     * @param ownVersion of this node's copy
     * @param otherVersion of another node's copy
     * @param node that other node
     * @param age how long ago it had that version
     */
    public record Lag(long ownVersion, long otherVersion, int node, Duration age) {}

    /** The version of this node's copy, as its heartbeats carry it. */
    public long ownVersion() {
        return own.getAsLong();
    }

    /** Called when a node has sent the version of its copy. */
    public synchronized void told(int node, long version) {
        long ownVersion = own.getAsLong();
        if (news.otherVersion() <= ownVersion && ownVersion < version) {
            news = new Lag(ownVersion, version, node, Duration.ZERO);
            newsAtNanos = nanoTime.getAsLong();
        }
    }

    /** Empty if this node's copy is not behind any known version. */
    public synchronized Optional<Lag> lag() {
        long ownVersion = own.getAsLong();
        if (news.otherVersion() <= ownVersion) {
            return Optional.empty();
        }
        Duration age = Duration.ofNanos(nanoTime.getAsLong() - newsAtNanos);
        return Optional.of(new Lag(ownVersion, news.otherVersion(), news.node(), age));
    }
}
