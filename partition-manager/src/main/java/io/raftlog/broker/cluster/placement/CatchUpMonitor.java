package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.OpenReplicas;
import io.raftlog.log.LogClosedException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.peer.v1.BacklogRequest;
import io.raftlog.peer.v1.BacklogResponse;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.PeerPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Tracks the replicas of this node that their leaders count as out of sync, and estimates the bytes and the time that are left.
 * While there are any, stopping another node may stop writes.
 *
 * <p>{@link #run} is confined to one thread. The other methods are thread-safe.
 */
public final class CatchUpMonitor {
    private static final PeerPort.Method<BacklogRequest, BacklogResponse> METHOD =
            new PeerPort.Method<>("backlog", BacklogRequest.parser(), BacklogResponse.parser());
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration STARTING_INTERVAL = Duration.ofMillis(100);

    /** A replica is reported after this time, so that a reopened connection does not change the node's readiness. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    /** After a start, partitions without a known leader delay readiness for this long. Their leaders' heartbeats may be late. */
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(10);

    private static final int MAX_SAMPLES = 30;

    /**
     * What is left to catch up.
     *
     * @param seconds -1 if the backlog is not shrinking
     */
    public record Backlog(long bytes, long seconds) {}

    private record Sample(long atNanos, long bytes) {}

    private final int nodeId;
    private final Supplier<MetadataImage> images;
    private final OpenReplicas replicas;
    private final Liveness liveness;
    private final PeerPort port;
    private final LongSupplier nanoTime;
    private final Map<PartitionId, Long> behindSinceNanos = new HashMap<>();
    private final ArrayDeque<Sample> samples = new ArrayDeque<>();
    private Set<PartitionId> assigned = Set.of();
    private long seenVersion = -1;
    private long startNanos;
    private volatile boolean caughtUpOnce;
    private volatile List<PartitionId> behind = List.of();
    private volatile Backlog backlog = new Backlog(0, 0);

    public CatchUpMonitor(
            int nodeId,
            Supplier<MetadataImage> images,
            OpenReplicas replicas,
            Liveness liveness,
            PeerPort port,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.images = images;
        this.replicas = replicas;
        this.liveness = liveness;
        this.port = port;
        this.nanoTime = nanoTime;
    }

    public PeerPort.Registration serve() {
        return port.serveCalls(METHOD, request -> {
            var response = BacklogResponse.newBuilder();
            for (BacklogRequest.From from : request.getPartitionsList()) {
                Optional<PartitionReplica> replica = replicas.replica(Protos.partitionId(from.getPartition()));
                response.setSizeBytes(response.getSizeBytes()
                        + replica.map(led -> led.bytesFrom(from.getOffset())).orElse(0L));
                response.addLogStartOffsets(
                        replica.map(PartitionReplica::logStartOffset).orElse(0L));
            }
            return CompletableFuture.completedFuture(response.build());
        });
    }

    /** Must first be called once the node is registered. Returns the delay before the next run. */
    public Duration run() {
        long nowNanos = nanoTime.getAsLong();
        startNanos = seenVersion < 0 ? nowNanos : startNanos;
        follow(images.get());
        Set<PartitionId> led = replicas.led().epochs().keySet();
        boolean allLed = true;
        for (PartitionId id : assigned) {
            if (!led.contains(id) && leaderOf(id).isEmpty()) {
                allLed = false;
            } else if (isBehind(id, led)) {
                behindSinceNanos.putIfAbsent(id, nowNanos);
            } else {
                behindSinceNanos.remove(id);
            }
        }
        List<PartitionId> late = behindSinceNanos.entrySet().stream()
                .filter(since -> nowNanos - since.getValue() >= GRACE.toNanos())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        estimate(late, nowNanos);
        behind = late;
        if (behindSinceNanos.isEmpty() && (allLed || nowNanos - startNanos > LEADER_TIMEOUT.toNanos())) {
            caughtUpOnce = true;
        }
        return caughtUpOnce || !late.isEmpty() ? INTERVAL : STARTING_INTERVAL;
    }

    private void follow(MetadataImage image) {
        if (image.version() != seenVersion) {
            seenVersion = image.version();
            // All nodes open new partitions at once, and must not all become unready for it.
            Set<PartitionId> opening = caughtUpOnce ? image.membership().blankOn(nodeId) : Set.of();
            assigned = image.topics().values().stream()
                    .flatMap(RegisteredTopic::partitionIds)
                    .filter(id -> image.replicas(id).contains(nodeId) && !opening.contains(id))
                    .collect(Collectors.toSet());
            behindSinceNanos.keySet().retainAll(assigned);
        }
    }

    private boolean isBehind(PartitionId id, Set<PartitionId> led) {
        return !led.contains(id)
                && (liveness.leaders().isOutOfSync(id, nodeId)
                        || replicas.find(id).isEmpty());
    }

    private Optional<Integer> leaderOf(PartitionId id) {
        return liveness.leaders().find(id).map(LeaderAndEpoch::nodeId).filter(leader -> !liveness.suspects(leader));
    }

    private void estimate(List<PartitionId> late, long nowNanos) {
        if (late.isEmpty()) {
            samples.clear();
            backlog = new Backlog(0, 0);
            return;
        }
        try {
            long bytes = bytesLeft(late);
            samples.add(new Sample(nowNanos, bytes));
            Sample first = samples.size() > MAX_SAMPLES ? samples.remove() : samples.element();
            double elapsedSeconds = (nowNanos - first.atNanos()) / 1e9;
            backlog = new Backlog(
                    bytes,
                    first.bytes() > bytes ? (long) Math.ceil(bytes * elapsedSeconds / (first.bytes() - bytes)) : -1);
        } catch (CompletionException leaderUnreachable) {
            backlog = new Backlog(backlog.bytes(), -1);
        }
    }

    private long bytesLeft(List<PartitionId> late) {
        long seedBytes = 0;
        Map<Integer, BacklogRequest.Builder> requests = new HashMap<>();
        for (PartitionId id : late) {
            var lacking =
                    replicas.replica(id).map(PartitionReplica::backlog).orElse(new PartitionReplica.Backlog(0, 0));
            seedBytes += lacking.seedBytes();
            leaderOf(id)
                    .ifPresent(leader -> requests.computeIfAbsent(leader, first -> BacklogRequest.newBuilder())
                            .addPartitionsBuilder()
                            .setPartition(Protos.partitionId(id))
                            .setOffset(lacking.offset()));
        }
        return seedBytes
                + requests.entrySet().stream()
                        .mapToLong(request ->
                                ask(request.getKey(), request.getValue().build()))
                        .sum();
    }

    /** Returns the bytes that a leader has beyond these replicas, and deletes their records that have expired meanwhile. */
    private long ask(int leader, BacklogRequest request) {
        BacklogResponse response = port.call(leader, METHOD, request, INTERVAL).join();
        for (int i = 0; i < Math.min(request.getPartitionsCount(), response.getLogStartOffsetsCount()); i++) {
            Optional<PartitionReplica> replica =
                    replicas.replica(Protos.partitionId(request.getPartitions(i).getPartition()));
            try {
                if (replica.isPresent()) {
                    replica.get().deleteExpired(response.getLogStartOffsets(i));
                }
            } catch (LogClosedException replaced) {
                // A seed or a rebuild has deleted these files.
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return response.getSizeBytes();
    }

    public Backlog backlog() {
        return backlog;
    }

    /** Returns why no other node should be stopped now; empty if this node's replicas are in sync. */
    public Optional<String> whyBehind() {
        return notices().stream()
                .map(StatusNotice::message)
                .findAny()
                .or(() ->
                        caughtUpOnce ? Optional.empty() : Optional.of("not every replica of the node is in sync yet"));
    }

    public List<StatusNotice> notices() {
        List<PartitionId> late = behind;
        if (late.isEmpty()) {
            return List.of();
        }
        Backlog left = backlog;
        return List.of(new StatusNotice(
                ErrorCode.CATCHING_UP,
                String.format(
                        Locale.ROOT,
                        "node %d is catching up in %s%s: %.1f MB left, %s",
                        nodeId,
                        images.get().nameOf(late.get(0)),
                        late.size() > 1 ? " and " + (late.size() - 1) + " more" : "",
                        left.bytes() / 1e6,
                        left.seconds() < 0 ? "no progress yet" : "about " + left.seconds() + " s"),
                "do not stop another node until then; wait for it: raftlog cluster health --wait 1h",
                Severity.PROBLEM));
    }
}
