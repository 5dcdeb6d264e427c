package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.RecordBatch;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetadataStateTest {
    private final MetadataFixture metadata = new MetadataFixture();

    @Test
    void replicasAndPreferredLeadersAreSpreadOverTheNodes() {
        metadata.nodes(3);

        RegisteredTopic orders = metadata.create("orders", 6, 3);

        assertThat(orders.partitions())
                .extracting(PartitionAssignment::preferredLeader)
                .containsExactly(1, 2, 3, 1, 2, 3);
        assertThat(orders.partitions())
                .allSatisfy(partition -> assertThat(partition.replicas()).containsExactlyInAnyOrder(1, 2, 3));
    }

    @Test
    void leadersOfManySmallTopicsAreSpreadToo() {
        metadata.nodes(3);

        for (String name : new String[] {"a", "b", "c"}) {
            metadata.create(name, 1, 3);
        }

        assertThat(metadata.state.image().topics().values())
                .extracting(topic -> topic.partitions().get(0).preferredLeader())
                .containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aTopicIsSpreadOverAllNodesAndTheLeastLoadedGetsTheRest() {
        metadata.nodes(3);
        metadata.create("old", 4, 3);
        metadata.accept(MetadataFixture.registration(4, 9404));

        RegisteredTopic added = metadata.create("new", 5, 1);

        assertThat(added.partitions())
                .extracting(PartitionAssignment::preferredLeader)
                .startsWith(4)
                .containsExactlyInAnyOrder(1, 2, 3, 4, 4);
    }

    @Test
    void aCreationProposedTwiceGetsTheSameReply() {
        metadata.nodes(3);
        Command creation = metadata.creation("orders", 6, 3);
        MetadataReply first = metadata.accept(creation);

        MetadataImage created = metadata.state.image();

        assertThat(metadata.accept(creation)).isEqualTo(first);
        assertThat(metadata.state.image()).isSameAs(created);
    }

    @Test
    void aCreationProposedAgainAfterTheTopicWasDeletedDoesNotBringItBack() {
        metadata.nodes(3);
        Command creation = metadata.creation("orders", 6, 3);
        metadata.accept(creation);
        metadata.accept(Commands.deleteTopic(metadata.topic("orders").id()));

        Refusal refusal = metadata.refuse(creation);

        assertThat(refusal.code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
        assertThat(metadata.state.image().topics()).isEmpty();
    }

    @Test
    void aSecondTopicOfTheSameNameIsRefused() {
        metadata.nodes(3);
        metadata.create("orders", 6, 3);

        Refusal refusal = metadata.refuse(metadata.creation("orders", 1, 1));

        assertThat(refusal.code()).isEqualTo(ErrorCode.TOPIC_EXISTS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "..", "a/b", "a b", "ä", "a\nb"})
    void aNameThatBreaksTheRuleIsRefused(String name) {
        metadata.nodes(3);

        Refusal refusal = metadata.refuse(metadata.creation(name, 1, 1));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_NAME);
        assertThat(refusal.message()).doesNotContain("\n");
    }

    @Test
    void aNameOf249CharactersIsAcceptedAndOneOf250IsRefused() {
        metadata.nodes(1);

        metadata.create("a".repeat(249), 1, 1);
        Refusal refusal = metadata.refuse(metadata.creation("a".repeat(250), 1, 1));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_NAME);
        assertThat(refusal.message()).hasSizeLessThan(250);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0})
    void aPartitionCountOutOfRangeIsRefused(int partitions) {
        metadata.nodes(1);

        Refusal refusal = metadata.refuse(metadata.creation("orders", partitions, 1));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_PARTITION_COUNT);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 2, 4, 5, 7})
    void aReplicationFactorThatIsEvenOrMoreThanTheNodesIsRefused(int replicationFactor) {
        metadata.nodes(4);

        Refusal refusal = metadata.refuse(metadata.creation("orders", 1, replicationFactor));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_REPLICATION_FACTOR);
        assertThat(refusal.hint()).isNotEmpty();
    }

    @Test
    void aNodeIsNotGivenMoreReplicasThanItsLimit() {
        metadata.nodes(3);
        metadata.create("full", 1000, 3);

        Refusal refusal = metadata.refuse(metadata.creation("more", 1, 1));

        assertThat(refusal.code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED);
    }

    @Test
    void aTopicThatExceedsANodesCapacityIsRefusedAsAWhole() {
        metadata.nodes(3);
        metadata.accept(registrationWithCapacity(2, 30));
        metadata.create("first", 20, 3);

        Refusal refusal = metadata.refuse(metadata.creation("second", 11, 3));

        assertThat(refusal.code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED);
        assertThat(refusal.message())
                .contains("node 2 would hold 31 replicas, more than 30", "no more than 40 threads (TasksMax=)");
        assertThat(metadata.refuse(metadata.partitions("first", 31, true)).code())
                .isEqualTo(ErrorCode.LIMIT_EXCEEDED);
        metadata.create("third", 10, 3);
        metadata.accept(registrationWithCapacity(2, 31));
        metadata.create("fourth", 1, 3);
    }

    @Test
    void theNumberOfNodesIsBounded() {
        metadata.nodes(RegistrationRules.MAX_NODES);

        Refusal refusal = metadata.refuse(MetadataFixture.registration(RegistrationRules.MAX_NODES + 1, 9400));

        assertThat(refusal.code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED);
    }

    @Test
    void placementSkipsAFullNode() {
        metadata.nodes(3);
        metadata.accept(registrationWithCapacity(2, 1));

        RegisteredTopic topic = metadata.create("orders", 30, 1);

        assertThat(topic.partitions().stream()
                        .filter(placed -> placed.replicas().contains(2)))
                .hasSize(1);
    }

    private static Command registrationWithCapacity(int nodeId, int replicas) {
        Command.Builder command = MetadataFixture.registration(nodeId, 9400 + nodeId).toBuilder();
        command.getRegisterNodeBuilder().setMaxReplicas(replicas).setReplicaLimit("40 threads (TasksMax=)");
        return command.build();
    }

    @Test
    void addingPartitionsRequiresAcceptKeyOrderBreak() {
        metadata.nodes(3);
        RegisteredTopic before = metadata.create("orders", 6, 3);

        Refusal refusal = metadata.refuse(metadata.partitions("orders", 12, false));
        metadata.accept(metadata.partitions("orders", 12, true));

        assertThat(refusal.code()).isEqualTo(ErrorCode.KEY_ORDER_WOULD_BREAK);
        assertThat(refusal.hint()).contains("raftlog topic alter orders --partitions 12 --accept-key-order-break");
        assertThat(metadata.topic("orders").partitions())
                .hasSize(12)
                .startsWith(before.partitions().toArray(PartitionAssignment[]::new));
    }

    @Test
    void reducingThePartitionCountIsAlwaysRefused() {
        metadata.nodes(3);
        metadata.create("orders", 6, 3);

        Refusal refusal = metadata.refuse(metadata.partitions("orders", 5, true));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_PARTITION_COUNT);
    }

    @Test
    void theSamePartitionCountRequestedTwiceAddsOnce() {
        metadata.nodes(3);
        metadata.create("orders", 6, 3);
        metadata.accept(metadata.partitions("orders", 8, true));

        metadata.acceptWithoutEffect(metadata.partitions("orders", 8, false));

        assertThat(metadata.topic("orders").partitions()).hasSize(8);
    }

    @Test
    void oldAndNewTopicsInheritTheDefaults() {
        metadata.nodes(1);
        metadata.create("old", 1, 1);

        metadata.accept(Commands.alterTopicDefaults(Map.of("cleanup.policy", "compact"), Set.of()));

        assertThat(List.of(metadata.topic("old"), metadata.create("new", 1, 1)))
                .allMatch(topic -> topic.isOnlyCompacted() && topic.configs().isEmpty());
        metadata.accept(Commands.alterTopicDefaults(Map.of(), Set.of("cleanup.policy")));
        assertThat(metadata.topic("new").isCompacted()).isFalse();
    }

    @Test
    void aDefaultThatContradictsATopicIsRefused() {
        metadata.nodes(1);
        RegisteredTopic orders = metadata.create("orders", 1, 1);
        metadata.accept(
                Commands.alterTopic(orders.id(), Map.of("max.compaction.lag.ms", "5"), Set.of(), 0, false, List.of()));

        assertThat(metadata.refuse(Commands.alterTopicDefaults(Map.of("min.compaction.lag.ms", "9"), Set.of()))
                        .message())
                .contains("orders", "min.compaction.lag.ms");
    }

    @Test
    void configsAreSetAndUnset() {
        metadata.nodes(1);
        RegisteredTopic orders = metadata.create("orders", 1, 1);

        metadata.accept(
                Commands.alterTopic(orders.id(), Map.of("max.message.bytes", "65536"), Set.of(), 0, false, List.of()));
        int smaller = metadata.topic("orders").maxMessageBytes();
        metadata.accept(Commands.alterTopic(orders.id(), Map.of(), Set.of("max.message.bytes"), 0, false, List.of()));

        assertThat(smaller).isEqualTo(65536);
        assertThat(metadata.topic("orders").maxMessageBytes()).isEqualTo(RecordBatch.DEFAULT_MAX_BYTES);
        assertThat(metadata.topic("orders").configs()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"max.message.bytes=-1", "max.message.bytes=x", "compression.type=brotli", "max.mesage.bytes=2048"
            })
    void anUnknownOrInvalidConfigIsRefused(String setting) {
        metadata.nodes(1);
        RegisteredTopic orders = metadata.create("orders", 1, 1);
        String[] keyAndValue = setting.split("=", 2);

        Refusal refusal = metadata.refuse(Commands.alterTopic(
                orders.id(), Map.of(keyAndValue[0], keyAndValue[1]), Set.of(), 0, false, List.of()));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_CONFIG);
        assertThat(refusal.message()).contains(keyAndValue[0]);
    }

    @Test
    void aDeletedTopicLeavesATombstoneAndItsNameIsFree() {
        metadata.nodes(3);
        RegisteredTopic first = metadata.create("orders", 6, 3);
        metadata.accept(Commands.deleteTopic(first.id()));

        RegisteredTopic second = metadata.create("orders", 1, 1);

        assertThat(metadata.state.image().deletedTopics()).containsExactly(first.id());
        assertThat(second.id()).isNotEqualTo(first.id());
    }

    @Test
    void aTombstoneStaysUntilTheNodeThatMissedTheDeletionReportsIt() {
        RegisteredTopic missed = metadata.nodes(3).create("missed", 1, 3);
        UUID next = metadata.create("next", 1, 3).id();
        metadata.accept(Commands.deleteTopic(missed.id(), List.of(3)));
        MetadataState restored = restoredWith(Stream.concat(
                        Stream.of(missed.id()),
                        IntStream.range(1, MetadataDraft.MAX_DELETED_TOPICS)
                                .mapToObj(i -> MetadataFixture.topicId(1_000_000 - i)))
                .toList());

        restored.apply(Commands.deleteTopic(next));

        assertThat(restored.image().deletedTopics().contains(missed.id())).isTrue();
        assertThat(restored.image().deletedTopics().size()).isEqualTo(MetadataDraft.MAX_DELETED_TOPICS);
        restored.apply(Commands.replicaDeleted(missed.partitionId(0), 3));
        assertThat(restored.image().membership().departed()).isEmpty();
    }

    @Test
    void theTombstoneOfTheEarliestDeletionIsDroppedAtTheLimitAlsoAfterASnapshot() {
        // Use descending ids, so that the test fails if the code sorts by id instead of by deletion time.
        List<UUID> deleted = IntStream.range(0, MetadataDraft.MAX_DELETED_TOPICS)
                .mapToObj(i -> MetadataFixture.topicId(1_000_000 - i))
                .toList();
        UUID orders = metadata.nodes(1).create("orders", 1, 1).id();
        MetadataState restored = restoredWith(deleted);

        restored.apply(Commands.deleteTopic(orders));

        assertThat(List.copyOf(restored.image().deletedTopics()))
                .isEqualTo(Stream.concat(deleted.stream().skip(1), Stream.of(orders))
                        .toList());
    }

    @Test
    void aDeletionProposedTwiceIsDoneOnce() {
        metadata.nodes(3);
        RegisteredTopic orders = metadata.create("orders", 6, 3);
        metadata.accept(Commands.deleteTopic(orders.id()));

        metadata.acceptWithoutEffect(Commands.deleteTopic(orders.id()));
    }

    @Test
    void aTopicIdThatLeavesNoRoomForPartitionsIsRefused() {
        metadata.nodes(1);

        Refusal refusal = metadata.refuse(Commands.createTopic(new UUID(1, 1), "orders", 1, 1, Map.of(), 0, List.of()));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_REQUEST);
    }

    @Test
    void aNodeThatMovedItsClientAddressIsKnownUnderTheNewOne() {
        metadata.nodes(1);

        metadata.accept(MetadataFixture.registration(1, 9999));

        assertThat(metadata.state.image().node(1).orElseThrow().clientAddress())
                .isEqualTo(new NodeAddress("127.0.0.1", 9999));
    }

    @Test
    void aNodeWithAnotherDataDirectoryWaitsUntilItIsOutOfTheMetadataGroupThenRebuildsItsReplicas() {
        metadata.nodes(3);
        RegisteredTopic topic = metadata.create("orders", 1, 3);
        Command wiped = MetadataFixture.registration(1, new UUID(7, 7), 9401, 9501);

        MetadataReply first = metadata.accept(wiped);
        MetadataReply second = metadata.accept(wiped);
        metadata.accept(Commands.metadataReplicaRemoved(1));
        MetadataReply third = metadata.accept(wiped);

        assertThat(List.of(first, second))
                .allSatisfy(reply -> assertThat(
                                ((MetadataReply.Refused) reply).refusal().code())
                        .isEqualTo(ErrorCode.NOT_READY));
        assertThat(third).isInstanceOf(MetadataReply.Done.class);
        assertThat(metadata.state.image().membership().reassignment(topic.partitionId(0)))
                .get()
                .matches(Reassignment::isRebuild)
                .extracting(Reassignment::phase)
                .isEqualTo(Reassignment.Phase.REMOVING);
    }

    @Test
    void aNodeThatLostItsMetadataWaitsUntilItIsOutOfTheMetadataGroupAndKeepsItsReplicas() {
        MetadataFixture metadata = new MetadataFixture().nodes(3);
        metadata.create("orders", 1, 3);
        Command registration = MetadataFixture.registration(2, 9402);
        var lost = Commands.replaceMetadataReplica(2, new UUID(0, 2));

        metadata.accept(lost);
        metadata.acceptWithoutEffect(lost);
        assertThat(metadata.accept(registration)).isInstanceOf(MetadataReply.Refused.class);
        metadata.accept(Commands.metadataReplicaRemoved(2));

        assertThat(metadata.accept(registration)).isInstanceOf(MetadataReply.Done.class);
        assertThat(metadata.topic("orders").partitions().get(0).replicas()).contains(2);
        assertThat(metadata.state.image().membership().reassignments()).isEmpty();
    }

    @Test
    void onlyReplicasWithoutEntriesMayBeBlank() {
        MetadataFixture metadata = new MetadataFixture().nodes(3);
        RegisteredTopic orders = metadata.create("orders", 2, 3);
        metadata.accept(metadata.partitions("orders", 3, true));

        metadata.accept(Commands.replicasBegun(1, List.of(orders.partitionId(0), orders.partitionId(2))));
        metadata.accept(Commands.rebuildReplica(orders.partitionId(0), 2));

        ClusterMembership membership = metadata.state.image().membership();
        assertThat(membership.blank().get(orders.partitionId(0))).containsExactly(3);
        assertThat(membership.blank().get(orders.partitionId(1))).containsExactly(1, 2, 3);
        assertThat(membership.blank().get(orders.partitionId(2))).containsExactly(2, 3);
    }

    /**
     * Creating a topic blocks all other commands, so it must be cheap. Copying the membership for each partition would
     * make the cost quadratic.
     */
    @Test
    void aTopicOfTenTimesAsManyPartitionsCostsAboutTenTimesAsMuch() {
        creationBytes(100);

        assertThat(creationBytes(1_000)).isLessThan(3 * 10 * creationBytes(100));
    }

    private static long creationBytes(int partitions) {
        MetadataFixture metadata = new MetadataFixture().nodes(3);
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        metadata.accept(metadata.creation("orders", partitions, 3));
        return threads.getCurrentThreadAllocatedBytes() - before;
    }

    @Test
    void aTopicHasAsManyPartitionsAsItsNodesHold() {
        metadata.accept(Commands.registerNode(
                new RegisteredNode(
                        1,
                        new UUID(0, 1),
                        new NodeAddress("n", 9401),
                        new NodeAddress("n", 9501),
                        1_500,
                        "1500 replicas",
                        ""),
                1));

        assertThat(metadata.refuse(metadata.creation("a", 1_501, 1)).message()).contains("1500 replicas");
        assertThat(metadata.refuse(metadata.creation("a", Integer.MAX_VALUE, 1)).code())
                .isEqualTo(ErrorCode.LIMIT_EXCEEDED);
        assertThat(metadata.create("a", 1_500, 1).partitions()).hasSize(1_500);
    }

    @Test
    void theNamesOfKafkasInternalTopicsAreReserved() {
        metadata.nodes(1);

        assertThat(metadata.refuse(metadata.creation("__consumer_offsets", 1, 1))
                        .message())
                .contains("reserved");
        metadata.create("__amazon_msk_canary", 1, 1);
    }

    @Test
    void assignmentsMustHaveDistinctActiveNodesAndEqualSizes() {
        metadata.nodes(4);
        UUID id = metadata.create("orders", 1, 3).id();

        for (List<List<Integer>> assignments : List.of(
                List.of(List.of(1, 2, 3)),
                List.of(List.of(1, 2, 3), List.of(1, 2, 2)),
                List.of(List.of(1, 2, 3), List.of(1, 2, 9)),
                List.of(List.of(1, 2, 3), List.of(1, 2)),
                List.of(List.of(1), List.of(2)))) {
            var grow = Commands.alterTopic(id, Map.of(), Set.of(), 3, true, assignments);
            assertThat(metadata.refuse(grow).code()).isEqualTo(ErrorCode.INVALID_PLACEMENT);
        }
    }

    @Test
    void aRaftAddressIsFixedAndBelongsToOneNode() {
        metadata.nodes(2);

        Refusal moved = metadata.refuse(MetadataFixture.registration(1, new UUID(0, 1), 9401, 9600));
        Refusal taken = metadata.refuse(MetadataFixture.registration(3, new UUID(0, 3), 9403, 9501));

        assertThat(moved.code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
        assertThat(taken.code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
    }

    @Test
    void anotherMachineIsToldThatItsNodeIdIsInUse() {
        metadata.nodes(2);

        Refusal refusal = metadata.refuse(MetadataFixture.registration(2, new UUID(7, 7), 9403, 9503));

        assertThat(refusal.message()).isEqualTo("node id 2 is in use by the node at 127.0.0.1:9502");
        assertThat(refusal.hint()).contains("unused node.id");
    }

    @Test
    void anUnknownTopicIsRefusedWithSimilarNames() {
        Refusal refusal = TopicRules.unknownTopic("order", Set.of("orders", "payments"));

        assertThat(refusal.hint()).isEqualTo("did you mean orders? create it: raftlog topic create order");
    }

    /** The state after a snapshot, with these tombstones. */
    private MetadataState restoredWith(List<UUID> deleted) {
        MetadataImage image = metadata.state.image();
        var full = new MetadataImage(
                image.version(),
                image.level(),
                image.founding(),
                image.nodes(),
                image.membership(),
                image.indexedTopics(),
                new LinkedHashSet<>(deleted),
                image.groupConfigs(),
                image.access(),
                1);
        var snapshot = new MetadataSnapshot(new EntryPosition(1, 1), full, metadata.state.groupLog());
        return new MetadataState(MetadataSnapshotCodec.decode(MetadataSnapshotCodec.encode(snapshot)));
    }
}
