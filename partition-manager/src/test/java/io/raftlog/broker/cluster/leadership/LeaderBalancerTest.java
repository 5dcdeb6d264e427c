package io.raftlog.broker.cluster.leadership;

import static io.raftlog.broker.cluster.leadership.MemoryGroups.follower;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.cluster.leadership.MemoryGroups.Transfer;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeaderBalancerTest {
    private final MemoryMetadata metadata = new MemoryMetadata(3, node -> "rack-" + node);
    private final MemoryGroups groups = new MemoryGroups();
    private final Set<Integer> ineligible = new HashSet<>();
    private Duration transferTime = Duration.ZERO;
    private Duration elapsed = Duration.ZERO;
    private boolean jobsRun;
    private final LeaderBalancer balancer = new LeaderBalancer(
            1,
            metadata::image,
            this::led,
            groups,
            Duration.ofSeconds(2),
            node -> !ineligible.contains(node),
            ineligible::contains,
            id -> this.jobsRun,
            () -> this.elapsed.toNanos() + groups.transfers.size() * this.transferTime.toNanos());
    private final RegisteredTopic orders = metadata.create("orders", 3, 3);
    /** The second partition, whose preferred leader is node 2. */
    private final UUID second = orders.partitionId(1).asUuid();

    @Test
    void leadershipMovesToAPreferredLeaderThatWasEligibleForThreePasses() throws Exception {
        groups.lead(second, 7, follower(2, 0, 10), follower(3, 0, 10));

        passes(2);
        List<Transfer> tooEarly = List.copyOf(groups.transfers);
        passes(1);

        assertThat(tooEarly).isEmpty();
        assertThat(groups.transfers).containsExactly(new Transfer(second, 2));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTransferWaitsUntilItRepeatsNoJobOrFiveMinutesHavePassed(boolean jobsGoOn) throws Exception {
        groups.lead(second, 7, follower(2, 0, 10), follower(3, 0, 10));
        jobsRun = true;
        passes(5);
        elapsed = Duration.ofSeconds(299);
        passes(5);
        assertThat(groups.transfers).isEmpty();

        jobsRun = jobsGoOn;
        elapsed = elapsed.plusSeconds(jobsGoOn ? 1 : 0);
        passes(1);

        assertThat(groups.transfers).containsExactly(new Transfer(second, 2));
    }

    @Test
    void thePreferredLeaderKeepsItsLeadership() throws Exception {
        groups.lead(orders.partitionId(0).asUuid(), 7, follower(2, 0, 10), follower(3, 0, 10));

        passes(5);

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void aSilentOrLaggingPreferredLeaderGetsNoTransfer() throws Exception {
        groups.lead(second, 7, follower(2, 0, 5_000), follower(3, 0, 10));
        passes(5);
        groups.lead(second, 900, follower(2, 800, 10), follower(3, 0, 10));
        passes(1);

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void aSuspectedPreferredLeaderGetsNoTransfer() throws Exception {
        groups.lead(second, 7, follower(2, 0, 10), follower(3, 0, 10));
        ineligible.add(2);

        passes(5);

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void anIneligiblePassResetsTheCount() throws Exception {
        groups.lead(second, 7, follower(2, 0, 10));
        passes(2);
        groups.lead(second, 7, follower(2, 0, 5_000));
        passes(1);
        groups.lead(second, 7, follower(2, 0, 10));
        passes(2);

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void aFailedTransferIsFollowedByABackoff() throws Exception {
        groups.lead(second, 7, follower(2, 0, 10));
        groups.transfersSucceed = false;

        passes(10);

        assertThat(groups.transfers).hasSize(1);
    }

    @Test
    void returnedLeadershipIsFollowedByABackoff() throws Exception {
        groups.lead(second, 7, follower(2, 0, 10));
        passes(3);
        groups.lead(second, 9, follower(2, 0, 10));

        passes(30);

        assertThat(groups.transfers).hasSize(1);
    }

    @Test
    void onePassMovesAllLeadersThatAreDue() throws Exception {
        List<UUID> misplaced = leadForOthers(30);

        passes(3);

        assertThat(groups.transfers).extracting(Transfer::group).isEqualTo(misplaced);
    }

    /** The batches have 1, 2, 4 and then 8 transfers. */
    @Test
    void aPassEndsWithTheBatchInWhichATransferFails() throws Exception {
        List<UUID> misplaced = leadForOthers(30);
        groups.refusingTransfers.add(misplaced.get(3));

        passes(3);

        assertThat(groups.transfers).hasSize(7);
    }

    @Test
    void slowTransfersRunOneAtATime() throws Exception {
        List<UUID> misplaced = leadForOthers(30);
        groups.refusingTransfers.add(misplaced.get(3));
        transferTime = Duration.ofMillis(500);

        passes(3);

        assertThat(groups.transfers).hasSize(4);
    }

    /** Node 3 is the preferred leader and has failed. Node 2 is the next best. */
    @ParameterizedTest
    @CsvSource({"2,0", "3,1"})
    void whileAFollowerIsSuspectedOnlyAHandoverIsKept(int formerLeader, int transfers) throws Exception {
        UUID group = metadata.create("near", 1, 3, Map.of("leader.racks", "rack-3,rack-2"))
                .partitionId(0)
                .asUuid();
        ineligible.add(3);
        groups.formerLeaders.put(group, formerLeader);
        groups.lead(group, 7, follower(2, 0, 10));

        passes(5);

        assertThat(groups.transfers).hasSize(transfers);
    }

    /** Leads all partitions of a new topic, and returns those whose preferred leader is another node. */
    private List<UUID> leadForOthers(int partitions) {
        RegisteredTopic topic = metadata.create("large", partitions, 3);
        List<PartitionId> all =
                IntStream.range(0, partitions).mapToObj(topic::partitionId).toList();
        all.forEach(id -> groups.lead(id.asUuid(), 7, follower(2, 0, 10), follower(3, 0, 10)));
        return all.stream()
                .filter(id -> metadata.image().replicas(id).get(0) != 1)
                .map(PartitionId::asUuid)
                .toList();
    }

    private Map<PartitionId, Integer> led() {
        Map<PartitionId, Integer> epochs = new HashMap<>();
        groups.statuses.forEach((group, status) -> {
            if (status.leaderReady()) {
                epochs.put(PartitionId.fromUuid(group), (int) status.term());
            }
        });
        return epochs;
    }

    private void passes(int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            balancer.run();
        }
    }
}
