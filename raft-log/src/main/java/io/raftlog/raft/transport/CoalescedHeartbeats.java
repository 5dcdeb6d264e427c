package io.raftlog.raft.transport;

import io.raftlog.raft.transport.CoalescedHeartbeat.Led;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * Sends one heartbeat to each other node for all idle groups that this node leads.
 *
 * <p>In Raft each leader sends heartbeats to each follower in each group (Raft §5.2). With hundreds of idle groups
 * these heartbeats would all go to the same few nodes, and each would wake threads on both sides.
 *
 * <p>Thread-safe.
 */
final class CoalescedHeartbeats {
    /** The log appender for one follower of one group. Its methods may be called from any thread. */
    interface Sender {
        RaftPeerId follower();

        /**
         * Returns the group and term for the coalesced heartbeat, or null if the appender must send its own heartbeats.
         */
        @Nullable
        Led leadership();

        /** Called when the follower has confirmed the coalesced heartbeat that was sent at {@code sentAt}. */
        void confirmed(Timestamp sentAt);

        /** Called when the appender must resume sending its own heartbeats. */
        void notConfirmed();
    }

    /** Sends a heartbeat to a node. Bit {@code i} of the result is set if the node confirmed {@code groups.get(i)}. */
    @FunctionalInterface
    interface Link {
        CompletableFuture<BitSet> send(RaftPeerId to, List<Led> groups);
    }

    private final Set<Sender> senders = ConcurrentHashMap.newKeySet();
    private final Link link;

    CoalescedHeartbeats(Link link) {
        this.link = link;
    }

    void add(Sender sender) {
        senders.add(sender);
    }

    void remove(Sender sender) {
        senders.remove(sender);
    }

    /** Sends one round of heartbeats. Must be called several times per minimum election timeout. */
    void send() {
        Map<RaftPeerId, Round> rounds = new HashMap<>();
        for (Sender sender : senders) {
            Led leadership = sender.leadership();
            if (leadership == null) {
                sender.notConfirmed();
            } else {
                Round round = rounds.computeIfAbsent(sender.follower(), to -> new Round());
                round.add(sender, leadership);
                if (round.groups.size() == CoalescedHeartbeat.MAX_GROUPS) {
                    rounds.remove(sender.follower());
                    round.send(sender.follower());
                }
            }
        }
        rounds.forEach((to, round) -> round.send(to));
    }

    /** Makes all appenders send their own heartbeats until the next call to {@link #send}. */
    void disable() {
        senders.forEach(Sender::notConfirmed);
    }

    private final class Round {
        private final List<Sender> members = new ArrayList<>();
        private final List<Led> groups = new ArrayList<>();

        void add(Sender sender, Led leadership) {
            members.add(sender);
            groups.add(leadership);
        }

        void send(RaftPeerId to) {
            Timestamp sentAt = Timestamp.currentTime();
            link.send(to, groups).whenComplete((confirmed, failure) -> {
                for (int i = 0; i < members.size(); i++) {
                    if (failure == null && confirmed.get(i)) {
                        members.get(i).confirmed(sentAt);
                    } else {
                        members.get(i).notConfirmed();
                    }
                }
            });
        }
    }
}
