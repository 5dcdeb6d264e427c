package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.ListedGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests the limits on groups, members and offsets: additions beyond a limit are refused, and existing entries are
 * unaffected.
 */
class GroupLimitsTest {
    private static final int PLENTY = 1_000;
    private static final int PARTITIONS = 5;

    @Test
    void aGroupBeyondTheLimitIsRefusedAndOthersAreNotAffected() {
        SimulatedGroups groups = new SimulatedGroups(PARTITIONS, new GroupLimits(2, PLENTY, PLENTY));
        committed(groups, "offsets-alone", 1, 0);
        groups.await(join(groups, "with-members", 1));

        for (int epoch = 0; epoch < 2; epoch++) {
            assertRefused(refusal(groups, commit(groups, "third", 1, 0)), "third", "2", "group.max.groups");
            assertRefused(refusal(groups, join(groups, "third", 2)), "third", "2", "group.max.groups");
            committed(groups, "offsets-alone", 2 + epoch, 0, 1);
            groups.await(join(groups, "with-members", 3 + epoch));
            // The limit must still hold after a failover, when the next coordinator counts the groups.
            groups.failOver(PLENTY, true);
            groups.settle();
        }

        groups.await(groups.coordinator().delete("offsets-alone"));
        committed(groups, "third", 1, 0);
        assertThat(groups.await(groups.coordinator().list()))
                .extracting(ListedGroup::getGroupId)
                .containsExactly("third", "with-members");
    }

    @Test
    void anOffsetBeyondTheLimitIsRefusedAndExistingOnesAdvance() {
        SimulatedGroups groups = new SimulatedGroups(PARTITIONS, new GroupLimits(PLENTY, PLENTY, 3));
        committed(groups, "a", 1, 0, 1);
        // The second commit unpacks the group, whose offsets then count in full for a while.
        groups.advance(IdleGroups.PASS_INTERVAL_MS);

        for (int epoch = 0; epoch < 2; epoch++) {
            Map<PartitionId, Refusal> refused = groups.await(commit(groups, "a", 2 + epoch, 0, 1, 2, 3));
            assertThat(refused).containsOnlyKeys(groups.partition(3));
            refused.values().forEach(why -> assertRefused(why, "\"a\"", "3", "group.max.offsets"));
            assertThat(groups.await(commit(groups, "b", 1, 0))).containsOnlyKeys(groups.partition(0));
            assertThat(offsets(groups, "a")).isEqualTo(Map.of(0, 2L + epoch, 1, 2L + epoch, 2, 2L + epoch));
            groups.failOver(PLENTY, true);
            groups.settle();
            groups.advance(IdleGroups.PASS_INTERVAL_MS);
        }

        groups.await(groups.coordinator().delete("a"));
        committed(groups, "b", 1, 0, 1, 2);
    }

    @Test
    void aResetBeyondTheLimitChangesNoOffset() {
        SimulatedGroups groups = new SimulatedGroups(PARTITIONS, new GroupLimits(PLENTY, PLENTY, 2));
        committed(groups, "a", 5, 0);

        Refusal refusal = refusal(groups, groups.reset("a", at(groups, 1, 0, 1, 2)));

        assertRefused(refusal, "\"a\"", "2", "group.max.offsets");
        assertThat(offsets(groups, "a")).isEqualTo(Map.of(0, 5L));
        groups.await(groups.reset("a", at(groups, 1, 0, 1)));
        assertThat(offsets(groups, "a")).isEqualTo(Map.of(0, 1L, 1, 1L));
    }

    @Test
    void aMemberBeyondTheLimitIsRefusedUntilAnotherLeaves() {
        SimulatedGroups groups = new SimulatedGroups(PARTITIONS, new GroupLimits(PLENTY, 1, PLENTY));
        groups.await(join(groups, "g", 1));

        assertRefused(refusal(groups, join(groups, "g", 2)), "\"g\"", "1 members", "group.max.members");

        groups.await(heartbeat(groups, "g", 1, GroupCoordinator.LEAVE_EPOCH));
        groups.await(join(groups, "g", 2));
    }

    private static void committed(SimulatedGroups groups, String groupId, long offset, int... partitions) {
        assertThat(groups.await(commit(groups, groupId, offset, partitions))).isEmpty();
    }

    private static CompletableFuture<Map<PartitionId, Refusal>> commit(
            SimulatedGroups groups, String groupId, long offset, int... partitions) {
        return groups.commit(groupId, at(groups, offset, partitions));
    }

    private static List<Offset> at(SimulatedGroups groups, long offset, int... partitions) {
        List<Offset> offsets = new ArrayList<>();
        for (int partition : partitions) {
            offsets.add(groups.offset(partition, offset));
        }
        return offsets;
    }

    private static Map<Integer, Long> offsets(SimulatedGroups groups, String groupId) {
        Map<Integer, Long> found = new HashMap<>();
        groups.await(groups.coordinator().offsets(groupId, Optional.empty()))
                .offsets()
                .forEach((partition, offset) -> found.put(partition.partition(), offset.offset()));
        return found;
    }

    private static CompletableFuture<GroupHeartbeatResponse> join(SimulatedGroups groups, String groupId, long member) {
        return heartbeat(groups, groupId, member, GroupCoordinator.JOIN_EPOCH);
    }

    private static CompletableFuture<GroupHeartbeatResponse> heartbeat(
            SimulatedGroups groups, String groupId, long member, int epoch) {
        return SimulatedGroups.send(
                groups.coordinator(),
                SimulatedGroups.heartbeatRequest(new UUID(7, member), epoch, Set.of())
                        .setGroupId(groupId));
    }

    private static Refusal refusal(SimulatedGroups groups, CompletableFuture<?> response) {
        return groups.awaitRefusal(response).orElseThrow();
    }

    private static void assertRefused(Refusal refusal, String group, String limit, String key) {
        assertThat(refusal.code())
                .isEqualTo(key.equals("group.max.members") ? ErrorCode.LIMIT_EXCEEDED : ErrorCode.BUSY);
        assertThat(refusal.message()).contains(group, limit);
        assertThat(refusal.hint()).contains(key, "raftlog group ");
    }
}
