package io.raftlog.broker.storage;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies this node's replicas in the background, and requests a rebuild of each damaged replica. Replicas are read
 * one at a time, at a limited rate.
 *
 * <p>Opening a replica only checks what is newer than its checkpoint, and older records are rarely read. Without
 * scrubbing, damage would be found only when another replica is lost and has to be copied from the damaged one.
 *
 * <p>Each replica is verified once after it is opened or copied, and then periodically. Damage that is detected while a
 * replica is sent to another node is also reported. Confined to one thread.
 */
final class ReplicaScrubber {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaScrubber.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

    private final int nodeId;
    private final Supplier<Collection<PartitionReplica>> replicas;
    private final Consumer<Command> reports;
    private final Duration interval;
    private final IoThrottle throttle;
    private final LongSupplier nanoTime;
    private final Map<PartitionReplica, Long> verifiedAt = new HashMap<>();
    private final Set<PartitionReplica> damaged = new HashSet<>();
    private final Map<PartitionReplica, Long> reportedAt = new HashMap<>();

    /**
     * @param replicas the serving replicas; a rebuilt replica is a new object
     * @param interval how often each replica is read, or zero for never; damage that other readers find is reported in
     *     any case
     */
    ReplicaScrubber(
            int nodeId,
            Supplier<Collection<PartitionReplica>> replicas,
            Consumer<Command> reports,
            Duration interval,
            IoThrottle throttle,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.replicas = replicas;
        this.reports = reports;
        this.interval = interval;
        this.throttle = throttle;
        this.nanoTime = nanoTime;
    }

    /** Verifies at most one replica. Returns the delay before the next run. */
    Duration run(MetadataImage image) {
        Set<PartitionReplica> open = new LinkedHashSet<>(replicas.get());
        verifiedAt.keySet().retainAll(open);
        damaged.retainAll(open);
        // A replica whose files were replaced is no longer damaged.
        damaged.removeIf(
                replica -> replica.hasUnverifiedFiles() && replica.damage().isEmpty());
        reportedAt.keySet().retainAll(open);
        open.forEach(replica -> replica.damage().ifPresent(found -> markDamaged(replica, found, image)));
        Optional<PartitionReplica> due = open.stream().filter(this::isDue).findFirst();
        due.ifPresent(replica -> verify(replica, image));
        damaged.forEach(replica -> report(replica, image));
        return due.isPresent() ? Duration.ZERO : POLL_INTERVAL;
    }

    private boolean isDue(PartitionReplica replica) {
        Long last = verifiedAt.get(replica);
        return !interval.isZero()
                && !damaged.contains(replica)
                && (last == null || replica.hasUnverifiedFiles() || nanoTime.getAsLong() - last >= interval.toNanos());
    }

    private void verify(PartitionReplica replica, MetadataImage image) {
        try {
            replica.verify(throttle);
        } catch (CorruptLogException e) {
            markDamaged(replica, String.valueOf(e.getMessage()), image);
        } catch (IOException | RuntimeException e) {
            LOG.info("cannot scrub the replica of {}: {}", image.nameOf(replica.id()), e.toString());
        }
        verifiedAt.put(replica, nanoTime.getAsLong());
    }

    private void markDamaged(PartitionReplica replica, String found, MetadataImage image) {
        if (damaged.add(replica)) {
            LOG.error("the replica of {} on this node is damaged: {}", image.nameOf(replica.id()), found);
        }
    }

    /**
     * Requests a rebuild of a damaged replica. The request is repeated until the replica is replaced; the metadata
     * group and the partition's leader decide when that is possible.
     */
    private void report(PartitionReplica replica, MetadataImage image) {
        long now = nanoTime.getAsLong();
        PartitionId id = replica.id();
        Long last = reportedAt.get(replica);
        boolean justReported = last != null && now - last < REPORT_INTERVAL.toNanos();
        boolean replicated = image.topic(id.topicId())
                .filter(topic ->
                        topic.partitions().get(id.partition()).replicas().size() > 1)
                .isPresent();
        if (!justReported && replicated && image.membership().reassignment(id).isEmpty()) {
            reportedAt.put(replica, now);
            reports.accept(Commands.rebuildReplica(id, nodeId));
        }
    }
}
