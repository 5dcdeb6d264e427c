package io.raftlog.broker.storage;

import com.google.common.collect.Comparators;
import io.raftlog.broker.config.RemoteSettings;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.Claims;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.TieringProgress.Trouble;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps up this node's {@link Claims}. Listing them is also the probe that shows whether the bucket works, and whether it is still the same.
 *
 * <p>{@link #renew} is confined to one thread. The other methods are thread-safe.
 */
final class NodeClaims {
    private static final Logger LOG = LoggerFactory.getLogger(NodeClaims.class);

    /** A claim is written this many times within the delay of deletions, so the number of live claims does not depend on that. */
    private static final int CLAIMS_PER_DELAY = 24;

    private static final Duration MIN_INTERVAL = Duration.ofMillis(250);
    private static final Duration MAX_PROBE_INTERVAL = Duration.ofSeconds(10);

    /** A question that takes a request to the bucket. */
    @FunctionalInterface
    interface Condition {
        boolean holds() throws IOException;
    }

    /** @param written by the clock of the store */
    private record Own(String key, Set<PartitionId> partitions, Instant written) {}

    private final UUID claimant;
    private final RemoteSettings settings;
    private final Bucket bucket;
    private final LongSupplier nanoTime;
    private final Runnable onVanished;
    private final Duration interval;

    /** The newest claim of this node; null if the bucket has none. */
    private volatile @Nullable Own own;

    private volatile Set<UUID> claimants = Set.of();

    /** Why the last probe has failed, or that one is in progress. */
    private volatile @Nullable Trouble outage;

    private long claimNanos;
    private long probeNanos;

    /** @param onVanished runs when the bucket has lost this node's claim, so that it may be another one now */
    NodeClaims(UUID claimant, RemoteSettings settings, Bucket bucket, LongSupplier nanoTime, Runnable onVanished) {
        this.claimant = claimant;
        this.settings = settings;
        this.bucket = bucket;
        this.nanoTime = nanoTime;
        this.onVanished = onVanished;
        this.interval = Comparators.max(MIN_INTERVAL, settings.deleteDelay().dividedBy(CLAIMS_PER_DELAY));
        this.claimNanos = nanoTime.getAsLong();
        this.probeNanos = claimNanos;
    }

    String url() {
        return settings.url();
    }

    /** The time between two claims. */
    Duration interval() {
        return interval;
    }

    /** The time between two probes, which is also the longest backoff after a failure. */
    Duration probeInterval() {
        return Comparators.min(MAX_PROBE_INTERVAL, interval);
    }

    Optional<Trouble> outage() {
        return Optional.ofNullable(outage);
    }

    boolean hasClaimant(UUID directoryId) {
        return claimants.contains(directoryId);
    }

    /**
     * Writes a claim and lists all, if either is due. Returns whether the bucket may be used.
     *
     * @param awaitsOthers whether the other nodes may be about to write their first claims
     * @param needsClock whether a node without tiered replicas claims nevertheless, which tells it the time of the store
     */
    boolean renew(Map<PartitionId, Claims.Need> needs, boolean awaitsOthers, Condition needsClock) {
        long now = nanoTime.getAsLong();
        Own last = own;
        boolean writes =
                now - claimNanos >= 0 || !(last == null ? Set.of() : last.partitions()).containsAll(needs.keySet());
        boolean isProbeDue = now - probeNanos >= 0;
        Trouble before = outage;
        if (before == null ? !writes && (needs.isEmpty() || !(isProbeDue || awaitsOthers)) : !isProbeDue) {
            return before == null;
        }
        outage = before == null ? new Trouble(now, "it does not respond") : before;
        try {
            if (!needs.isEmpty() || needsClock.holds()) {
                probe(writes ? Optional.of(needs) : Optional.empty());
            }
            claimNanos = writes ? now + interval.toNanos() : claimNanos;
            if (before != null) {
                LOG.info("the bucket works again");
            }
            outage = null;
        } catch (IOException e) {
            if (before == null) {
                LOG.warn("cannot use the bucket; will retry: {}", TieringNotices.reasonOf(e));
            }
            outage = Trouble.continued(before, TieringNotices.reasonOf(e), now);
        }
        probeNanos = nanoTime.getAsLong() + probeInterval().toNanos();
        return outage == null;
    }

    private void probe(Optional<Map<PartitionId, Claims.Need>> needs) throws IOException {
        Own last = own;
        // The margin covers the time until the next claim, so an offset stays claimed for the whole delay.
        Duration lifetime = settings.deleteDelay().plus(interval.multipliedBy(3));
        String key = needs.isPresent() ? Claims.writeNeeds(bucket.store(), claimant, lifetime, needs.get()) : "";
        Claims listed = Claims.list(bucket.store());
        claimants = listed.claimants();
        if (last != null && listed.writtenAt(last.key()).isEmpty()) {
            own = null;
            onVanished.run();
        }
        listed.writtenAt(key)
                .ifPresent(written ->
                        own = new Own(key, Set.copyOf(needs.orElseThrow().keySet()), written));
        if (own == null || (needs.isPresent() && listed.writtenAt(key).isEmpty())) {
            throw vanished();
        }
    }

    private IOException vanished() {
        return new IOException("the claim of this node has vanished from " + settings.url());
    }

    /** Throws unless the bucket still has this node's claim. Blocks. */
    void requireOwn() throws IOException {
        Own last = own;
        if (last == null || Claims.list(bucket.store()).writtenAt(last.key()).isEmpty()) {
            throw vanished();
        }
    }

    /** Reads what all claimants need now, and deletes the claims that have lapsed. Blocks. */
    Claims.Needs collect() throws IOException {
        Own last = own;
        if (last == null) {
            return Claims.Needs.EVERYTHING;
        }
        Claims listed = Claims.list(bucket.store());
        Claims.Needs needs = listed.collect(last.written());
        return listed.hasClaimOlderThan(claimant, settings.deleteDelay(), last.written())
                ? needs
                : Claims.Needs.EVERYTHING;
    }
}
