package io.raftlog.client.internal.group;

import io.raftlog.client.internal.group.CoordinatorClient.Progress;
import io.raftlog.client.internal.routing.Backoff;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientClock;
import io.raftlog.client.internal.routing.EventLoop;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains a consumer's group membership. Heartbeats are sent from a background thread, so slow record processing does
 * not delay them.
 *
 * <p>Thread-safe. The state is confined to the session's event loop.
 */
public final class GroupSession implements Membership {
    private static final Logger LOG = LoggerFactory.getLogger(GroupSession.class);
    private static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(10);

    /**
     * The minimum delay between a heartbeat response and the next heartbeat, when that heartbeat is sent ahead of its
     * interval. The delay prevents a busy loop when partitions are released one by one, or when every response changes
     * the assignment.
     */
    private static final Duration MIN_HEARTBEAT_GAP = Duration.ofMillis(20);

    /**
     * The maximum number of assignment changes queued for the consumer. New assignments are ignored while the queue is
     * full.
     */
    private static final int MAX_PENDING_CHANGES = 100;

    private final CoordinatorClient coordinator;
    private final MemberProfile profile;
    private final Supplier<Progress> progress;
    private final Runnable changed;
    private final ClientClock clock;
    private final EventLoop loop;
    private final Queue<AssignmentChange> changes = new ConcurrentLinkedQueue<>();
    private final Map<PartitionId, String> topics = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();

    /** The futures of {@link #confirm} calls that the event loop has not processed yet. */
    private final Queue<CompletableFuture<Void>> queuedConfirmations = new ConcurrentLinkedQueue<>();

    private final Backoff backoff = new Backoff(new Random());
    private volatile int epoch;
    private volatile boolean isMember;

    // The fields below are confined to the event loop.
    private final GroupSessionState state;
    private boolean longPolling;
    private final List<CompletableFuture<Void>> confirmations = new ArrayList<>();
    private boolean inFlight;
    private long notBeforeNanos;
    private long nextHeartbeatNanos;
    private long lastResponseNanos;
    private @Nullable Long wakeAtNanos;

    /**
     * Creates the session and starts joining the group.
     *
     * @param progress supplies the application's progress for each heartbeat
     * @param changed called on the loop when {@link #nextChange} has new changes
     */
    public GroupSession(
            CoordinatorClient coordinator,
            MemberProfile profile,
            GroupSubscription subscription,
            Supplier<Progress> progress,
            Runnable changed,
            ClientClock clock) {
        this.coordinator = coordinator;
        this.profile = profile;
        this.progress = progress;
        this.changed = changed;
        this.state = new GroupSessionState(subscription);
        this.clock = clock;
        this.notBeforeNanos = clock.nanoTime();
        this.nextHeartbeatNanos = notBeforeNanos;
        this.lastResponseNanos = notBeforeNanos;
        this.loop = new EventLoop("raftlog-group-" + profile.groupId(), clock);
        loop.execute(this::sendIfDue);
    }

    /** The next change that the consumer has to handle; null if there is none. */
    public @Nullable AssignmentChange nextChange() {
        return changes.poll();
    }

    /** The topic of an assigned partition. */
    public String topicOf(PartitionId partition) {
        String topic = topics.get(partition);
        if (topic == null) {
            throw new IllegalArgumentException(partition + " is not assigned, or its topic is not known");
        }
        return topic;
    }

    @Override
    public MemberIdentity identity() {
        return profile.at(epoch);
    }

    @Override
    public boolean isMember() {
        return isMember;
    }

    public void subscribe(GroupSubscription subscription) {
        loop.execute(() -> {
            state.subscribe(subscription);
            sendIfDue();
        });
    }

    @Override
    public CompletableFuture<Void> confirm() {
        CompletableFuture<Void> known = new CompletableFuture<>();
        queuedConfirmations.add(known);
        loop.execute(() -> {
            takeConfirmations();
            state.requestFullHeartbeat();
            nextHeartbeatNanos = clock.nanoTime();
            sendIfDue();
        });
        if (terminated.isDone()) {
            // The event loop has stopped and may never process this call, so complete the future here.
            known.complete(null);
        }
        return known;
    }

    /** Reports that the consumer has released partitions that were revoked or lost. */
    public void released(Set<PartitionId> partitions) {
        Set<PartitionId> all = Set.copyOf(partitions);
        loop.execute(() -> {
            publish(state.released(all));
            sendIfDue();
        });
    }

    /**
     * Leaves the group and stops sending heartbeats. The consumer must have stopped reading. The future completes when
     * the leave request has succeeded or failed. A static member keeps its partitions until its session times out.
     */
    public CompletableFuture<Void> leave() {
        loop.execute(() -> {
            state.leave(profile.isStatic() ? MemberHeartbeat.LEAVE_STATIC : MemberHeartbeat.LEAVE);
            notBeforeNanos = clock.nanoTime();
            sendIfDue();
        });
        return terminated;
    }

