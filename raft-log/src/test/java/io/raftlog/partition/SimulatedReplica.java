package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.log.Scrubs;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.ReplicaFiles.Depth;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One replica over a simulated Raft log. It calls the state machine like Ratis does on one node, at the pace that the
 * simulation sets. {@link SimulatedGroup} decides what is committed.
 */
final class SimulatedReplica implements RaftGroupHandle {
    private static final Path DIRECTORY = Path.of("/partition");
    private static final PartitionReplica.Settings SETTINGS = new PartitionReplica.Settings(700, 150);

    /** A Raft entry. Entries are compared by identity: all nodes that have an entry share the same object. */
    static final class Entry {
        private final long term;
        /** The encoded command; null for a new leader's first entry. */
        private final @Nullable ByteBuffer command;

        private final List<ByteBuffer> data;

        Entry(long term, @Nullable ByteBuffer command, List<ByteBuffer> data) {
            this.term = term;
            this.command = command;
            this.data = List.copyOf(data);
        }

        long term() {
            return term;
        }

        private List<ByteBuffer> copies() {
            return data.stream().map(ByteBuffer::duplicate).toList();
        }
    }

    /** A task of the log thread: write the entry or, if it is null, truncate the log at the index. */
    private record Task(int index, @Nullable Entry entry) {}

    final int id;
    private final PartitionId partition;
    private final Predicate<SimulatedReplica> confirmed;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final Thread owner = Thread.currentThread();

    /** The Raft log, including entries that are not written yet. */
    List<Entry> log = new ArrayList<>();
    /** The entries that survive a restart. */
    final List<Entry> durable = new ArrayList<>();
    /** The entries whose Raft log headers are being fsynced in parallel with their data. */
    private List<Entry> beingForced = List.of();

    private final Deque<Task> tasks = new ArrayDeque<>();
    private final Map<Entry, CompletableFuture<ByteBuffer>> proposals = new LinkedHashMap<>();

    long term;
    /** Whether this replica believes that it is the leader of its term. */
    boolean leads;
    /** The number of entries that this replica knows to be committed. */
    int committed;

    private int applied;
    private int expired;
    private PartitionReplica replica;
    private PartitionStateMachine machine;

    /** @param leads tests whether a majority would currently confirm the replica's leadership */
    SimulatedReplica(int id, PartitionId partition, Predicate<SimulatedReplica> leads) throws IOException {
        this.id = id;
        this.partition = partition;
        this.confirmed = leads;
        this.replica = opened();
        this.machine = (PartitionStateMachine) replica.machine();
        begin();
    }

    private PartitionReplica opened() throws IOException {
        // Drop tasks from other threads, such as the delayed retry of a failed barrier: the simulation runs on one
        // thread and has no timers.
        PartitionReplica opened = PartitionReplica.open(
                partition,
                DIRECTORY,
                SETTINGS,
                task -> {
                    if (Thread.currentThread() == owner) {
                        task.run();
                    }
                },
                disk);
        Scrubs.assertOpenedIntact(opened.repair().inspection());
        return opened;
    }

    private void begin() {
        applied = machine.restored().map(at -> (int) at.index() + 1).orElse(0);
        committed = applied;
        assertThat(applied).as("restored entries of node %d", id).isLessThanOrEqualTo(durable.size());
        machine.opened(this);
    }

    /** Simulates a power failure and an immediate restart. Everything in flight is lost. */
    void crash(Random random) throws IOException {
        disk.crash(random);
        int forced = durable.size();
        durable.addAll(beingForced.subList(0, random.nextInt(beingForced.size() + 1)));
        beingForced = List.of();
        tasks.clear();
        proposals.clear();
        leads = false;
        replica = opened();
        machine = (PartitionStateMachine) replica.machine();
        cutUnfinished(forced);
        log = new ArrayList<>(durable);
        begin();
    }

    /**
     * Cuts off entries whose data did not reach the disk, as the start gate does. Every forced entry must be intact.
     */
    private void cutUnfinished(int forced) {
        var files = new PartitionFiles(machine.openFiles());
        for (int index = machine.restored().map(at -> (int) at.index() + 1).orElse(0);
                index < durable.size();
                index++) {
            Entry entry = durable.get(index);
            var problem = entry.command == null
                    ? Optional.empty()
                    : files.problemWith(new EntryPosition(entry.term, index), entry.command.duplicate(), Depth.CONTENT);
            if (problem.isPresent()) {
                assertThat(index)
                        .as("entry of node %d that was forced: %s", id, problem)
                        .isGreaterThanOrEqualTo(forced);
                durable.subList(index, durable.size()).clear();
            }
        }
    }

