package io.raftlog.broker.api;

import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.common.Futures;
import io.raftlog.peer.v1.PauseMember;
import io.raftlog.peer.v1.PauseMemberResponse;
import io.raftlog.raft.PeerPort;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Makes sure that a member of a queue has no other record beside a last delivery, if it uses Kafka's protocol. Such a member
 * fetches from all leaders at once, and does not say what it holds.
 *
 * <p>A node at which a last delivery waits reserves the member: it asks the other nodes to pause it. A paused member gets no
 * records. Once no node reports a lock of the member, it gets last deliveries, one at a time. Two nodes may reserve the same
 * member, and then the one with the lower id goes first. A node that is suspected or does not respond is left out, so that a
 * fault does not stop the queue.
 *
 * <p>Thread-safe. Times are in milliseconds since 1970.
 */
public final class MemberReservations {
    private static final PeerPort.Method<PauseMember, PauseMemberResponse> METHOD = new PeerPort.Method<>(
                    "pause-member", PauseMember.parser(), PauseMemberResponse.parser())
            .sentBy(PauseMember::getNodeId);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    /** What a member may get now. */
    enum Grant {
        NOTHING,
        ORDINARY,
        LAST
    }

    /** See {@link QueueWorker#member}. */
    record Member(String queue, String id) {}

    /** The node's view of the cluster and of its own locks. */
    interface Node {
        int id();

        /** The other nodes that are not suspected. */
        Set<Integer> peers();

        /** Whether the member has a lock on this node. It waits for an acquisition in progress. */
        boolean holdsRecords(Member member, long nowMs);

        CompletableFuture<PauseMemberResponse> call(int peer, PauseMember request);
    }

    /** Guards its fields, except the volatile one. */
    private static final class Reservation {
        /** Until then, the other nodes have paused the member, and it has none of their records. */
        long confirmedUntilMs;

        boolean inFlight;
        boolean hasDelivered;

        /** A round may reserve a member just after its session has ended, and then nobody cancels. */
        volatile long expiresMs;
    }

    private final Node node;
    private final InstantSource clock;

    /** Keeps the calls about a member in order, so that a late one neither ends nor renews a pause. */
    private final KeyedExecutor turns;

    private final Map<Member, Reservation> reservations = new ConcurrentHashMap<>();

    /** For each paused member, the nodes that have paused it, and until when. The values are immutable. */
    private final Map<Member, Map<Integer, Long>> pauses = new ConcurrentHashMap<>();

    MemberReservations(Node node, InstantSource clock, Executor executor) {
        this.node = node;
        this.clock = clock;
        this.turns = new KeyedExecutor(executor);
    }

    /** @param clock the cluster time */
    public static MemberReservations of(
            int nodeId,
            Routing routing,
            IntPredicate suspected,
            PeerPort port,
            InstantSource clock,
            Executor executor) {
        var node = new Node() {
            @Override
            public int id() {
                return nodeId;
            }

            @Override
            public Set<Integer> peers() {
                return routing.image().nodes().keySet().stream()
                        .filter(peer -> peer != nodeId && !suspected.test(peer))
                        .collect(Collectors.toSet());
            }

            @Override
            public boolean holdsRecords(Member member, long nowMs) {
                return routing.all().stream()
                        .flatMap(partition -> partition.queues().stream())
                        .anyMatch(leader -> leader.isHeldBy(
                                member.queue(),
                                holder -> QueueWorker.memberOf(holder).equals(member.id()),
                                nowMs));
            }

            @Override
            public CompletableFuture<PauseMemberResponse> call(int peer, PauseMember request) {
                return port.call(peer, METHOD, request, CALL_TIMEOUT);
            }
        };
        return new MemberReservations(node, clock, executor);
    }

    public PeerPort.Registration serve(PeerPort port) {
        return port.serveCalls(METHOD, request -> turns.supply(request.getNodeId(), () -> pause(request)));
    }

