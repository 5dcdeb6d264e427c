package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.transport.CoalescedHeartbeat.Led;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/** Tests that an appender suspends its own heartbeats only while its follower confirms the coalesced heartbeats. */
class CoalescedHeartbeatsProperties {
    private static final long TERM = 3;

    /** A sender that records the callbacks. */
    private static final class Sender implements CoalescedHeartbeats.Sender {
        private final RaftGroupId group;
        private final RaftPeerId follower;
        private boolean busy;
        private boolean coalesced;

        Sender(int group, int follower) {
            this.group = RaftGroupId.valueOf(new UUID(17, group + 1L));
            this.follower = RaftPeerId.valueOf("n" + follower);
        }

        @Override
        public RaftPeerId follower() {
            return follower;
        }

        @Override
        public @Nullable Led leadership() {
            return busy ? null : new Led(group, TERM);
        }

        @Override
        public void confirmed(Timestamp sentAt) {
            coalesced = true;
        }

        @Override
        public void notConfirmed() {
            coalesced = false;
        }
    }

    private final List<Sender> senders = new ArrayList<>();
    private final Set<RaftPeerId> unreachable = new HashSet<>();
    /** The groups whose followers have a different leader. */
    private final Set<RaftGroupId> lost = new HashSet<>();

    private final List<RaftPeerId> recipients = new ArrayList<>();

    @Property(tries = 300)
    void coalescedHeartbeatsReplaceAnIdleSendersOwnWhileItsFollowerConfirms(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 40) int groups) {
        var random = new Random(seed);
        senders.clear();
        var heartbeats = new CoalescedHeartbeats(this::send);
        for (int group = 0; group < groups; group++) {
            var sender = new Sender(group, random.nextInt(2, 5));
            senders.add(sender);
            heartbeats.add(sender);
        }
        for (int round = 0; round < 5; round++) {
            unreachable.clear();
            lost.clear();
            recipients.clear();
            if (random.nextBoolean()) {
                unreachable.add(RaftPeerId.valueOf("n" + random.nextInt(2, 5)));
            }
            for (Sender sender : senders) {
                sender.busy = random.nextInt(4) == 0;
                if (random.nextInt(4) == 0) {
                    lost.add(sender.group);
                }
            }

            heartbeats.send();

            assertThat(recipients).doesNotHaveDuplicates();
            assertThat(senders)
                    .allSatisfy(sender -> assertThat(sender.coalesced)
                            .isEqualTo(!sender.busy
                                    && !lost.contains(sender.group)
                                    && !unreachable.contains(sender.follower)));
        }
    }

    @Example
    void manyGroupsAreSplitIntoMessagesThatTheFollowerAccepts() {
        var heartbeats = new CoalescedHeartbeats(this::send);
        for (int group = 0; group <= 2 * CoalescedHeartbeat.MAX_GROUPS; group++) {
            senders.add(new Sender(group, 2));
        }
        senders.forEach(heartbeats::add);

        heartbeats.send();

        assertThat(recipients).hasSize(3);
        assertThat(senders).allMatch(sender -> sender.coalesced);
    }

    private CompletableFuture<BitSet> send(RaftPeerId to, List<Led> groups) {
        recipients.add(to);
        if (unreachable.contains(to)) {
            return CompletableFuture.failedFuture(new IOException("connection refused"));
        }
        var confirmed = new BitSet();
        for (int i = 0; i < groups.size(); i++) {
            confirmed.set(i, !lost.contains(groups.get(i).group()));
        }
        return CompletableFuture.completedFuture(confirmed);
    }
}
