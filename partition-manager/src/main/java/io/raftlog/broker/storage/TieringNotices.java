package io.raftlog.broker.storage;

import io.raftlog.broker.config.RemoteSettings;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.log.remote.Catalog;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.TieringProgress;
import io.raftlog.partition.TieringProgress.Trouble;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.protocol.ShellCommand;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Tells the operator what is wrong with the bucket, and the way out. Each kind of notice names one partition at a time.
 *
 * <p>Thread-safe.
 */
final class TieringNotices {
    private static final String OTHER_HISTORY_HINT =
            "a clone, a rollback or a recovery has left them. Restore what you need, then delete them by hand; see docs/how-to/tiering.md";

    private record DiskSample(long atNanos, long freeBytes) {}

    private final int nodeId;
    private final DiskSpaceGuard space;
    private final LongSupplier nanoTime;

    private volatile DiskSample beforeTrouble;

    TieringNotices(int nodeId, DiskSpaceGuard space, LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.space = space;
        this.nanoTime = nanoTime;
        this.beforeTrouble = new DiskSample(nanoTime.getAsLong(), space.free());
    }

    /** The message of a file system's exception is only a path. */
    static String reasonOf(Exception failure) {
        return failure instanceof IOException && !(failure instanceof FileSystemException)
                ? String.valueOf(failure.getMessage())
                : failure.toString();
    }

    /** Notes the free space while there is no trouble. */
    void sampleDisk() {
        beforeTrouble = new DiskSample(nanoTime.getAsLong(), space.free());
    }

    List<StatusNotice> of(
            Optional<Trouble> trouble, List<TieringTask> tasks, List<Catalog.Entry> forkedTopics, MetadataImage image) {
        List<PartitionReplica> replicas =
                tasks.stream().map(TieringTask::replica).toList();
        return Stream.of(
                        trouble.map(this::unavailable),
                        damage(replicas, image),
                        lostStart(tasks, image),
                        foreignObjects(replicas, image),
                        forkedTopics.stream().findFirst().map(TieringNotices::forked))
                .flatMap(Optional::stream)
                .toList();
    }

    private StatusNotice unavailable(Trouble trouble) {
        return new StatusNotice(
                ErrorCode.BUCKET_UNAVAILABLE,
                "node " + nodeId + " cannot use the bucket: " + trouble.reason()
                        + ". Writes continue, and records stay on its disk" + untilFull(),
                "check the bucket, its lifecycle rules, the credentials, and that all nodes have the same "
                        + RemoteSettings.URL + "; the node keeps trying",
                Severity.PROBLEM);
    }

    /** Extrapolates the use of the disk since the trouble began. */
    private String untilFull() {
        DiskSample before = beforeTrouble;
        long usedBytes = before.freeBytes() - space.free();
        if (usedBytes <= 0 || space.low()) {
            return "";
        }
        double minutes = (nanoTime.getAsLong() - before.atNanos()) / 60e9 * (space.free() - space.needed()) / usedBytes;
        return String.format(
                Locale.ROOT,
                ", which is full in about %s at this rate",
                minutes < 120 ? Math.round(minutes) + " min" : Math.round(minutes / 60) + " h");
    }

    /** A partition that needs a trim comes first, because the repairs of the others may wait for that. */
    private Optional<StatusNotice> damage(List<PartitionReplica> replicas, MetadataImage image) {
        List<PartitionReplica> damaged = replicas.stream()
                .filter(replica -> !replica.tiering().damage().isEmpty())
                .toList();
        return damaged.stream()
                .min(Comparator.comparing(
                        replica -> replica.tiering().unreadableEnd().isEmpty()))
                .flatMap(replica -> damageOf(replica, image, damaged.size() - 1));
    }

    private Optional<StatusNotice> damageOf(PartitionReplica replica, MetadataImage image, int others) {
        NavigableMap<RemoteSegment, String> damage = replica.tiering().damage();
        String trim = replica.tiering().unreadableEnd().stream()
                .mapToObj(end -> ". Or give up all records up to the last that this node cannot read: "
                        + trim(replica, end, image))
                .findAny()
                .orElse("");
        return Optional.ofNullable(damage.firstEntry())
                .map(first -> new StatusNotice(
                        ErrorCode.BUCKET_UNAVAILABLE,
                        "objects",
                        "node " + nodeId + " cannot read the offsets "
                                + first.getKey().baseOffset() + " to "
                                + (first.getKey().endOffset() - 1) + " of " + image.nameOf(replica.id())
                                + " from the bucket: " + first.getValue()
                                + (damage.size() > 1 ? "; nor " + (damage.size() - 1) + " later segments" : "")
                                + (others > 0 ? "; nor objects of " + others + " more partitions" : "")
                                + ". Consumers wait there, unless the nodes can upload the records again",
                        "put the objects back, check " + RemoteSettings.URL + ", and wait a minute" + trim,
                        Severity.PROBLEM));
    }

    private Optional<StatusNotice> lostStart(List<TieringTask> tasks, MetadataImage image) {
        return tasks.stream()
                .filter(task -> task.progress().state() == TieringProgress.State.WRONG)
                .map(TieringTask::replica)
                .filter(replica -> replica.tiering().awaitsLogStart())
                .findFirst()
                .map(replica -> new StatusNotice(
                        ErrorCode.BUCKET_UNAVAILABLE,
                        "start",
                        "a recovery has lost the log start offset of " + image.nameOf(replica.id()) + ", and node "
                                + nodeId
                                + " finds no manifest with the records before offset " + replica.logStartOffset()
                                + " in the bucket. Consumers of those wait",
                        "check " + RemoteSettings.URL + ", and wait a minute. Or confirm that the log begins there: "
                                + trim(replica, replica.logStartOffset(), image),
                        Severity.PROBLEM));
    }

    private static String trim(PartitionReplica replica, long before, MetadataImage image) {
        return image.topic(replica.id().topicId())
                .map(topic -> ShellCommand.of("topic trim", topic.name())
                        .with("--partition", replica.id().partition())
                        .with("--before", before)
                        .with("--apply")
                        .toString())
                .orElse("");
    }

    private static Optional<StatusNotice> foreignObjects(List<PartitionReplica> replicas, MetadataImage image) {
        return replicas.stream()
                .flatMap(replica -> replica.tiering().foreignObjects().stream()
                        .map(objects -> new StatusNotice(
                                ErrorCode.OBJECTS_UNLISTED,
                                "the bucket has objects of " + image.nameOf(replica.id())
                                        + " that its log does not list: " + objects
                                        + ". Retention spares what such a manifest lists",
                                OTHER_HISTORY_HINT,
                                Severity.WARNING)))
                .findFirst();
    }

    private static StatusNotice forked(Catalog.Entry topic) {
        return new StatusNotice(
                ErrorCode.OBJECTS_UNLISTED,
                "deleted",
                "the objects of the deleted topic " + topic.name()
                        + " stay in the bucket, which may have another history of it below topics/" + topic.topicId(),
                OTHER_HISTORY_HINT,
                Severity.WARNING);
    }
}
