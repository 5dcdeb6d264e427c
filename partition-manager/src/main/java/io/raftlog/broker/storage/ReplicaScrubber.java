package io.raftlog.broker.storage;

import com.google.common.collect.Range;
import io.raftlog.log.LogInspection;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.partition.PartitionReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads this node's replicas from the disk in the background, one segment at a time, so that the {@link ReplicaRepairer} learns of
 * damage while other copies still exist. Opening a replica checks only what is newer than its checkpoint, and old records are rarely read.
 *
 * <p>A replica is read once after it is opened or seeded, and then once in each interval. The one with the oldest unchecked data
 * comes first, and a pass continues after a restart, so frequent restarts starve none.
 *
 * <p>{@link #run} and {@link #save} are confined to one thread at a time. The other methods are thread-safe.
 */
final class ReplicaScrubber {

    /** The rate of the throttle. The scrub reads faster only if it would otherwise need more than half of its interval. */
    static final long MIN_BYTES_PER_SECOND = 16 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaScrubber.class);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    /** By then the metadata group is open. */
    private static final Duration FIRST_METADATA_SCRUB = Duration.ofMinutes(1);

    private static final Duration SAVE_INTERVAL = Duration.ofSeconds(10);

    /** The scrub of one open replica. Only {@link #run} writes the fields, except {@link #wanted}. */
    private static final class Scrub {
        final PartitionReplica replica;
        volatile ScrubProgress progress;

        /** The files that the passes so far have read; null before the first. A seed replaces them. */
        volatile @Nullable LogInspection files;

        /** The {@link System#nanoTime} at which the current pass began, if this replica led then. */
        @Nullable
        Long leaderPassNanos;

        /** The same of the last complete pass. */
        volatile @Nullable Long verifiedNanos;

        /** A deletion waits for a pass that began at this {@link System#nanoTime} or later; null if none does. */
        volatile @Nullable Long wanted;

        Scrub(PartitionReplica replica, ScrubProgress progress) {
            this.replica = replica;
            this.progress = progress;
        }

        boolean hasNewFiles() {
            return !replica.repair().inspection().equals(files);
        }
    }

    /**
     * @param interval how often each replica is read; zero for never, except before a deletion
     * @param throttle allows {@link #MIN_BYTES_PER_SECOND}
     * @param urgent the throttle of a pass that a deletion waits for
     */
    record Pace(Duration interval, IoThrottle throttle, IoThrottle urgent) {}

    /**
     * The files of the Raft groups besides their records.
     *
     * @param scrub see {@link io.raftlog.raft.host.RaftHost#scrub}
     */
    record RaftFiles(UUID metadataGroup, Function<UUID, List<String>> scrub) {}

    private final Supplier<Collection<PartitionReplica>> replicas;
    private final RaftFiles raftFiles;
    private final Disk disk;
    private final Path file;
    private final Pace pace;
    private final InstantSource clock;
    private final LongSupplier nanoTime;

    private final Map<PartitionReplica, Scrub> scrubs = new ConcurrentHashMap<>();

    /** What the file has. Replicas are opened over some time, and take their progress from here. */
    private Map<UUID, ScrubProgress> saved;

    private long savedNanos;
    private long metadataDueNanos;

    /** The size of all replicas when they last changed or the progress was saved. */
    private long totalBytes;

    /** @param replicas the serving replicas; a rebuilt replica is a new object */
    ReplicaScrubber(
            Supplier<Collection<PartitionReplica>> replicas,
            RaftFiles raftFiles,
            Disk disk,
            Path file,
            Pace pace,
            InstantSource clock,
            LongSupplier nanoTime) {
        this.replicas = replicas;
        this.raftFiles = raftFiles;
        this.disk = disk;
        this.file = file;
        this.pace = pace;
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.saved = ScrubProgress.read(disk, file);
        this.savedNanos = nanoTime.getAsLong();
        this.metadataDueNanos = savedNanos + Math.min(pace.interval().toNanos(), FIRST_METADATA_SCRUB.toNanos());
    }

    /** Reads at most one segment. Returns the delay before the next run. */
    Duration run() {
        Collection<PartitionReplica> open = replicas.get();
        if (open.size() != scrubs.size() || !scrubs.keySet().containsAll(open)) {
            scrubs.keySet().retainAll(Set.copyOf(open));
            open.forEach(replica -> scrubs.computeIfAbsent(replica, this::resume));
            totalBytes = measure();
        }
        if (!pace.interval().isZero() && nanoTime.getAsLong() - metadataDueNanos >= 0) {
            metadataDueNanos = nanoTime.getAsLong() + pace.interval().toNanos();
            scrubRaftFiles(raftFiles.metadataGroup());
        }
        long nowMs = clock.millis();
        Optional<Scrub> next = scrubs.values().stream()
                .filter(scrub -> isDue(scrub, nowMs))
                .min(Comparator.comparing((Scrub scrub) -> scrub.wanted == null)
                        .thenComparing(scrub -> !scrub.progress.inProgress())
                        .thenComparingLong(scrub -> scrub.progress.passBeganMs()));
        boolean advanced = next.isPresent() && advance(next.get(), nowMs);
        if (nanoTime.getAsLong() - savedNanos >= SAVE_INTERVAL.toNanos()) {
            save();
            totalBytes = measure();
        }
        return advanced ? Duration.ZERO : POLL_INTERVAL;
    }

    private Scrub resume(PartitionReplica replica) {
        var scrub = new Scrub(replica, saved.getOrDefault(replica.id().asUuid(), ScrubProgress.of(clock.millis())));
        if (scrub.progress.inProgress()) {
            scrub.files = replica.repair().inspection();
        }
        replica.repair().suspect(scrub.progress.damagedOffset());
        return scrub;
    }

    private boolean isDue(Scrub scrub, long nowMs) {
        // The absolute value keeps a clock that was set back from postponing the scrub.
        return scrub.wanted != null
                || (!pace.interval().isZero()
                        && (scrub.progress.inProgress()
                                || scrub.hasNewFiles()
                                || Math.abs(nowMs - scrub.progress.checkedMs())
                                        >= pace.interval().toMillis()));
    }

    /** Returns false if the segment could not be read. */
    private boolean advance(Scrub scrub, long nowMs) {
        Long wanted = scrub.wanted;
        boolean leads = isReadyLeader(scrub.replica);
        if (!scrub.progress.inProgress()
                || scrub.hasNewFiles()
                || (wanted != null && leads && !isAtOrAfter(scrub.leaderPassNanos, wanted))) {
            scrub.verifiedNanos = scrub.hasNewFiles() ? null : scrub.verifiedNanos;
            scrub.files = scrub.replica.repair().inspection();
            scrub.progress = scrub.progress.begin(nowMs);
            scrub.leaderPassNanos = leads ? Long.valueOf(nanoTime.getAsLong()) : null;
        }
        long next;
        try {
            next = scrub.replica.repair().scrub(scrub.progress.offset(), wanted == null ? throttle() : pace.urgent());
        } catch (IOException | RuntimeException e) {
            LOG.info("cannot scrub the replica of {}: {}", scrub.replica.id(), e.toString());
            // The pass begins again in its turn, so that this replica does not hold up the others.
            scrub.progress =
                    new ScrubProgress(scrub.progress.checkedMs(), nowMs, ScrubProgress.NONE, ScrubProgress.NONE);
            scrub.wanted = null;
            return false;
        }
        scrub.progress = next == LogInspection.END ? scrub.progress.finish() : scrub.progress.at(next);
        if (next == LogInspection.END) {
            scrubRaftFiles(scrub.replica.id().asUuid());
            scrub.verifiedNanos = scrub.leaderPassNanos;
            scrub.wanted = null;
        }
        return true;
    }

    private void scrubRaftFiles(UUID group) {
        raftFiles.scrub().apply(group).forEach(damage -> LOG.warn("the scrub rewrites a damaged file: {}", damage));
    }

    private long measure() {
        return scrubs.keySet().stream()
                .mapToLong(replica -> replica.bytesFrom(0))
                .sum();
    }

    private IoThrottle throttle() {
        double needed = 2_000.0 * totalBytes / Math.max(1, pace.interval().toMillis());
        double speedUp = Math.max(1, needed / MIN_BYTES_PER_SECOND);
        return read -> pace.throttle().acquire((long) Math.ceil(read / speedUp));
    }

    private static boolean isReadyLeader(PartitionReplica replica) {
        return replica.status().filter(PartitionReplica.Status::writable).isPresent();
    }

    private static boolean isAtOrAfter(@Nullable Long nanos, long sinceNanos) {
        return nanos != null && nanos - sinceNanos >= 0;
    }

    /**
     * Whether a complete pass over the replica has begun within {@code maxAge}, while it led. It has then read every record that was
     * committed {@code maxAge} ago, and its {@link LogInspection} has all the damage. If not, such a pass is made next.
     */
    boolean verifyAsLeader(PartitionReplica replica, Duration maxAge) {
        Scrub scrub = scrubs.get(replica);
        if (scrub == null || !isReadyLeader(replica)) {
            return false;
        }
        long sinceNanos = nanoTime.getAsLong() - maxAge.toNanos();
        if (isAtOrAfter(scrub.verifiedNanos, sinceNanos) && !scrub.hasNewFiles()) {
            return !replica.repair().inspection().hasSuspects();
        }
        if (scrub.wanted == null) {
            scrub.wanted = sinceNanos;
        }
        return false;
    }

    /** The time since the data was checked that has waited longest. */
    Duration oldestUnchecked() {
        long nowMs = clock.millis();
        return Duration.ofMillis(scrubs.values().stream()
                .mapToLong(scrub -> nowMs - scrub.progress.checkedMs())
                .reduce(0, Math::max));
    }

    /** Writes the progress if it has changed. */
    void save() {
        savedNanos = nanoTime.getAsLong();
        Map<UUID, ScrubProgress> all = new HashMap<>();
        scrubs.forEach((replica, scrub) -> all.put(
                replica.id().asUuid(),
                scrub.progress.damagedAt(replica.repair().inspection().damagedOffsets().asRanges().stream()
                        .mapToLong(Range::lowerEndpoint)
                        .findFirst()
                        .orElse(ScrubProgress.NONE))));
        try {
            if (!all.isEmpty() && !all.equals(saved)) {
                ScrubProgress.write(disk, file, all);
                saved = all;
            }
        } catch (IOException e) {
            LOG.info("cannot save the progress of the scrub: {}", e.toString());
        }
    }
}