    PauseMemberResponse pause(PauseMember request) {
        var member = new Member(request.getQueue(), request.getMember());
        long nowMs = clock.millis();
        pauses.values().removeIf(ends -> Collections.max(ends.values()) <= nowMs);
        pauses.compute(member, (key, before) -> {
            Map<Integer, Long> ends = new HashMap<>(before == null ? Map.of() : before);
            ends.put(request.getNodeId(), nowMs + request.getDurationMs());
            return ends;
        });
        return PauseMemberResponse.newBuilder()
                .setHoldsRecords(request.getDurationMs() > 0 && node.holdsRecords(member, nowMs))
                .build();
    }

    /**
     * Whether another node's pause forbids these records. Ask again under the partition's lock: then either the acquisition sees
     * the pause, or the pause sees the acquired records. Never blocks.
     */
    boolean isPaused(Member member, Grant grant, long nowMs) {
        Map<Integer, Long> ends = pauses.get(member);
        return ends != null
                && ends.entrySet().stream()
                        .anyMatch(end -> end.getValue() > nowMs
                                && (grant != Grant.LAST || end.getKey() < node.id())
                                && node.peers().contains(end.getKey()));
    }

    /**
     * Decides a round of the member's fetch. After {@link Grant#NOTHING}, ask again soon.
     *
     * @param lockMs how long a last delivery stays locked
     */
    Grant grant(Member member, long lockMs, long nowMs) {
        Reservation reservation = reservations.get(member);
        Grant grant = reservation == null ? Grant.ORDINARY : grant(member, reservation, lockMs, nowMs);
        return isPaused(member, grant, nowMs) ? Grant.NOTHING : grant;
    }

    private Grant grant(Member member, Reservation reservation, long lockMs, long nowMs) {
        reservation.expiresMs = nowMs + 2 * lockMs;
        boolean holdsRecords = node.holdsRecords(member, nowMs);
        synchronized (reservation) {
            if (holdsRecords && !reservation.hasDelivered) {
                // A member that fetches while it works on a slow record must not wait for that record.
                return Grant.ORDINARY;
            }
            reservation.hasDelivered &= holdsRecords;
            if (reservation.confirmedUntilMs <= nowMs && !reservation.inFlight) {
                confirm(member, reservation, lockMs, nowMs);
            }
            return holdsRecords || reservation.confirmedUntilMs <= nowMs ? Grant.NOTHING : Grant.LAST;
        }
    }

    /** A pause lasts twice as long as a lock, so it covers any delivery in its first half. */
    private void confirm(Member member, Reservation reservation, long lockMs, long nowMs) {
        reservation.inFlight = true;
        var _ = callPeers(member, 2 * lockMs).thenAccept(idle -> {
            synchronized (reservation) {
                reservation.inFlight = false;
                reservation.confirmedUntilMs = idle ? nowMs + lockMs : 0;
            }
        });
    }

    /** Completes with whether no other node reports a lock of the member. */
    private CompletableFuture<Boolean> callPeers(Member member, long durationMs) {
        PauseMember request = PauseMember.newBuilder()
                .setNodeId(node.id())
                .setQueue(member.queue())
                .setMember(member.id())
                .setDurationMs(durationMs)
                .build();
        return turns.submit(
                member,
                () -> Futures.all(node.peers().stream()
                                .map(peer -> node.call(peer, request)
                                        .handle((response, failure) -> failure == null && response.getHoldsRecords()))
                                .toList())
                        .thenApply(holds -> !holds.contains(true)));
    }

    /** Call it when a last delivery waits, and the member has not got it. */
    void reserve(Member member, long lockMs, long nowMs) {
        reservations.values().removeIf(each -> each.expiresMs < nowMs);
        var reservation = new Reservation();
        reservation.expiresMs = nowMs + 2 * lockMs;
        reservations.putIfAbsent(member, reservation);
    }

    /** Call it when the member has got a last delivery. */
    void delivered(Member member) {
        Reservation reservation = reservations.get(member);
        if (reservation != null) {
            synchronized (reservation) {
                reservation.hasDelivered = true;
            }
        }
    }

    /** Call it when a session's locks are released. A newer session of the member may hold a last delivery by then. */
    void cancelIfIdle(Member member, long nowMs) {
        if (reservations.containsKey(member) && !node.holdsRecords(member, nowMs)) {
            cancel(member);
        }
    }

    /** Call it when no last delivery is left. */
    void cancel(Member member) {
        if (reservations.remove(member) != null) {
            var _ = callPeers(member, 0);
        }
    }
}
