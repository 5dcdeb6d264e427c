package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.GroupMember;
import io.raftlog.protocol.v1.GroupState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks the coordinator against a model of the acknowledged operations, while members join, leave, time out and send
 * delayed messages, and while the leader changes at random points.
 */
class HostedGroupsProperties {
    private static final int PARTITIONS = 6;
    private static final int MEMBERS = 4;
    private static final int STEPS = 120;
    /** The number of heartbeats per member after which the assignment must be stable. */
    private static final int ROUNDS_TO_SETTLE = 6;

    private record SentHeartbeat(UUID memberId, int epoch, Set<PartitionId> owned) {}

    private static final class Run {
        final SimulatedGroups groups = new SimulatedGroups(PARTITIONS);
        final Random random;
        final List<SimulatedMember> members = new ArrayList<>();
        final Map<PartitionId, Long> acknowledged = new HashMap<>();
        final Map<PartitionId, Long> seen = new HashMap<>();
        /** Maps a partition and a member epoch to the member that was assigned the partition in that epoch. */
        final Map<Map.Entry<PartitionId, Integer>, UUID> given = new HashMap<>();

        final List<SentHeartbeat> sent = new ArrayList<>();
        /**
         * The members for which an old heartbeat was redelivered after their latest heartbeat. The coordinator may
         * believe that they have revoked the partitions that they were assigned in between.
         */
        final Set<UUID> replayed = new HashSet<>();

        long next = 1;

        Run(long seed) {
            random = new Random(seed);
            for (int i = 0; i < MEMBERS; i++) {
                members.add(new SimulatedMember(groups, i + 1));
            }
        }

        SimulatedMember anyMember() {
            return members.get(random.nextInt(members.size()));
        }

        void step() {
            switch (random.nextInt(12)) {
                case 0, 1, 2, 3 -> heartbeat(anyMember());
                case 4, 5, 6 -> commit(anyMember());
                case 7 -> leave(anyMember());
                case 8 -> groups.advance(1 + random.nextInt(SimulatedGroups.SESSION_MS));
                case 9 -> replayHeartbeat();
                case 10 -> {
                    if (random.nextInt(4) == 0) {
                        groups.log.lose();
                    } else {
                        failOver();
                    }
                }
                default -> groups.log.apply(1 + random.nextInt(3));
            }
            groups.run();
        }

        void heartbeat(SimulatedMember member) {
            sent.add(new SentHeartbeat(member.id, member.epoch, member.owned));
            var response = member.heartbeat();
            replayed.remove(member.id);
            int requestEpoch = member.epoch;
            member.apply(response)
                    .ifPresent(assigned -> assigned.forEach(partition -> {
                        UUID owner = given.putIfAbsent(Map.entry(partition, member.epoch), member.id);
                        assertThat(owner == null || owner.equals(member.id))
                                .as(
                                        "%s in epoch %d: given to %s and to %s (which sent epoch %d)",
                                        partition, member.epoch, owner, member.id, requestEpoch)
                                .isTrue();
                        assertNoOtherMemberReads(partition, member);
                    }));
        }

        /**
         * Asserts that no other member still reads the partition. Members that were removed from the group, or whose
         * old heartbeat was redelivered, are exempt because they cannot commit.
         */
        private void assertNoOtherMemberReads(PartitionId partition, SimulatedMember given) {
            Set<UUID> inGroup = new HashSet<>();
            groups.describe()
                    .ifPresent(group -> group.getMembersList()
                            .forEach(member -> inGroup.add(UUID.fromString(member.getMemberId()))));
            members.stream()
                    .filter(other -> other != given && other.owned.contains(partition))
                    .filter(other -> !replayed.contains(other.id))
                    .forEach(other -> assertThat(inGroup)
                            .as("%s is given to %s, but member %s has it too", partition, given.id, other.id)
                            .doesNotContain(other.id));
        }

