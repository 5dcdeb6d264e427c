package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemberReservations.Grant;
import io.raftlog.broker.api.MemberReservations.Member;
import io.raftlog.peer.v1.PauseMember;
import io.raftlog.peer.v1.PauseMemberResponse;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** One member fetches from three nodes. Rounds, calls, responses and acknowledgements interleave at random. */
class MemberReservationsProperties {
    private static final Member MEMBER = new Member("jobs", "worker");
    private static final long LOCK_MS = 30_000;

    @Property(tries = 300)
    void aLastDeliveryIsAloneAndEveryRecordIsDelivered(@ForAll long seed) {
        var cluster = new Cluster(new Random(seed));
        for (int step = 0; step < 20_000 && cluster.nodes.stream().anyMatch(SimulatedNode::hasWork); step++) {
            cluster.step();
        }
        assertThat(cluster.nodes).noneMatch(SimulatedNode::hasWork);
    }

    @Example
    void aNodeThatIsSuspectedNeitherPausesAMemberNorIsAsked() {
        var cluster = new Cluster(new Random(1));
        MemberReservations second = cluster.nodes.get(1).reservations;
        second.pause(PauseMember.newBuilder()
                .setNodeId(0)
                .setQueue(MEMBER.queue())
                .setMember(MEMBER.id())
                .setDurationMs(LOCK_MS)
                .build());
        assertThat(second.grant(MEMBER, LOCK_MS, 0)).isEqualTo(Grant.NOTHING);

        cluster.suspects.addAll(List.of(0, 2));
        assertThat(second.grant(MEMBER, LOCK_MS, 0)).isEqualTo(Grant.ORDINARY);
        second.reserve(MEMBER, LOCK_MS, 0);
        assertThat(second.grant(MEMBER, LOCK_MS, 0)).isEqualTo(Grant.LAST);
    }

    private static final class Cluster {
        final Random random;
        final List<SimulatedNode> nodes;
        final List<Runnable> pending = new ArrayList<>();
        final Set<Integer> suspects = new HashSet<>();

        Cluster(Random random) {
            this.random = random;
            this.nodes = IntStream.range(0, 3)
                    .mapToObj(id -> new SimulatedNode(id, this))
                    .toList();
        }

        void step() {
            SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
            switch (random.nextInt(7)) {
                case 6 -> node.closeOldSession();
                case 0 -> node.acknowledge();
                case 1, 2 -> node.round();
                default -> {
                    if (!pending.isEmpty()) {
                        pending.remove(random.nextInt(pending.size())).run();
                    }
                }
            }
            if (nodes.stream().anyMatch(each -> each.holdsLast)) {
                assertThat(nodes.stream().mapToInt(each -> each.held).sum())
                        .as("records beside a last delivery")
                        .isOne();
            }
        }
    }

    private static final class SimulatedNode implements MemberReservations.Node {
        final int id;
        final Cluster cluster;
        final MemberReservations reservations =
                new MemberReservations(this, InstantSource.fixed(Instant.EPOCH), Runnable::run);
        int ordinary;
        int last;
        int held;
        boolean holdsLast;

        /** The decision of a round that has not taken the partition's lock yet. */
        Grant granted = Grant.NOTHING;

        SimulatedNode(int id, Cluster cluster) {
            this.id = id;
            this.cluster = cluster;
            this.ordinary = cluster.random.nextInt(20);
        }

        boolean hasWork() {
            return ordinary + last + held > 0;
        }

        void acknowledge() {
            last += !holdsLast && cluster.random.nextBoolean() ? held : 0;
            held = 0;
            holdsLast = false;
        }

        /** The member's locks here, if any, belong to its newer session. */
        void closeOldSession() {
            if (granted == Grant.NOTHING && cluster.random.nextInt(20) == 0) {
                reservations.cancelIfIdle(MEMBER, 0);
            }
        }

        /** Makes a decision, or acts on it as {@link PendingAcquire} does. */
        void round() {
            Grant grant = granted;
            granted = grant == Grant.NOTHING ? reservations.grant(MEMBER, LOCK_MS, 0) : Grant.NOTHING;
            boolean isPaused = reservations.isPaused(MEMBER, grant, 0);
            if (grant == Grant.LAST && last > 0 && !isPaused) {
                last--;
                held++;
                holdsLast = true;
                reservations.delivered(MEMBER);
            } else if (grant == Grant.LAST) {
                reservations.cancel(MEMBER);
            } else if (grant == Grant.ORDINARY) {
                if (ordinary > 0 && !isPaused) {
                    ordinary--;
                    held++;
                }
                if (last > 0) {
                    reservations.reserve(MEMBER, LOCK_MS, 0);
                }
            }
        }

        @Override
        public int id() {
            return id;
        }

        @Override
        public Set<Integer> peers() {
            return IntStream.range(0, 3)
                    .filter(peer -> peer != id && !cluster.suspects.contains(peer))
                    .boxed()
                    .collect(Collectors.toCollection(TreeSet::new));
        }

        @Override
        public boolean holdsRecords(Member member, long nowMs) {
            return held > 0;
        }

        @Override
        public CompletableFuture<PauseMemberResponse> call(int peer, PauseMember request) {
            var response = new CompletableFuture<PauseMemberResponse>();
            cluster.pending.add(() -> {
                PauseMemberResponse served =
                        cluster.nodes.get(peer).reservations.pause(request);
                cluster.pending.add(() -> response.complete(served));
            });
            return response;
        }
    }
}
