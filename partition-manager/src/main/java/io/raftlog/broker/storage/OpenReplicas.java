package io.raftlog.broker.storage;

import com.google.common.collect.ListMultimap;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.LogMaintainer;
import io.raftlog.partition.LostCommands;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.RetiredCopy;
import io.raftlog.partition.seed.Retirement;
import io.raftlog.partition.seed.SeedOffer;
import io.raftlog.partition.seed.SeedOffers;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.raft.ReplicatedStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The replicas whose files are open on this node. A replica serves requests once its Raft group is open as well.
 *
 * <p>Thread-safe.
 */
public final class OpenReplicas implements LocalPartitions, LocalReplicas, SeedOffers {
    private final DataDirectory directory;
    private final PartitionReplica.Settings settings;
    private final Executor executor;
    private final PartitionReplica.Seeds seeds;
    private final PartitionReplica.Observer observer;
    private final Map<PartitionId, PartitionReplica> opening = new ConcurrentHashMap<>();
    private final Map<PartitionId, PartitionReplica> serving = new ConcurrentHashMap<>();
    private final LedPartitions led = new LedPartitions(this, System::nanoTime);

    private final AtomicLong version = new AtomicLong();
    private final AtomicLong filesVersion = new AtomicLong();
    private final Set<PartitionId> toInspect = ConcurrentHashMap.newKeySet();

    /** @param executor runs callbacks after a commit */
    public OpenReplicas(
            DataDirectory directory,
            PartitionReplica.Settings settings,
            Executor executor,
            PartitionReplica.Seeds seeds,
            PartitionReplica.Observer observer) {
        this.directory = directory;
        this.settings = settings;
        this.executor = executor;
        this.seeds = seeds;
        this.observer = observer;
    }

    /** Opens or creates a replica's files. The replica's Raft group calls this method to get its state machine. */
    public ReplicatedStateMachine open(PartitionId id) {
        try {
            PartitionReplica replica =
                    PartitionReplica.open(id, directory.partition(id), settings, executor, seeds, observer);
            replica.repair().onChange(() -> filesChanged(id));
            opening.put(id, replica);
            return replica.machine();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open partition " + id + " in " + directory.partition(id), e);
        }
    }

    /** See {@link LostCommands#replaceLostCheckpoint}. The replica must be quarantined. The lock only orders the writes. */
    public synchronized void replaceLostCheckpoint(PartitionId id) throws IOException {
        LostCommands.replaceLostCheckpoint(directory.disk(), directory.partition(id));
    }

    /** Lists the retired copies of all partitions. */
    public ListMultimap<PartitionId, RetiredCopy> retired() throws IOException {
        return directory.retired();
    }

    /** Opens a retired copy for reading, with a new checkpoint if its own is lost. The caller must close the state machine. */
    public ReplicatedStateMachine open(PartitionId id, RetiredCopy copy) throws IOException {
        LostCommands.replaceLostCheckpoint(copy.disk(), copy.directory());
        return PartitionReplica.open(id, copy.directory(), settings, executor, copy.disk())
                .machine();
    }

    /** Retires the files of a replica whose group is removed, and puts a retired copy in their place. */
    public void replace(PartitionId id, RetiredCopy copy) throws IOException {
        discard(id);
        Retirement.reinstate(directory.disk(), copy.directory(), directory.partition(id));
    }

    /** Makes all replicas opened so far available to requests, except those of the given Raft groups. */
    public void serveAllBut(Set<UUID> refused) {
        opening.keySet().removeIf(id -> refused.contains(id.asUuid()));
        Set.copyOf(opening.keySet()).forEach(this::serve);
    }

    @Override
    public Set<PartitionId> onDisk() throws IOException {
        return directory.partitionsOnDisk();
    }

    @Override
    public void serve(PartitionId id) {
        PartitionReplica opened = opening.remove(id);
        if (opened != null) {
            serving.put(id, opened);
            filesChanged(id);
            led.invalidate();
            version.incrementAndGet();
        }
    }

    @Override
    public void retire(PartitionId id) {
        serving.remove(id);
        led.invalidate();
        version.incrementAndGet();
    }

    @Override
    public void discard(PartitionId id) throws IOException {
        directory.discard(id);
        filesChanged(id);
    }

    private void filesChanged(PartitionId id) {
        toInspect.add(id);
        filesVersion.incrementAndGet();
    }

    /** Returns the serving replicas that were opened, or may have got damage, since the previous call. It serves one caller only. */
    List<PartitionReplica> drainToInspect() {
        Set<PartitionId> drained = Set.copyOf(toInspect);
        drained.forEach(toInspect::remove);
        return drained.stream().flatMap(id -> replica(id).stream()).toList();
    }

    /** A number that changes after a replica's files may have been retired. */
    long filesVersion() {
        return filesVersion.get();
    }

    @Override
    public Optional<LocalPartition> find(PartitionId id) {
        return Optional.ofNullable(serving.get(id));
    }

    public LedPartitions led() {
        return led;
    }

    /** A number that changes whenever {@link #replicas} does. */
    long version() {
        return version.get();
    }

    /** Returns a partition's replica; empty unless the replica is serving requests. */
    public Optional<PartitionReplica> replica(PartitionId id) {
        return Optional.ofNullable(serving.get(id));
    }

    /** The replicas that serve requests, which are those whose Raft group is open too. */
    Collection<PartitionReplica> replicas() {
        return List.copyOf(serving.values());
    }

    /** Returns the log maintainer of a replica; empty unless the replica is serving requests. */
    Optional<LogMaintainer> maintainer(PartitionId id) {
        return Optional.ofNullable(serving.get(id)).map(PartitionReplica::maintainer);
    }

    @Override
    public Collection<LocalPartition> all() {
        return List.copyOf(serving.values());
    }

    @Override
    public SeedOffer offer(UUID groupId, long atLeastIndex) throws IOException {
        return offer(groupId, atLeastIndex, 0);
    }

    @Override
    public SeedOffer offer(UUID groupId, long atLeastIndex, long heldOffset) throws IOException {
        PartitionReplica served = serving.get(PartitionId.fromUuid(groupId));
        if (served == null) {
            throw new SeedUnavailableException("this node has no replica of partition " + groupId);
        }
        return served.offerSeed(atLeastIndex, heldOffset);
    }
}