        /**
         * Commits an offset, usually for a partition that the member believes it owns, but sometimes for another
         * partition or with a lower offset.
         */
        void commit(SimulatedMember member) {
            int partition = random.nextInt(PARTITIONS);
            long offset = next++ - (random.nextInt(5) == 0 ? 10 : 0);
            boolean owns = member.owned.contains(groups.partition(partition));
            if (offset < 0 || (!owns && random.nextInt(3) > 0)) {
                return;
            }
            var response = groups.commit(member.self(), partition, offset);
            if (random.nextBoolean()) {
                if (groups.awaitRefusal(response).isEmpty() && response.join().isEmpty()) {
                    acknowledge(partition, offset);
                    assertThat(ownersOf(partition)).contains(member.id);
                }
            } else {
                // Do not wait for the response, so that other events can happen first.
                response.thenAccept(refused -> {
                    if (refused.isEmpty()) {
                        acknowledge(partition, offset);
                    }
                });
            }
        }

        private void acknowledge(int partition, long offset) {
            Long before = acknowledged.put(groups.partition(partition), offset);
            assertThat(before == null || before <= offset)
                    .as("%s acknowledged after %s for partition %s", offset, before, partition)
                    .isTrue();
        }

        private Set<UUID> ownersOf(int partition) {
            Set<UUID> owners = new HashSet<>();
            groups.describe()
                    .ifPresent(group -> group.getMembersList().stream()
                            .filter(member -> Assignments.partitions(member.getAssignedList())
                                    .contains(groups.partition(partition)))
                            .forEach(member -> owners.add(UUID.fromString(member.getMemberId()))));
            return owners;
        }

        void leave(SimulatedMember member) {
            if (member.epoch > 0) {
                groups.awaitRefusal(groups.heartbeat(member.id, GroupCoordinator.LEAVE_EPOCH, member.owned));
                member.epoch = GroupCoordinator.JOIN_EPOCH;
                member.owned = Set.of();
            }
        }

        /** Redelivers an old heartbeat, to the current coordinator or to the other node. */
        void replayHeartbeat() {
            if (!sent.isEmpty()) {
                SentHeartbeat late = sent.get(random.nextInt(sent.size()));
                replayed.add(late.memberId());
                // A delayed join creates a member without a client, which later expires.
                SimulatedGroups.send(
                        random.nextBoolean() ? groups.coordinator() : groups.other(),
                        SimulatedGroups.heartbeatRequest(
                                late.epoch() == GroupCoordinator.JOIN_EPOCH
                                        ? new UUID(8, late.memberId().getLeastSignificantBits())
                                        : late.memberId(),
                                late.epoch(),
                                late.owned()));
            }
        }

        void failOver() {
            groups.failOver(random.nextInt(groups.log.waiting() + 1), random.nextBoolean());
            groups.settle();
            checkInvariants();
        }

        /** Checks that no acknowledged offset is lost, and that no offset is lower than it was in an earlier read. */
        void checkInvariants() {
            Map<PartitionId, Offset> now = groups.offsets().offsets();
            acknowledged.forEach((partition, offset) -> assertThat(now).containsKey(partition));
            now.forEach((partition, offset) -> {
                assertThat(offset.offset()).isGreaterThanOrEqualTo(acknowledged.getOrDefault(partition, 0L));
                assertThat(offset.offset()).isGreaterThanOrEqualTo(seen.getOrDefault(partition, 0L));
                seen.put(partition, offset.offset());
            });
            groups.describe().ifPresent(Run::eachPartitionHasOneOwner);
        }

        private static void eachPartitionHasOneOwner(GroupInfo group) {
            Set<PartitionId> owned = new HashSet<>();
            for (GroupMember member : group.getMembersList()) {
                for (PartitionId partition : Assignments.partitions(member.getAssignedList())) {
                    assertThat(owned.add(partition))
                            .as("%s has two owners in %s", partition, group)
                            .isTrue();
                }
            }
        }

        /** Runs without faults until the group is stable. */
        void stabilize() {
            groups.settle();
            // Run for two session timeouts: members without a client expire, and the others stay.
            for (int i = 0; i < 2 * SimulatedGroups.SESSION_MS / SimulatedGroups.HEARTBEAT_MS; i++) {
                members.forEach(this::heartbeat);
                groups.advance(SimulatedGroups.HEARTBEAT_MS);
                groups.settle();
            }
            for (int round = 0; round < ROUNDS_TO_SETTLE; round++) {
                members.forEach(this::heartbeat);
            }
        }
    }

