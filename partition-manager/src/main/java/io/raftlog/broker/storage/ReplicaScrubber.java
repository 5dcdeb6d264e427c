package io.raftlog.broker.storage;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
 * replica is read for another node or a consumer is also reported. Confined to one thread, except {@link #damage}.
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
    private final Map<PartitionReplica, String> damaged = new ConcurrentHashMap<>();
    private final Map<PartitionReplica, Long> reportedAt = new HashMap<>();
    private long polledNanos;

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
    Duration run(Supplier<MetadataImage> images) {
        Optional<PartitionReplica> due =
                poll(images.get()).stream().filter(this::isDue).findFirst();
        due.ifPresent(replica -> verify(replica, images));
        return due.isPresent() ? Duration.ZERO : POLL_INTERVAL;
    }

    /** Reports the damage that is known, and returns the open replicas. */
    private Set<PartitionReplica> poll(MetadataImage image) {
        polledNanos = nanoTime.getAsLong();
        Set<PartitionReplica> open = new LinkedHashSet<>(replicas.get());
        verifiedAt.keySet().retainAll(open);
        damaged.keySet().retainAll(open);
        // A replica whose files were replaced is verified again.
        damaged.keySet()
                .removeIf(replica ->
                        replica.hasUnverifiedFiles() && replica.damage().isEmpty());
        reportedAt.keySet().retainAll(open);
        open.forEach(replica -> replica.damage().ifPresent(found -> markDamaged(replica, found, image)));
        damaged.keySet().forEach(replica -> report(replica, image));
        return open;
    }

    /** What is wrong with each damaged replica. */
    Map<PartitionId, String> damage() {
        Map<PartitionId, String> all = new HashMap<>();
        damaged.forEach((replica, found) -> all.put(replica.id(), found));
        return all;
    }

    private boolean isDue(PartitionReplica replica) {
        Long last = verifiedAt.get(replica);
        return !interval.isZero()
                && !damaged.containsKey(replica)
                && (last == null || replica.hasUnverifiedFiles() || nanoTime.getAsLong() - last >= interval.toNanos());
    }

    private void verify(PartitionReplica replica, Supplier<MetadataImage> images) {
        MetadataImage image = images.get();
        try {
            replica.verify(bytes -> {
                // A large replica takes hours, and the damage that consumers meet must not wait for it.
                if (nanoTime.getAsLong() - polledNanos >= POLL_INTERVAL.toNanos()) {
                    poll(images.get());
                }
                return throttle.acquire(bytes);
            });
        } catch (CorruptLogException e) {
            markDamaged(replica, String.valueOf(e.getMessage()), image);
        } catch (IOException | RuntimeException e) {
            LOG.info("cannot scrub the replica of {}: {}", image.nameOf(replica.id()), e.toString());
        }
        verifiedAt.put(replica, nanoTime.getAsLong());
    }

    private void markDamaged(PartitionReplica replica, String found, MetadataImage image) {
        if (damaged.putIfAbsent(replica, found) == null) {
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
        if (!justReported
                && replicated
                && image.membership()
                        .reassignment(id)
                        .filter(step -> !step.shrinksTo(nodeId))
                        .isEmpty()) {
            reportedAt.put(replica, now);
            reports.accept(Commands.rebuildReplica(id, nodeId));
        }
    }

    /** Reports the damaged replicas that are not being rebuilt. Thread-safe. */
    List<StatusNotice> notices(MetadataImage image) {
        return damage().entrySet().stream()
                .filter(found -> image.membership()
                        .reassignment(found.getKey())
                        .filter(step -> step.isRebuild() && step.involves(nodeId))
                        .isEmpty())
                .map(found -> new StatusNotice(
                        ErrorCode.STORAGE_FAILED,
                        "the replica of " + image.nameOf(found.getKey()) + " on node " + nodeId + " is damaged: "
                                + found.getValue(),
                        "check the disk. The replica is rebuilt if the partition has others; see the progress: raftlog partition list",
                        Severity.PROBLEM))
                .toList();
    }
}
