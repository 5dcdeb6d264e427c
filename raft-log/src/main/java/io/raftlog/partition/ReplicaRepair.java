package io.raftlog.partition;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.RangeSet;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.BatchSource;
import io.raftlog.log.IntactBatches;
import io.raftlog.log.LogInspection;
import io.raftlog.log.LostMarkers;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.SegmentRepair;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.log.remote.DamagedObjectException;
import io.raftlog.log.remote.RemoteSegment;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds and repairs the damage in a replica's committed batches. The replica keeps its vote meanwhile: Raft needs the terms and indexes
 * of its entries, and never needs the bytes of a committed one to decide anything.
 *
 * <p>Thread-safe, but only one thread at a time may call {@link #inspect} or {@link #attempt}. A seed may replace the files at any
 * time; a call that is in progress then throws {@link io.raftlog.log.LogClosedException}.
 */
public final class ReplicaRepair {

    private final PartitionStateMachine machine;
    private final LogMaintainer maintainer;

    ReplicaRepair(PartitionStateMachine machine, LogMaintainer maintainer) {
        this.machine = machine;
        this.maintainer = maintainer;
    }

    /** What is known or suspected about the replica's current files. It is another object after a seed. */
    public LogInspection inspection() {
        return machine.log().inspection();
    }

    /**
     * Sets the listener that runs after the replica has got a suspect or a {@link #problem}, or its files were replaced. It may run under
     * the replica's locks, and must not block.
     */
    public void onChange(Runnable listener) {
        machine.onRepairChange(listener);
    }

    /** Notes that the committed batch with this offset may be damaged. Does nothing if the replica has no such batch. */
    public void suspect(long offset) {
        OpenFiles files = machine.openFiles();
        if (offset >= files.log().startOffset() && offset < committedEnd(files)) {
            files.log().inspection().suspect(offset);
        }
    }

    /** See {@link LogInspection#scrub}. */
    public long scrub(long offset, IoThrottle throttle) throws IOException {
        OpenFiles files = machine.openFiles();
        return files.log().inspection().scrub(offset, committedEnd(files), throttle);
    }

    /** See {@link LogInspection#inspectSuspects}. */
    public void inspect() throws IOException {
        OpenFiles files = machine.openFiles();
        files.log().inspection().inspectSuspects(committedEnd(files));
    }

    /**
     * Tries to repair the known damage; see {@link SegmentRepair}. The bucket is the last source. Blocks.
     *
     * @param skipped the offsets that get empty batches if no source has them
     * @param aborts the markers that some of them get instead
     * @return empty if nothing was tried, because the replica is being compacted
     */
    public Optional<SegmentRepair.Result> attempt(
            List<BatchSource> sources, RangeSet<Long> skipped, List<AbortedTransaction> aborts) throws IOException {
        OpenFiles files = machine.openFiles();
        PartitionLog log = files.log();
        var bucket = new BucketSource(files.applied());
        var request = new SegmentRepair.Request(
                Stream.concat(sources.stream(), Stream.of(bucket)).toList(),
                files.applied().logStartOffset(),
                committedEnd(files),
                ImmutableRangeSet.copyOf(skipped),
                aborts,
                machine.freeBytes());
        Optional<SegmentRepair.Result> result =
                maintainer.unlessCompacting(() -> SegmentRepair.repairAll(log, request));
        if (bucket.failure != null
                && result.filter(attempt -> !attempt.missing().isEmpty()).isPresent()) {
            // The batches must not be reported as lost, or an operator would give them up.
            throw new IOException(
                    "the bucket has the batches, but cannot be read: " + bucket.failure.getMessage(), bucket.failure);
        }
        return result;
    }

    /** See {@link LostMarkers#find}. Compaction does not pass damage, so it cannot change the result. */
    public Optional<List<AbortedTransaction>> lostMarkers(RangeSet<Long> skipped, long maxBytes) throws IOException {
        OpenFiles files = machine.openFiles();
        long stable = files.applied().lastStableOffset();
        long applied = files.applied().nextOffset();
        if (stable < skipped.span().upperEndpoint() || committedEnd(files) < applied) {
            throw new IOException("a transaction from before these offsets may still be open");
        }
        return LostMarkers.find(files.log(), skipped, applied, maxBytes);
    }

    private final class BucketSource implements BatchSource {
        private final AppliedCommands applied;

        @Nullable
        IOException failure;

        BucketSource(AppliedCommands applied) {
            this.applied = applied;
        }

        @Override
        public List<IntactBatches> read(long fromOffset, long toOffset) throws IOException {
            List<RemoteSegment> segments = applied.remote().within(fromOffset, toOffset);
            if (segments.isEmpty()) {
                return List.of();
            }
            try {
                RemoteSegment first = segments.get(0);
                return List.of(new IntactBatches(
                        machine.remote().readAround(first, Math.max(fromOffset, first.baseOffset())), 0, 0));
            } catch (DamagedObjectException damagedToo) {
                return List.of();
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }
    }

    /**
     * Has the Raft entries purged whose batches could not be read for a follower. That follower then gets a seed, which copies the log
     * with its damage, instead of waiting for a batch that may be lost.
     *
     * @return whether such entries are left, so that the call must be repeated
     */
    public boolean releaseUnreadableEntries() {
        return maintainer.release(machine.unreadableBelow());
    }

    /** The first thing that is known to be wrong with the replica. Cheap if nothing is. */
    public Optional<String> problem() {
        return inspection().firstProblem().or(machine::rebuildReason).or(machine::unreadableUncommitted);
    }

    /** Why only a rebuild can help this replica; empty if that is not so. */
    public Optional<String> rebuildReason() {
        return machine.rebuildReason();
    }

    /** A follower may apply an entry before it has replaced the batches of an earlier leader. */
    private static long committedEnd(OpenFiles files) {
        return Math.min(
                files.writes().writtenEnd(files.applied().nextOffset()),
                files.log().endOffset());
    }
}