    private void sendIfDue() {
        if (state.phase() == GroupSessionState.Phase.GONE) {
            end();
        }
        if (inFlight) {
            return;
        }
        Optional<MemberHeartbeat> next = state.heartbeat();
        if (next.isEmpty()) {
            completeConfirmations();
            return;
        }
        long due = state.needsImmediateHeartbeat() ? notBeforeNanos : Math.max(notBeforeNanos, nextHeartbeatNanos);
        if (due - clock.nanoTime() > 0) {
            wakeAt(due);
            return;
        }
        send(next.get());
    }

    private void wakeAt(long nanos) {
        if (wakeAtNanos != null && wakeAtNanos - nanos <= 0) {
            return;
        }
        wakeAtNanos = nanos;
        loop.schedule(nanos - clock.nanoTime(), () -> {
            if (wakeAtNanos != null && wakeAtNanos == nanos) {
                wakeAtNanos = null;
            }
            sendIfDue();
        });
    }

    private void send(MemberHeartbeat heartbeat) {
        inFlight = true;
        boolean early = nextHeartbeatNanos - clock.nanoTime() > 0;
        coordinator
                .heartbeat(profile, heartbeat, progress.get())
                .whenComplete((response, thrown) -> loop.execute(() -> {
                    inFlight = false;
                    if (thrown == null) {
                        onResponse(heartbeat, response);
                        if (early) {
                            notBeforeNanos = lastResponseNanos + MIN_HEARTBEAT_GAP.toNanos();
                        }
                    } else {
                        failed(heartbeat, CallFailedException.failureOf(thrown));
                    }
                    isMember = state.phase() == GroupSessionState.Phase.MEMBER;
                    completeConfirmations();
                    sendIfDue();
                }));
    }

    private void onResponse(MemberHeartbeat heartbeat, MemberHeartbeatResponse response) {
        backoff.reset();
        lastResponseNanos = clock.nanoTime();
        nextHeartbeatNanos = lastResponseNanos + response.interval().toNanos();
        Optional<Map<PartitionId, String>> assigned =
                changes.size() < MAX_PENDING_CHANGES ? response.assignment() : Optional.empty();
        assigned.ifPresent(all -> all.forEach((partition, topic) -> {
            // The coordinator sends an empty name for a topic that was just deleted. Do not store that name.
            if (!topic.isEmpty()) {
                topics.put(partition, topic);
            }
        }));
        List<AssignmentChange> newChanges = state.onResponse(heartbeat, response.epoch(), assigned.map(Map::keySet));
        topics.keySet().retainAll(state.held());
        if (!assigned.equals(response.assignment())) {
            state.requestFullHeartbeat();
        }
        // Set the epoch before publishing the assignment, because the consumer's requests carry the epoch.
        epoch = Math.max(0, state.epoch());
        publish(newChanges);
        longPoll();
    }

    /**
     * Starts a long poll for assignment changes. This is done only after a heartbeat response, to avoid a busy loop
     * while the coordinator is unreachable.
     */
    private void longPoll() {
        if (longPolling || state.phase() != GroupSessionState.Phase.MEMBER) {
            return;
        }
        longPolling = true;
        coordinator
                .awaitAssignmentChange(profile, LONG_POLL_TIMEOUT)
                .whenComplete((changePending, thrown) -> loop.execute(() -> {
                    longPolling = false;
                    if (thrown != null) {
                        LOG.debug(
                                "group {}: the long poll for assignment changes failed: {}",
                                profile.groupId(),
                                thrown.toString());
                    } else if (changePending) {
                        expedite();
                    }
                }));
    }

    private void expedite() {
        long soon = lastResponseNanos + MIN_HEARTBEAT_GAP.toNanos();
        if (soon - nextHeartbeatNanos < 0) {
            nextHeartbeatNanos = soon;
            sendIfDue();
        }
    }

    private void failed(MemberHeartbeat heartbeat, Failure failure) {
        notBeforeNanos = clock.nanoTime() + backoff.nextNanos();
        publish(state.failed(heartbeat, failure));
        if (state.phase() != GroupSessionState.Phase.REFUSED) {
            // Non-retriable errors are not logged here, because they are reported to the application.
            LOG.warn("group {}: heartbeat of member {}: {}", profile.groupId(), profile.memberId(), failure);
        }
        if (heartbeat.isLeave()) {
            // A failed leave request is not retried: the session timeout will remove the member.
            end();
        }
    }

    private void takeConfirmations() {
        for (CompletableFuture<Void> next = queuedConfirmations.poll();
                next != null;
                next = queuedConfirmations.poll()) {
            confirmations.add(next);
        }
    }

    private void completeConfirmations() {
        confirmations.forEach(each -> each.complete(null));
        confirmations.clear();
    }

    private void publish(List<AssignmentChange> newChanges) {
        if (!newChanges.isEmpty()) {
            changes.addAll(newChanges);
            changed.run();
        }
    }

    private void end() {
        terminated.complete(null);
        takeConfirmations();
        completeConfirmations();
        loop.stop();
    }
}