    /** Makes the replica crash after this many more disk operations. */
    void crashAfter(int operations) {
        disk.crashAfter(operations);
    }

    PartitionReplica replica() {
        return replica;
    }

    PartitionStateMachine machine() {
        return machine;
    }

    /** Makes the replica the leader of the given term. */
    void lead(long newTerm) {
        term = newTerm;
        leads = true;
        enter(new Entry(newTerm, null, List.of()));
    }

    /** Makes the replica a follower, as when it learns of another leader or a higher term. */
    void follow(long higherTerm, Random random) {
        term = higherTerm;
        if (leads) {
            leads = false;
            boolean machineFirst = random.nextBoolean();
            if (machineFirst) {
                machine.leaderLost();
            }
            List.copyOf(proposals.values())
                    .forEach(reply -> reply.completeExceptionally(new IOException("another node leads")));
            proposals.clear();
            if (!machineFirst) {
                machine.leaderLost();
            }
        }
    }

    @Override
    public CompletableFuture<ByteBuffer> propose(ByteBuffer command, List<ByteBuffer> data) {
        if (!leads) {
            return CompletableFuture.failedFuture(new IOException("does not lead"));
        }
        if (!machine.admits(term, command.duplicate())) {
            return CompletableFuture.failedFuture(new ProposalRejectedException("not admitted", new IOException()));
        }
        Entry entry = new Entry(term, command, data);
        CompletableFuture<ByteBuffer> reply = new CompletableFuture<>();
        proposals.put(entry, reply);
        enter(entry);
        return reply;
    }

    void enter(Entry entry) {
        int index = log.size();
        log.add(entry);
        tasks.add(new Task(index, entry));
        if (entry.command != null && !entry.data.isEmpty()) {
            machine.write(new EntryPosition(entry.term(), index), entry.command.duplicate(), entry.copies());
        }
    }

    /** Removes the entries from {@code index} on, which conflict with a new leader's. */
    void truncate(int index) {
        assertThat(index).as("truncation index of node %d", id).isGreaterThanOrEqualTo(committed);
        log.subList(index, log.size()).clear();
        tasks.add(new Task(index, null));
        machine.truncate(index);
    }

    /** Runs {@code count} tasks of the log thread, then flushes. */
    void work(int count) {
        List<Entry> written = new ArrayList<>();
        for (int i = 0; i < count && !tasks.isEmpty(); i++) {
            Task task = tasks.remove();
            if (task.entry() != null) {
                written.add(task.entry());
                continue;
            }
            force(written);
            durable.subList(Math.min(task.index(), durable.size()), durable.size())
                    .clear();
        }
        force(written);
    }

    private void force(List<Entry> written) {
        if (!written.isEmpty()) {
            beingForced = List.copyOf(written);
            machine.flush(durable.size() + written.size() - 1L);
            machine.force();
            beingForced = List.of();
            durable.addAll(written);
            written.clear();
        }
    }

    boolean hasWork() {
        return !tasks.isEmpty();
    }

    /** Applies the next entry if it is committed and durable on this replica. */
    boolean apply() {
        if (applied >= Math.min(committed, durable.size()) || durable.get(applied) != log.get(applied)) {
            return false;
        }
        Entry entry = log.get(applied);
        EntryPosition position = new EntryPosition(entry.term(), applied);
        applied++;
        if (entry.command == null) {
            machine.passed(position);
            if (leads && entry.term() == term) {
                machine.leaderReady(term);
            }
            return true;
        }
        int remembered = machine.applied().producerCount();
        ByteBuffer reply = machine.apply(position, entry.command.duplicate());
        expired += Math.max(0, remembered - machine.applied().producerCount());
        CompletableFuture<ByteBuffer> proposal = proposals.remove(entry);
        if (proposal != null) {
            proposal.complete(reply);
        }
        return true;
    }

    /** Returns the number of producers that were expired on this replica. */
    int expired() {
        return expired;
    }

    void checkpoint() throws IOException {
        var checkpoint = machine.checkpoint();
        if (checkpoint.isPresent()) {
            checkpoint.get().write();
        }
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        return confirmed.test(this)
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new IOException("no majority confirms node " + id + " as the leader"));
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public void announceCommit(long index) {}

    @Override
    public RaftGroupStatus status() {
        return new RaftGroupStatus(term, leads ? id : 0, leads, leads, committed - 1L, applied - 1L, List.of());
    }

    @Override
    public int clusterLevel() {
        return Format.NEWEST_LEVEL;
    }
}
