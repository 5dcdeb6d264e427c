package io.raftlog.broker.storage;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.partition.seed.ReplicaSpace;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.Severity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses new records while the disk has too little free space. Followers may use half of that reserve, for the records
 * that their leaders have already accepted. Writes are accepted again as soon as there is space.
 *
 * <p>If the disk fills up nevertheless, the failing write halts the node.
 *
 * <p>{@link #check} is confined to one thread; everything else is thread-safe.
 */
public final class DiskSpaceGuard implements ReplicaSpace {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceGuard.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration LOW_SPACE_CHECK_INTERVAL = Duration.ofMillis(100);
    /**
     * Checks are more frequent when the free space is below this multiple of {@link SpaceLimits#resumeBytes}, because
     * one second of writes could then use up the margin.
     */
    private static final int LOW_SPACE_FACTOR = 4;

    private final Path directory;
    private final DiskUsage space;
    private final SpaceLimits limits;
    private final Ballast ballast;
    private volatile boolean low;
    private volatile long free;
    private volatile long total;
    private boolean checkFailing;

    /** The bytes that followers have reserved since the last check. */
    private final AtomicLong reserved = new AtomicLong();

    private DiskSpaceGuard(Path directory, DiskUsage space, SpaceLimits limits) {
        this.directory = directory;
        this.space = space;
        this.limits = limits;
        this.ballast = new Ballast(directory);
    }

    /**
     * Creates the guard, and deletes the ballast file if there is too little space to start. Must be called before any
     * other part of the node writes to the disk.
     *
     * @throws NodeStartException if the disk is full
     */
    public static DiskSpaceGuard open(Path directory, NodeConfig.Disk config) throws NodeStartException {
        try {
            DiskUsage space = DiskUsage.of(directory);
            return open(directory, space, SpaceLimits.of(config.freeMinBytes(), config.ballastBytes(), space.total()));
        } catch (IOException e) {
            throw new NodeStartException(
                    ErrorCode.STORAGE_FAILED,
                    "cannot read the free space on the disk of " + directory + ": " + e,
                    "check the disk and the permissions of the directory",
                    e);
        }
    }

    static DiskSpaceGuard open(Path directory, DiskUsage space, SpaceLimits limits)
            throws IOException, NodeStartException {
        DiskSpaceGuard guard = new DiskSpaceGuard(directory, space, limits);
        guard.free = space.free();
        if (guard.free < limits.startBytes() && guard.ballast.size() > 0) {
            guard.ballast.release();
            LOG.warn("deleted the ballast in {}: {} bytes were left", directory, guard.free);
            guard.free = space.free();
        }
        if (guard.free < limits.startBytes()) {
            throw new NodeStartException(
                    ErrorCode.STORAGE_FULL,
                    "the disk of " + directory + " has " + mib(guard.free) + " left; a node needs "
                            + mib(limits.startBytes()) + " to start",
                    "free space there, then start it again; see the disk usage:  df -h "
                            + Names.shellWord(directory.toString()));
        }
        guard.check();
        return guard;
    }

    /** @return the delay before the next check of the free space */
    public Duration check() {
        try {
            free = space.free();
            reserved.set(0);
            total = space.total();
            if (!low && free < limits.writeBytes()) {
                low = true;
                LOG.warn("{}", message());
            } else if (low && free >= limits.resumeBytes()) {
                low = false;
                LOG.info("the disk of {} has {} left: new records are accepted again", directory, mib(free));
            }
            restoreBallast();
            checkFailing = false;
        } catch (IOException e) {
            if (!checkFailing) {
                LOG.warn("cannot read the free space on the disk of {}", directory, e);
            }
            checkFailing = true;
        }
        return free < LOW_SPACE_FACTOR * limits.resumeBytes() ? LOW_SPACE_CHECK_INTERVAL : CHECK_INTERVAL;
    }

    private void restoreBallast() throws IOException {
        long missing = limits.ballastBytes() - ballast.size();
        if (missing > 0 && free > limits.resumeBytes() + missing) {
            ballast.reserve(limits.ballastBytes());
        }
    }

    /** The free bytes at the last check. */
    public long free() {
        return free;
    }

    /** The size of the file system at the last check. */
    public long total() {
        return total;
    }

    /** Free bytes below which new records are refused. */
    public long needed() {
        return limits.writeBytes();
    }

    /** Whether less than this share of the disk is left before new records are refused. */
    public boolean isWithin(double share) {
        return low || free < needed() + share * total;
    }

    /** Whether new records are refused here. */
    public boolean low() {
        return low;
    }

    /**
     * Returns the free bytes beyond {@link SpaceLimits#resumeBytes}, the free space at which a full node accepts
     * records again. The result may be negative.
     */
    @Override
    public long bytes() throws IOException {
        return space.free() - limits.resumeBytes();
    }

    @Override
    public boolean tryReserve(long bytes, boolean blocksCommit) {
        if (free - reserved.get() - bytes < (blocksCommit ? limits.startBytes() : limits.followerBytes())) {
            return false;
        }
        reserved.addAndGet(bytes);
        return true;
    }

    /** Returns the refusal for new records; empty if there is enough space. */
    public Optional<Refusal> refusal() {
        return low ? Optional.of(new Refusal(ErrorCode.STORAGE_FULL, message(), hint())) : Optional.empty();
    }

    public List<StatusNotice> notices() {
        return low ? List.of(new StatusNotice(ErrorCode.STORAGE_FULL, message(), hint(), Severity.PROBLEM)) : List.of();
    }

    private String message() {
        return "the disk of " + directory + " has " + mib(free) + " left, less than the " + mib(limits.writeBytes())
                + " that new records need; reads continue";
    }

    private String hint() {
        return "delete old records (raftlog topic trim TOPIC --before end, or a shorter retention.ms), or free space"
                + " there; writes are then accepted again. The limit is disk.free.min.bytes:  df -h "
                + Names.shellWord(directory.toString());
    }

    private static String mib(long bytes) {
        return String.format(Locale.ROOT, "%.1f MiB", bytes / (double) (1 << 20));
    }
}
