package io.raftlog.broker.storage;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.raftlog.broker.runtime.FullPass;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.RetiredCopy;
import io.raftlog.peer.v1.VerifyReplicaRequest;
import io.raftlog.peer.v1.VerifyReplicaResponse;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.PeerPort;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The second half of "verify, then delete", and the only place that deletes a replica's directory with records. A {@link RetiredCopy} is
 * deleted if its topic is, or once all of this holds:
 *
 * <ul>
 *   <li>The partition's leader has read all of its own log from its disk since the copy was retired. Those of the copy's records that
 *       it has only in the bucket, it has read from there.
 *   <li>The copy has no intact batch that is damaged there. Otherwise the leader or the bucket is repaired from it first.
 *   <li>The leader has all records of the copy that may have been acknowledged. Otherwise the partition has lost some, and the copy is
 *       moved to {@code abandoned/}.
 * </ul>
 *
 * <p>{@link #run} is confined to one thread. The other methods are thread-safe.
 */
final class RetiredCopies {

    private static final Logger LOG = LoggerFactory.getLogger(RetiredCopies.class);

    private static final PeerPort.Method<VerifyReplicaRequest, VerifyReplicaResponse> METHOD =
            new PeerPort.Method<>("verify-replica", VerifyReplicaRequest.parser(), VerifyReplicaResponse.parser());

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    /** A copy that waits for longer is reported, because it takes disk space. */
    private static final Duration WARNING_AGE = Duration.ofHours(1);

    /** See {@link RetiredCopy#lastRecords}. */
    private static final int MAX_OFFSETS = 2;

    private static final long MAX_AGE_MS = Duration.ofDays(365).toMillis();

    /** Verifies the records that a replica has only in the bucket. */
    @FunctionalInterface
    interface RemoteVerifier {
        /**
         * Returns all segments that the replica knows to be damaged, provided that it has read the others with such records within {@code
         * maxAge}. Otherwise returns empty, and reads them in the background. Does not block.
         *
         * @param offsets closed-open
         */
        Optional<Set<RemoteSegment>> verify(PartitionReplica replica, Range<Long> offsets, Duration maxAge);
    }

    /** A copy that waits for its leader's verification. */
    private static final class Waiting {
        final long seenNanos;
        final long firstOffset;
        final List<RetiredCopy.Last> last;

        @Nullable
        CompletableFuture<VerifyReplicaResponse> response;

        Waiting(long seenNanos, long firstOffset, List<RetiredCopy.Last> last) {
            this.seenNanos = seenNanos;
            this.firstOffset = firstOffset;
            this.last = last;
        }
    }

    private final DataDirectory directory;
    private final OpenReplicas replicas;
    private final ReplicaScrubber scrubber;
    private final RemoteVerifier remote;
    private final LatestMetadata images;
    private final PeerPort port;
    private final Function<PartitionId, Optional<Integer>> otherLeaders;
    private final LongSupplier nanoTime;

    private final Map<RetiredCopy, Waiting> waiting = new ConcurrentHashMap<>();
    private final FullPass fullPass = new FullPass();

    /** The {@link OpenReplicas#filesVersion} at which there was no retired copy; -1 if there may be one. */
    private long emptyAtVersion = -1;

    /** @param otherLeaders the node that leads a partition, if it is another one */
    RetiredCopies(
            DataDirectory directory,
            OpenReplicas replicas,
            ReplicaScrubber scrubber,
            RemoteVerifier remote,
            LatestMetadata images,
            PeerPort port,
            Function<PartitionId, Optional<Integer>> otherLeaders,
            LongSupplier nanoTime) {
        this.directory = directory;
        this.replicas = replicas;
        this.scrubber = scrubber;
        this.remote = remote;
        this.images = images;
        this.port = port;
        this.otherLeaders = otherLeaders;
        this.nanoTime = nanoTime;
    }

    /** Answers the nodes that have retired copies of the partitions that this node leads. */
    PeerPort.Registration serve() {
        return port.serveCalls(METHOD, request -> CompletableFuture.completedFuture(verify(request)));
    }

    private VerifyReplicaResponse verify(VerifyReplicaRequest request) {
        Duration maxAge = Duration.ofMillis(Math.max(0, Math.min(MAX_AGE_MS, request.getMaxAgeMs())));
        PartitionReplica replica = replicas.replica(PartitionId.fromUuid(ByteStrings.uuid(request.getGroupId())))
                .filter(open -> scrubber.verifyAsLeader(open, maxAge))
                .orElse(null);
        if (replica == null) {
            return VerifyReplicaResponse.getDefaultInstance();
        }
        // This follows the scrub, so that it covers the segments that have left the disk meanwhile.
        Optional<Set<RemoteSegment>> damagedObjects = remote.verify(replica, offsetsOf(request), maxAge);
        if (damagedObjects.isEmpty()) {
            return VerifyReplicaResponse.getDefaultInstance();
        }
        var response = VerifyReplicaResponse.newBuilder()
                .setTerm(replica.leadingEpoch())
                .setLogStartOffset(replica.logStartOffset());
        request.getOffsetsList().stream()
                .limit(MAX_OFFSETS)
                .forEach(offset -> response.addLeaderEpochs(replica.epochAt(offset, RecordBatch.NO_LEADER_EPOCH)));
        for (Range<Long> damaged :
                replica.repair().inspection().damagedOffsets().asRanges()) {
            response.addDamagedBuilder().setFromOffset(damaged.lowerEndpoint()).setToOffset(damaged.upperEndpoint());
        }
        damagedObjects
                .get()
                .forEach(segment -> response.addDamagedBuilder()
                        .setFromOffset(segment.baseOffset())
                        .setToOffset(segment.endOffset()));
        // A replica that was deposed meanwhile has no term to compare with.
        return response.setVerified(response.getTerm() != 0).build();
    }

    private static Range<Long> offsetsOf(VerifyReplicaRequest request) {
        long first = request.getFirstOffset();
        return Range.closedOpen(
                first, request.getOffsetsList().stream().map(last -> last + 1).reduce(first, Math::max));
    }

    List<StatusNotice> notices(int nodeId) {
        List<Path> overdue = waiting.entrySet().stream()
                .filter(entry -> nanoTime.getAsLong() - entry.getValue().seenNanos > WARNING_AGE.toNanos())
                .map(entry -> entry.getKey().directory())
                .sorted()
                .toList();
        return overdue.isEmpty()
                ? List.of()
                : List.of(new StatusNotice(
                        ErrorCode.RETIRED_COPY_KEPT,
                        "node " + nodeId + " has kept the files of a former replica for over an hour: " + overdue.get(0)
                                + (overdue.size() > 1 ? " and " + (overdue.size() - 1) + " more" : ""),
                        "they are deleted once the partition's leader has verified its own files and those in the bucket",
                        Severity.WARNING));
    }

    /** Returns the delay before the next run. */
    Duration run() {
        long version = replicas.filesVersion();
        // The search lists the directories of all replicas, which an idle node should not do twice a second.
        if (!fullPass.isDue(nanoTime.getAsLong()) && version == emptyAtVersion) {
            return POLL_INTERVAL;
        }
        emptyAtVersion = -1;
        try {
            var retired = directory.retired();
            waiting.keySet().retainAll(Set.copyOf(retired.values()));
            if (retired.isEmpty()) {
                emptyAtVersion = version;
            }
            MetadataImage image = images.latest();
            for (var entry : retired.entries()) {
                if (images.isTrusted()) {
                    advance(entry.getKey(), entry.getValue(), image);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return POLL_INTERVAL;
    }

    private void advance(PartitionId id, RetiredCopy copy, MetadataImage image) throws IOException {
        if (image.deletedTopics().contains(id.topicId())) {
            directory.delete(copy);
            return;
        }
        Waiting state = waiting.get(copy);
        if (state == null) {
            state = new Waiting(nanoTime.getAsLong(), copy.firstOffset(), copy.lastRecords());
            waiting.put(copy, state);
        }
        CompletableFuture<VerifyReplicaResponse> pending = state.response;
        if (pending != null && !pending.isDone()) {
            return;
        }
        VerifyReplicaResponse leader = pending == null || pending.isCompletedExceptionally()
                ? VerifyReplicaResponse.getDefaultInstance()
                : pending.join();
        if (!leader.getVerified() || copy.hasRecordsIn(damagedOn(leader))) {
            state.response = ask(id, state);
        } else if (!mayHaveLostRecords(state.last, leader)) {
            directory.delete(copy);
            LOG.info("deleted the retired copy of {}, whose leader is verified", image.nameOf(id));
        } else {
            LOG.warn(
                    "{} lacks committed records of its former replica on this node; the files are kept in {}",
                    image.nameOf(id),
                    directory.abandon(copy));
        }
    }

    /**
     * Whether the leader lacks a record of the copy that may have been acknowledged. One that the copy did not know to be committed was
     * only truncated, unless a recovery has given up entries since.
     */
    private static boolean mayHaveLostRecords(List<RetiredCopy.Last> last, VerifyReplicaResponse leader) {
        return IntStream.range(0, last.size()).anyMatch(i -> {
            RetiredCopy.Last record = last.get(i);
            return record.offset() >= leader.getLogStartOffset()
                    && record.leaderEpoch() != leader.getLeaderEpochs(i)
                    && (record.committed() || RecoveryPlan.isBetween(record.leaderEpoch(), leader.getTerm()));
        });
    }

    private static RangeSet<Long> damagedOn(VerifyReplicaResponse leader) {
        RangeSet<Long> offsets = TreeRangeSet.create();
        leader.getDamagedList()
                .forEach(range -> offsets.add(Range.closedOpen(range.getFromOffset(), range.getToOffset())));
        offsets.remove(Range.lessThan(leader.getLogStartOffset()));
        return offsets;
    }

    private CompletableFuture<VerifyReplicaResponse> ask(PartitionId id, Waiting state) {
        var request = VerifyReplicaRequest.newBuilder()
                .setGroupId(ByteStrings.of(id.asUuid()))
                .setMaxAgeMs(
                        Duration.ofNanos(nanoTime.getAsLong() - state.seenNanos).toMillis())
                .setFirstOffset(state.firstOffset)
                .addAllOffsets(state.last.stream().map(RetiredCopy.Last::offset).toList())
                .build();
        boolean leads =
                replicas.replica(id).filter(own -> own.leadingEpoch() != 0).isPresent();
        return otherLeaders
                .apply(id)
                .filter(leader -> !leads)
                .map(leader -> port.call(leader, METHOD, request, CALL_TIMEOUT))
                .orElseGet(() -> CompletableFuture.completedFuture(verify(request)));
    }
}
