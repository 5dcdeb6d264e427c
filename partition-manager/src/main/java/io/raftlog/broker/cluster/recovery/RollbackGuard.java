package io.raftlog.broker.cluster.recovery;

import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.broker.storage.DirectoryEpochs;
import io.raftlog.broker.storage.LocalReplicas;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles both sides of a data directory that was replaced or rolled back. On that node it quarantines the replicas that may
 * have forgotten entries. If no running node could tell, the groups have continued without those entries. A node that returns
 * with them keeps its files aside, and reports that until an operator removes them.
 *
 * <p>{@link #run} is confined to one thread. The other methods are thread-safe.
 */
public final class RollbackGuard {
    private static final Logger LOG = LoggerFactory.getLogger(RollbackGuard.class);
    private static final Duration INTERVAL = Duration.ofMillis(250);

    private final int nodeId;
    private final DataDirectory directory;
    private final DirectoryEpochs epochs;
    private final EpochExchange exchange;
    private final HostedMetadataGroup metadata;
    private final RaftHost host;
    private final LocalReplicas replicas;
    private final BooleanSupplier fenced;
    private final CompletableFuture<Void> restart = new CompletableFuture<>();
    private volatile List<String> kept = List.of();

    /** @param fenced whether the cluster has refused this process */
    public RollbackGuard(
            int nodeId,
            DataDirectory directory,
            DirectoryEpochs epochs,
            EpochExchange exchange,
            HostedMetadataGroup metadata,
            LocalReplicas replicas,
            BooleanSupplier fenced) {
        this.fenced = fenced;
        this.nodeId = nodeId;
        this.directory = directory;
        this.epochs = epochs;
        this.exchange = exchange;
        this.metadata = metadata;
        this.host = metadata.host();
        this.replicas = replicas;
    }

    /** Completes when the node must restart, because what it has read from its directory is obsolete. */
    public CompletableFuture<Void> restart() {
        return restart;
    }

    /** Returns the delay before the next run. */
    public Duration run() {
        try {
            Optional<Integer> witness = epochs.witness();
            if (witness.isPresent() && !restart.isDone()) {
                quarantineStale(witness.get());
            }
            if (!restart.isDone()) {
                keepDivergedAside();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        kept = Stream.ofNullable(directory.diverged().toFile().list())
                .flatMap(Stream::of)
                .sorted()
                .toList();
        return INTERVAL;
    }

    /**
     * Quarantines the single replicas that have left this node, and that only an older copy of the directory still has. Each would
     * elect itself. Must be called after the node has registered, and before it serves clients.
     */
    public void registered() {
        MetadataImage image = metadata.images().latest();
        try {
            for (PartitionId id : replicas.onDisk()) {
                boolean forgotten = image.contains(id)
                        && !image.replicas(id).contains(nodeId)
                        && image.membership().reassignment(id).isEmpty()
                        && !image.membership().hasLeft(id, nodeId);
                if (forgotten
                        && host.recovery()
                                .state(id.asUuid())
                                .filter(state -> state.voters().equals(Set.of(nodeId)))
                                .isPresent()) {
                    quarantine(id.asUuid(), "the partition has moved to another node, so this is an older copy");
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void quarantineStale(int witness) throws IOException {
        String reason = "node " + witness + " remembers a later state of the data directory, so this is an older copy";
        Set<Integer> unaware = new HashSet<>(exchange.announce(false).join());
        // The witness may not reach the original of this copy. By now all other nodes had their chance to refuse it.
        if (fenced.getAsBoolean()) {
            return;
        }
        LOG.warn("{}: {}", directory.root(), reason);
        unaware.add(nodeId);
        List<UUID> stale = Stream.concat(
                        replicas.onDisk().stream().map(PartitionId::asUuid), Stream.of(metadata.groupId()))
                .filter(group -> directory.hasRaftLog(group) && !hasContinued(group, unaware))
                .toList();
        directory.forgetNewReplicas();
        for (UUID group : stale) {
            quarantine(group, reason);
        }
        exchange.renew();
        if (!stale.isEmpty()) {
            restart.complete(null);
        }
    }

    /**
     * Whether the replica is its group's only one, or has caught up with a majority that cannot tell that it was stale. A
     * quarantine would then protect nothing, and would cost the group its quorum.
     */
    private boolean hasContinued(UUID group, Set<Integer> unaware) {
        return host.recovery()
                .state(group)
                .filter(state -> state.voters().equals(Set.of(nodeId))
                        || (state.last().term() == state.term()
                                && unaware.contains(host.status(group)
                                        .map(RaftGroupStatus::leaderId)
                                        .orElse(0))
                                && 2
                                                * state.voters().stream()
                                                        .filter(unaware::contains)
                                                        .count()
                                        > state.voters().size()))
                .isPresent();
    }

    /** Restarts only after the last replica, because a divergence may be undetectable once the Raft logs are purged. */
    private void keepDivergedAside() throws IOException {
        Map<UUID, String> diverged = Map.copyOf(host.activity().diverged());
        for (var replica : diverged.entrySet()) {
            keepAside(replica.getKey(), replica.getValue());
        }
        if (diverged.containsKey(metadata.groupId())) {
            restart.complete(null);
        }
    }

    private void keepAside(UUID group, String reason) throws IOException {
        long index = host.position(group).map(at -> at.last().index()).orElse(0L);
        // The files are kept first, because a quarantined replica may be deleted at once. Its Raft log is complete only
        // afterwards.
        directory.keepDiverged(group, partitionOf(group), index);
        quarantine(group, reason + "; its files are kept in " + directory.diverged());
        directory.keepDiverged(group, partitionOf(group), index);
    }

    private void quarantine(UUID group, String reason) throws IOException {
        partitionOf(group).ifPresent(replicas::retire);
        host.recovery().quarantine(group, reason);
    }

    private Optional<PartitionId> partitionOf(UUID group) {
        return Optional.of(group).filter(id -> !id.equals(metadata.groupId())).map(PartitionId::fromUuid);
    }

    public List<StatusNotice> notices() {
        List<String> names = kept;
        return names.isEmpty()
                ? List.of()
                : List.of(new StatusNotice(
                        ErrorCode.REPLICA_DIVERGED,
                        "node " + nodeId
                                + " had committed entries that the other nodes have lost; its files are kept in "
                                + directory.diverged() + ": " + names.get(0)
                                + (names.size() > 1 ? " and " + (names.size() - 1) + " more" : ""),
                        "save the records that you need, then remove that directory; see"
                                + " docs/how-to/troubleshooting.md, \"An older copy of a data directory\"",
                        Severity.PROBLEM));
    }
}
