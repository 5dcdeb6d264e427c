package io.raftlog.broker.cluster.recovery;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.broker.storage.OpenReplicas;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.v1.ReplicaSurvey;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.LostCommands;
import io.raftlog.partition.RetiredCopy;
import io.raftlog.partition.seed.Retirement;
import io.raftlog.raft.QuarantinedCopy;
import io.raftlog.raft.ReplicaState;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All that this node has of its partitions, as a recovery sees it: replicas that are open or quarantined, and retired copies. Of each
 * partition it reports the best, and a takeover continues with the same one.
 *
 * <p>Thread-safe.
 */
public final class LocalCopies {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCopies.class);

    /** @param skip must be applied before a takeover, or the copy ends earlier than {@code survey} says */
    private record Content(ReplicaSurvey survey, Optional<LostCommands.Skip> skip) {}

    private record Retired(RetiredCopy files, Content content) {}

    /** @param modifiedMs of the replica's directory, which tells one quarantine from the next */
    private record Quarantined(long modifiedMs, Optional<Content> content) {}

    private final RaftHost host;
    private final UUID metadataGroup;
    private final DataDirectory directory;
    private final OpenReplicas replicas;

    /** What the retired copies have. Their records never change, and reading them may take long. */
    @GuardedBy("this")
    private final Map<RetiredCopy, Optional<Content>> contents = new HashMap<>();

    /** The same for the quarantined replicas. */
    @GuardedBy("this")
    private final Map<PartitionId, Quarantined> quarantined = new HashMap<>();

    public LocalCopies(RaftHost host, UUID metadataGroup, DataDirectory directory, OpenReplicas replicas) {
        this.host = host;
        this.metadataGroup = metadataGroup;
        this.directory = directory;
        this.replicas = replicas;
    }

    /** Describes each partition of which this node has a replica, or a usable retired copy. */
    synchronized List<ReplicaSurvey> survey() throws IOException {
        // The replicas are listed first, so that one that is retired meanwhile is in at least one list.
        Set<PartitionId> held = held();
        ListMultimap<PartitionId, RetiredCopy> retired = replicas.retired();
        contents.keySet().retainAll(Set.copyOf(retired.values()));
        quarantined.keySet().retainAll(held);
        List<ReplicaSurvey> surveys = new ArrayList<>();
        for (PartitionId id : Sets.union(held, retired.keySet())) {
            ReplicaSurvey.Builder replica = held.contains(id) ? describe(id) : describeNotOpen(id.asUuid());
            betterThan(replica.build(), id, retired.get(id))
                    .ifPresent(copy -> replica.setCopy(copy.content().survey()));
            if (held.contains(id) || replica.hasCopy()) {
                surveys.add(replica.setPartition(PartitionIds.toProto(id)).build());
            }
        }
        return surveys;
    }

    /**
     * Prepares a takeover. If a retired copy is better than the partition's replica, the two change places, and the replica's group is
     * removed. The copy that continues passes its damage. Idempotent.
     */
    public synchronized void useBest(PartitionId id) throws IOException {
        ReplicaSurvey.Builder replica = held().contains(id) ? describe(id) : describeNotOpen(id.asUuid());
        Optional<Retired> best =
                betterThan(replica.build(), id, replicas.retired().get(id));
        Optional<Content> content = best.isPresent() ? best.map(Retired::content) : quarantinedContent(id);
        if (best.isPresent()) {
            LOG.warn("partition {} is recovered from {}", id, best.get().files().directory());
            replicas.retire(id);
            host.removeGroup(id.asUuid());
            replicas.replace(id, best.get().files());
        }

        Optional<LostCommands.Skip> skip = content.flatMap(Content::skip);
        if (skip.isPresent()) {
            skip.get().apply(directory.disk(), directory.partition(id));
        }
    }

    private Set<PartitionId> held() throws IOException {
        Set<PartitionId> held = new HashSet<>(replicas.onDisk());
        host.quarantined().keySet().stream()
                .filter(group -> !group.equals(metadataGroup))
                .forEach(group -> held.add(PartitionId.fromUuid(group)));
        return held;
    }

    /** A replica that is closed may have anything, so no copy is known to be better. */
    @GuardedBy("this")
    private Optional<Retired> betterThan(ReplicaSurvey replica, PartitionId id, List<RetiredCopy> retired) {
        Optional<Retired> best = Optional.empty();
        for (RetiredCopy files : retired.stream()
                .filter(copy -> !replica.getClosed() && Retirement.isReplica(copy.directory()))
                .sorted(Comparator.comparing(RetiredCopy::directory))
                .toList()) {
            ReplicaSurvey other = best.map(copy -> copy.content().survey()).orElse(replica);
            Optional<Retired> better = contents.computeIfAbsent(files, unread -> read(id, files))
                    .map(copy -> new Retired(files, copy))
                    .filter(copy -> RecoveryPlan.isBetter(copy.content().survey(), other));
            best = better.isPresent() ? better : best;
        }
        return best;
    }

    private Optional<Content> read(PartitionId id, RetiredCopy files) {
        try {
            return contentOf(readAsItIs(id, files), files.disk(), files.directory());
        } catch (CorruptLogException unusable) {
            LOG.warn("a recovery cannot use {}: {}", files.directory(), unusable.getMessage());
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Extends a copy that ends at a damaged batch, or is unusable because of one, although intact batches follow. */
    private static Optional<Content> contentOf(Optional<QuarantinedCopy> copy, Disk disk, Path files)
            throws IOException {
        Optional<LostCommands.Skip> skip = LostCommands.findSkip(
                disk, files, copy.map(QuarantinedCopy::endOffset).orElse(0L));
        if (skip.isEmpty()) {
            return copy.map(usable -> new Content(describe(usable).build(), skip));
        }
        ReplicaSurvey.Builder survey = copy.map(LocalCopies::describe)
                .orElseGet(() -> ReplicaSurvey.newBuilder().setQuarantined(true));
        survey.setLastTerm(skip.get().lastTerm())
                .setHighWatermark(Math.max(survey.getHighWatermark(), skip.get().committedOffset()))
                .setEndOffset(skip.get().endOffset());
        return Optional.of(new Content(survey.build(), skip));
    }

    private Optional<QuarantinedCopy> readAsItIs(PartitionId id, RetiredCopy files) throws IOException {
        ReplicatedStateMachine machine = replicas.open(id, files);
        try {
            return host.recovery().copyIn(machine);
        } finally {
            machine.closed();
        }
    }

    /** Empty unless the replica has no Raft log in use, and its files are usable. */
    @GuardedBy("this")
    private Optional<Content> quarantinedContent(PartitionId id) throws IOException {
        Path files = directory.partition(id);
        if (!host.quarantined().containsKey(id.asUuid()) || !directory.disk().isDirectory(files)) {
            quarantined.remove(id);
            return host.recovery()
                    .quarantinedCopy(id.asUuid())
                    .map(copy -> new Content(describe(copy).build(), Optional.empty()));
        }
        Quarantined known = quarantined.get(id);
        if (known != null && known.modifiedMs() == directory.disk().lastModifiedMs(files)) {
            return known.content();
        }
        replicas.replaceLostCheckpoint(id);
        Optional<QuarantinedCopy> copy = host.recovery().quarantinedCopy(id.asUuid());
        Optional<Content> content;
        try {
            content = contentOf(copy, directory.disk(), files);
        } catch (CorruptLogException unusable) {
            LOG.warn("a recovery cannot use the replica of partition {}: {}", id, unusable.getMessage());
            content = Optional.empty();
        }
        quarantined.put(id, new Quarantined(directory.disk().lastModifiedMs(files), content));
        return content;
    }

    @GuardedBy("this")
    private ReplicaSurvey.Builder describe(PartitionId id) throws IOException {
        ReplicaSurvey.Builder replica = host.recovery()
                .state(id.asUuid())
                .flatMap(state -> replicas.find(id)
                        .flatMap(LocalPartition::status)
                        .map(status -> describe(state)
                                .setHighWatermark(status.highWatermark())
                                .setEndOffset(status.logEndOffset())))
                .orElseGet(() -> describeNotOpen(id.asUuid()));
        quarantinedContent(id).ifPresent(content -> replica.setCopy(content.survey()));
        return replica;
    }

    /**
     * Describes a replica that is not open: as closed if it still has its Raft log, and otherwise as quarantined.
     * Quarantining moves the Raft log away.
     */
    ReplicaSurvey.Builder describeNotOpen(UUID groupId) {
        boolean mayBeIntact = directory.hasRaftLog(groupId);
        return ReplicaSurvey.newBuilder().setClosed(mayBeIntact).setQuarantined(!mayBeIntact);
    }

    static ReplicaSurvey.Builder describe(ReplicaState state) {
        return ReplicaSurvey.newBuilder()
                .setTerm(state.term())
                .setLeader(state.leader())
                .setLastTerm(state.last().term())
                .setLastIndex(state.last().index())
                .addAllVoters(state.voters())
                .addAllPreviousVoters(state.previousVoters());
    }

    static ReplicaSurvey.Builder describe(QuarantinedCopy copy) {
        return ReplicaSurvey.newBuilder()
                .setQuarantined(true)
                .setLastTerm(copy.last().term())
                .setLastIndex(copy.last().index())
                .setHighWatermark(copy.committedOffset())
                .setEndOffset(copy.endOffset());
    }
}
