package io.raftlog.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Records in which Raft groups of a node something happens, so that periodic tasks need not visit idle groups. The
 * records are hints: a task reads the state of the groups that it finds here.
 *
 * <p>Thread-safe. No method blocks, so Ratis may call them under its locks.
 */
public final class GroupActivity {
    /** The interval at which a task visits all groups anyway, in case it has missed an event. */
    public static final Duration FULL_PASS_INTERVAL = Duration.ofSeconds(30);

    /** How long a group stays busy after its last use. */
    static final Duration BUSY_PERIOD = Duration.ofSeconds(30);

    /**
     * An election that a replica on this node has won.
     *
     * @param formerLeaderId the last leader that the replica knew; 0 if it knew none
     * @param transferred whether the former leader asked for the election
     */
    public record WonElection(UUID group, long term, int formerLeaderId, boolean transferred) {}

    private final LongSupplier nanoTime;
    private final Map<UUID, Long> usedAtNanos = new ConcurrentHashMap<>();
    private final List<Consumer<UUID>> listeners = new CopyOnWriteArrayList<>();
    private final Set<UUID> changed = ConcurrentHashMap.newKeySet();
    private final Map<UUID, String> diverged = new ConcurrentHashMap<>();
    private volatile Consumer<WonElection> electionListener = election -> {};
    private volatile Consumer<UUID> heartbeatListener = group -> {};
    private volatile Runnable inSyncListener = () -> {};

    /** The last known leader of each group. */
    @GuardedBy("this")
    private final Map<UUID, Integer> leaders = new HashMap<>();

    /** The inverse of {@link #leaders}. */
    @GuardedBy("this")
    private final Map<Integer, Set<UUID>> groupsByLeader = new HashMap<>();

    /** The last election that each local replica has won. */
    private final Map<UUID, WonElection> won = new ConcurrentHashMap<>();

    /** The groups whose last known leader has asked the local replica to take over. */
    @GuardedBy("this")
    private final Set<UUID> transfers = new HashSet<>();

    public GroupActivity(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Records that the group applies a command, did so shortly before a crash, or that a producer has found no leader in it. */
    public void used(UUID group) {
        usedAtNanos.put(group, nanoTime.getAsLong());
    }

    /** Whether the group was {@linkplain #used used} in the last 30 s. */
    public boolean isBusy(UUID group) {
        Long usedNanos = usedAtNanos.get(group);
        return usedNanos != null && nanoTime.getAsLong() - usedNanos < BUSY_PERIOD.toNanos();
    }

    /** Returns the groups that are {@linkplain #isBusy busy}. Some may have been closed since. */
    public Set<UUID> busy() {
        long nowNanos = nanoTime.getAsLong();
        usedAtNanos.values().removeIf(usedNanos -> nowNanos - usedNanos >= BUSY_PERIOD.toNanos());
        return Set.copyOf(usedAtNanos.keySet());
    }

    /** Records that the group's Raft log has a new entry. Call this after the entry is visible. */
    public void appended(UUID group) {
        changed.add(group);
    }

    /** Returns the groups whose log or leadership has changed since the previous call. It serves one caller only. */
    public Set<UUID> drainChanged() {
        Set<UUID> drained = Set.copyOf(changed);
        drained.forEach(changed::remove);
        return drained;
    }

    /** Sets the listener for {@link #heartbeatConfirmed}. It runs on the caller's thread, and must not block. */
    public void onHeartbeat(Consumer<UUID> listener) {
        heartbeatListener = listener;
    }

    /** Reports that a coalesced heartbeat has reset the group's election timer. */
    public void heartbeatConfirmed(UUID group) {
        heartbeatListener.accept(group);
    }

    /** Registers a listener for {@link #leadershipChanged}. It runs on the caller's thread, and must not block. */
    public void onLeadershipChange(Consumer<UUID> listener) {
        listeners.add(listener);
    }

    /** Reports that the group may have gained or lost a leader. Call this after the change is visible. */
    public void leadershipChanged(UUID group) {
        changed.add(group);
        listeners.forEach(listener -> listener.accept(group));
    }

    /** Sets the listener for {@link #inSyncChanged}. It runs on the caller's thread, and must not block. */
    public void onInSyncChange(Runnable listener) {
        inSyncListener = listener;
    }

    /** Reports that a follower has joined or left the ISR of a group that this node leads. */
    public void inSyncChanged() {
        inSyncListener.run();
    }

    /** Sets the listener for {@link #electionWon}. It runs on the caller's thread, and must not block. */
    public void onElectionWon(Consumer<WonElection> listener) {
        electionListener = listener;
    }

    /** Records that the group's leader has asked the local replica to start an election. */
    public synchronized void transferRequested(UUID group) {
        transfers.add(group);
    }

    /** Reports that the local replica has won. Call this before {@link #leaderElected}, which forgets the former leader. */
    public void electionWon(UUID group, long term) {
        WonElection election;
        synchronized (this) {
            election = new WonElection(group, term, leaders.getOrDefault(group, 0), transfers.contains(group));
        }
        won.put(group, election);
        electionListener.accept(election);
    }

    /** The node that led the group before the local replica last won an election; 0 if unknown. */
    public int formerLeader(UUID group) {
        WonElection election = won.get(group);
        return election == null ? 0 : election.formerLeaderId();
    }

    /** Records that the local replica has learned of a leader, which may be this node. */
    public void leaderElected(UUID group, int nodeId) {
        synchronized (this) {
            forgetLeader(group);
            leaders.put(group, nodeId);
            groupsByLeader.computeIfAbsent(nodeId, first -> new HashSet<>()).add(group);
        }
        leadershipChanged(group);
    }

    /** Records that the local replica has committed entries that its leader lacks. It accepts no more entries. */
    public void diverged(UUID group, String reason) {
        diverged.putIfAbsent(group, reason);
    }

    /** A live view of the open groups that have diverged, each with the reason. */
    public Map<UUID, String> diverged() {
        return Collections.unmodifiableMap(diverged);
    }

    public void closed(UUID group) {
        diverged.remove(group);
        won.remove(group);
        forgetLeader(group);
        leadershipChanged(group);
    }

    /** Returns the open groups whose last known leader is this node. It may no longer lead them. */
    public synchronized Set<UUID> lastLedBy(int nodeId) {
        return Set.copyOf(groupsByLeader.getOrDefault(nodeId, Set.of()));
    }

    private synchronized void forgetLeader(UUID group) {
        transfers.remove(group);
        Integer leader = leaders.remove(group);
        if (leader != null) {
            groupsByLeader.computeIfPresent(leader, (nodeId, groups) -> {
                groups.remove(group);
                return groups.isEmpty() ? null : groups;
            });
        }
    }
}