    @Property(tries = 150)
    void offsetsNeverRegressAndNoPartitionHasTwoOwners(@ForAll long seed) {
        Run run = new Run(seed);

        for (int i = 0; i < STEPS; i++) {
            run.step();
            if (i % 10 == 0) {
                run.groups.settle();
                run.checkInvariants();
            }
        }

        run.groups.settle();
        run.checkInvariants();
    }

    /**
     * An old heartbeat is delivered after a new assignment, so the coordinator believes that the member has revoked the
     * newly assigned partitions.
     */
    @Example
    void afterALateHeartbeatOnlyOneOfTwoReadersCanCommit() {
        offsetsNeverRegressAndNoPartitionHasTwoOwners(1334535504542L);
    }

    /** Two proposals fail, and the second failure arrives while the coordinator is restarting because of the first. */
    @Example
    void aCoordinatorRestartsOnceForAllItsFailedProposals() {
        offsetsNeverRegressAndNoPartitionHasTwoOwners(15);
    }

    /**
     * Nobody consumes a revoked partition until its new owner's next heartbeat, so the new owner must send heartbeats
     * more often.
     */
    @Example
    void onlyMembersThatWaitForPartitionsGetAShorterHeartbeatInterval() {
        var groups = new SimulatedGroups(2);
        var owner = new SimulatedMember(groups, 1);
        var newcomer = new SimulatedMember(groups, 2);
        assertThat(intervalAfterHeartbeat(owner, groups)).isEqualTo(SimulatedGroups.HEARTBEAT_MS);

        assertThat(intervalAfterHeartbeat(newcomer, groups)).isLessThanOrEqualTo(SimulatedGroups.HEARTBEAT_MS / 5);
        assertThat(intervalAfterHeartbeat(newcomer, groups)).isLessThanOrEqualTo(SimulatedGroups.HEARTBEAT_MS / 5);
        assertThat(intervalAfterHeartbeat(owner, groups)).isEqualTo(SimulatedGroups.HEARTBEAT_MS);
        assertThat(newcomer.owned).isEmpty();
        assertThat(intervalAfterHeartbeat(owner, groups)).isEqualTo(SimulatedGroups.HEARTBEAT_MS);
        assertThat(intervalAfterHeartbeat(newcomer, groups)).isEqualTo(SimulatedGroups.HEARTBEAT_MS);
        assertThat(newcomer.owned).hasSize(1);
    }

    private static int intervalAfterHeartbeat(SimulatedMember member, SimulatedGroups groups) {
        var response = member.heartbeat();
        GroupHeartbeatResponse reply = groups.await(response);
        member.apply(response);
        return reply.getHeartbeatIntervalMs();
    }

    @Property(tries = 60)
    void theAssignmentSettlesOnceNothingFails(@ForAll long seed) {
        Run run = new Run(seed);
        for (int i = 0; i < STEPS; i++) {
            run.step();
        }

        run.stabilize();

        GroupInfo group = run.groups.describe().orElseThrow();
        assertThat(group.getState()).isEqualTo(GroupState.GROUP_STATE_STABLE);
        assertThat(group.getMembersList()).hasSize(MEMBERS);
        Set<PartitionId> owned = new HashSet<>();
        for (SimulatedMember member : run.members) {
            assertThat(member.epoch).isEqualTo(group.getGroupEpoch());
            owned.addAll(member.owned);
        }
        assertThat(owned).hasSize(PARTITIONS);
        Map<UUID, Set<PartitionId>> before = new HashMap<>();
        run.members.forEach(member -> before.put(member.id, member.owned));
        run.members.forEach(run::heartbeat);
        run.members.forEach(member -> assertThat(member.owned).isEqualTo(before.get(member.id)));
        assertThat(run.groups.describe().map(GroupInfo::getGroupEpoch)).isEqualTo(Optional.of(group.getGroupEpoch()));
    }
}
