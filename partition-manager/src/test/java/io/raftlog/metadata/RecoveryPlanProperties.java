package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.recovery.RecoveryCoordinator;
import io.raftlog.format.Format;
import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.NodeSurvey;
import io.raftlog.metadata.v1.ReplicaOfNode;
import io.raftlog.metadata.v1.ReplicaSurvey;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Checks the plan of a recovery and its command, after random nodes and replicas of a random cluster are lost. */
class RecoveryPlanProperties {

    private static final List<Integer> NODES = List.of(1, 2, 3, 4, 5);

    /** A cluster with moves in progress and an open transaction, after it has lost nodes and replicas. */
    private static final class World {
        final MetadataFixture metadata = new MetadataFixture().nodes(NODES.size());
        final Random random;
        final Set<Integer> lost = new TreeSet<>();
        final Map<Integer, NodeSurvey> surveys = new TreeMap<>();

        /** The voters of each partition's Raft group. A move may have changed them without the metadata knowing. */
        final Map<PartitionId, List<Integer>> voters = new HashMap<>();

        /** The replicas that have survived undamaged. */
        final Map<PartitionId, Map<Integer, ReplicaSurvey>> intact = new HashMap<>();

        /** What the quarantined replicas still have. */
        final Map<PartitionId, Map<Integer, ReplicaSurvey>> copies = new HashMap<>();

        final PartitionId inTransaction;
        long commands;

        World(long seed) {
            random = new Random(seed);

            for (int topic = 0; topic < 3; topic++) {
                metadata.create("t" + topic, 1 + random.nextInt(3), 1 + 2 * random.nextInt(3));
            }
            metadata.accept(Commands.allocateProducerIds(1, 1_000));
            inTransaction = metadata.topic("t0").partitionId(0);
            transact(TransactionChanges.begin("tx", 60_000, 17, -1, (short) -1, 0));
            transact(TransactionChanges.enlist("tx", 17, (short) 0, Set.of(inTransaction), false, 0));
            replicas().forEach(this::maybeMove);
            NODES.forEach(nodeId -> metadata.accept(Commands.replicasBegun(nodeId, List.copyOf(voters.keySet()))));

            lost.addAll(shuffledNodes().subList(0, random.nextInt(NODES.size())));
            for (int nodeId : NODES) {
                if (!lost.contains(nodeId)) {
                    surveys.put(nodeId, survey(nodeId));
                } else if (random.nextBoolean()) {
                    surveys.put(nodeId, directory(new UUID(1, nodeId)).build());
                }
            }
        }

        private List<Integer> shuffledNodes() {
            List<Integer> nodes = new ArrayList<>(NODES);
            Collections.shuffle(nodes, random);
            return nodes;
        }

        private void maybeMove(PartitionId id, List<Integer> assigned) {
            if (random.nextInt(3) == 0) {
                metadata.accept(Commands.moveReplicas(
                        List.of(Commands.move(id, shuffledNodes().subList(0, assigned.size())))));
                metadata.plan();
            }
            voters.put(
                    id,
                    image().membership()
                            .reassignment(id)
                            .filter(step -> step.phase() == Reassignment.Phase.ADDING && random.nextBoolean())
                            .map(step -> step.appliedTo(assigned))
                            .orElse(assigned));
            intact.put(id, new TreeMap<>());
        }

        private static NodeSurvey.Builder directory(UUID id) {
            return NodeSurvey.newBuilder().setDirectoryId(ByteStrings.of(id));
        }

        private NodeSurvey survey(int nodeId) {
            NodeSurvey.Builder survey =
                    directory(new UUID(0, nodeId)).setMetadata(replica(NODES)).setImage(MetadataReplay.encode(image()));
            for (PartitionId id : replicas().keySet()) {
                List<Integer> members = voters.getOrDefault(id, List.of());
                if (members.contains(nodeId) && random.nextInt(8) == 0) {
                    survey.addReplicasBuilder()
                            .setPartition(PartitionIds.toProto(id))
                            .setQuarantined(true);
                } else if (members.contains(nodeId) && random.nextInt(8) == 0) {
                    ReplicaSurvey copy = replica(List.of()).setQuarantined(true).build();
                    survey.addReplicasBuilder()
                            .setPartition(PartitionIds.toProto(id))
                            .setQuarantined(true)
                            .setCopy(copy);
                    copies.computeIfAbsent(id, first -> new TreeMap<>()).put(nodeId, copy);
                } else if (members.contains(nodeId)) {
                    ReplicaSurvey replica = replica(members)
                            .setPartition(PartitionIds.toProto(id))
                            .build();
                    survey.addReplicas(replica);
                    intactOf(id).put(nodeId, replica);
                }
            }
            return survey.build();
        }

        private ReplicaSurvey.Builder replica(List<Integer> members) {
            ReplicaSurvey.Builder replica = ReplicaSurvey.newBuilder()
                    .setTerm(3 + random.nextInt(3_000_000))
                    .setLastTerm(1 + random.nextInt(3))
                    .setLastIndex(random.nextInt(4))
                    .addAllVoters(members);
            // Later entries have higher offsets, and no replica lacks records that another one knows to be committed.
            return replica.setEndOffset(100 + 10 * replica.getLastIndex() + random.nextInt(10))
                    .setHighWatermark(random.nextInt(100));
        }

        /** Replaces the survey of a random replica, and returns its partition. */
        PartitionId changeReplica(ReplicaSurvey.Builder changed) {
            List<Integer> holders = surveys.keySet().stream()
                    .filter(nodeId ->
                            Objects.requireNonNull(surveys.get(nodeId)).getReplicasCount() > 0)
                    .toList();
            Assume.that(!holders.isEmpty());
            int nodeId = holders.get(random.nextInt(holders.size()));
            NodeSurvey.Builder survey = Objects.requireNonNull(surveys.get(nodeId)).toBuilder();
            int index = random.nextInt(survey.getReplicasCount());
            changed.setPartition(survey.getReplicas(index).getPartition());
            surveys.put(nodeId, survey.setReplicas(index, changed).build());
            return PartitionIds.fromProto(changed.getPartition());
        }

        Map<Integer, ReplicaSurvey> intactOf(PartitionId id) {
            return intact.getOrDefault(id, Map.of());
        }

        Map<Integer, ReplicaSurvey> readableOf(PartitionId id) {
            Map<Integer, ReplicaSurvey> all = new TreeMap<>(copies.getOrDefault(id, Map.of()));
            all.putAll(intactOf(id));
            return all;
        }

        boolean hasMajority(PartitionId id) {
            return 2 * intactOf(id).size() > voters.getOrDefault(id, List.of()).size();
        }

        boolean metadataLost() {
            return 2 * lost.size() > NODES.size();
        }

        boolean anythingLost() {
            return metadataLost() || !voters.keySet().stream().allMatch(this::hasMajority);
        }

        MetadataImage image() {
            return metadata.state.image();
        }

        Map<PartitionId, List<Integer>> replicas() {
            return metadata.replicas();
        }

        RecoveryPlan plan() {
            return RecoveryPlan.of(surveys).orElseThrow();
        }

        void recover() {
            Assume.that(anythingLost());
            metadata.accept(
                    MetadataCodec.decodeCommand(MetadataCodec.encodeCommand(plan().command(0), image().level())));
        }

        TransactionReply transact(TransactionChange change) {
            var reply = metadata.accept(Commands.changeTransactions(1, ++commands, 0, List.of(change)));
            return ((MetadataReply.Transactions) reply).replies().get(0);
        }

        /** Sends the reports of the nodes until there is nothing to report. */
        void finish() {
            for (int round = 0; ; round++) {
                assertThat(round).isLessThan(1_000);
                metadata.plan();
                ClusterMembership membership = image().membership();
                if (membership.reassignments().isEmpty()
                        && membership.departed().isEmpty()) {
                    return;
                }
                for (Reassignment step : membership.reassignments().values()) {
                    assertThat(step.incoming().stream().anyMatch(nodeId -> membership.hasLeft(step.partition(), nodeId))
                                    && step.outgoing().isEmpty())
                            .as("a new replica on the files of an obsolete one")
                            .isFalse();
                    metadata.accept(Commands.stepDone(step));
                }
                membership
                        .departed()
                        .forEach((id, nodes) ->
                                nodes.forEach(nodeId -> metadata.accept(Commands.replicaDeleted(id, nodeId))));
            }
        }
    }

    private static boolean isAhead(ReplicaSurvey one, ReplicaSurvey other) {
        return one.getLastTerm() != other.getLastTerm()
                ? one.getLastTerm() > other.getLastTerm()
                : one.getLastIndex() > other.getLastIndex();
    }

    @Property(tries = 500)
    void exactlyTheGroupsWithoutAMajorityAreTakenOverByTheirMostUpToDateReplica(@ForAll long seed) {
        World world = new World(seed);

        RecoveryPlan plan = world.plan();

        assertThat(plan.lost()).isEqualTo(world.lost);
        assertThat(plan.metadataWinner() != 0).isEqualTo(world.metadataLost());
        Optional.ofNullable(world.surveys.get(plan.metadataWinner()))
                .ifPresent(winner -> assertThat(world.surveys.values())
                        .noneMatch(other -> isAhead(other.getMetadata(), winner.getMetadata())));
        assertThat(plan.takeovers())
                .extracting(RecoveryPlan.Takeover::partition)
                .containsExactlyInAnyOrderElementsOf(world.voters.keySet().stream()
                        .filter(id -> !world.hasMajority(id))
                        .toList());
        for (RecoveryPlan.Takeover takeover : plan.takeovers()) {
            Map<Integer, ReplicaSurvey> left = world.readableOf(takeover.partition());
            ReplicaSurvey kept = left.getOrDefault(takeover.winner(), ReplicaSurvey.getDefaultInstance());
            assertThat(takeover.winner()).isIn(plan.survivors());
            assertThat(takeover.empty()).isEqualTo(left.isEmpty());
            assertThat(takeover.highWatermark()).isEqualTo(kept.getHighWatermark());
            assertThat(takeover.endOffset()).isEqualTo(kept.getEndOffset());
            assertThat(left.values()).noneMatch(other -> isAhead(other, kept));
        }
    }

    @Property(tries = 500)
    void aPlanAppliesOnlyIfAMajorityIsLostAndNoSurvivorReachesALostNode(@ForAll long seed) {
        World world = new World(seed);
        int other = 1 + world.random.nextInt(NODES.size());
        boolean reached = world.random.nextInt(4) == 0 && !world.surveys.containsKey(other);
        if (reached) {
            world.surveys.replaceAll(
                    (nodeId, survey) -> survey.toBuilder().addReached(other).build());
        }
        RecoveryPlan plan = world.plan();

        assertThat(plan.refusal(plan.id(), true).isEmpty()).isEqualTo(world.anythingLost() && !reached);
        assertThat(plan.refusal("", true)).isPresent();
    }

    @Property(tries = 300)
    void aPlanThatWasShownAppliesOnlyWhileItGivesUpTheSame(@ForAll long seed) {
        World world = new World(seed);
        Assume.that(world.anythingLost());
        RecoveryPlan shown = world.plan();

        world.changeReplica(ReplicaSurvey.newBuilder().setQuarantined(true));

        RecoveryPlan now = world.plan();
        assertThat(now.refusal(shown.id(), true).isEmpty())
                .isEqualTo(loss(now).equals(loss(shown)) && now.abandoned().equals(shown.abandoned()));
    }

    @Property(tries = 100)
    void aRecoveryWaitsForANodeThatRestartsButNotForEver(@ForAll long seed) {
        World world = new World(seed);
        int restarting = 1 + world.random.nextInt(NODES.size());
        Assume.that(world.anythingLost() && !world.surveys.containsKey(restarting));
        RecoveryPlan shown = world.plan();
        world.surveys.replaceAll(
                (_, survey) -> survey.toBuilder().addReached(restarting).build());
        RecoveryPlan halfUp = world.plan();
        int restartSeconds = world.random.nextInt(20);
        var seconds = new AtomicLong();

        RecoveryPlan plan = RecoveryCoordinator.planAfterRestarts(
                shown.id(),
                () -> seconds.get() < restartSeconds ? halfUp : shown,
                () -> Instant.ofEpochSecond(seconds.get()),
                seconds::incrementAndGet);

        assertThat(plan.refusal(shown.id(), true).isEmpty()).isEqualTo(restartSeconds <= 11);
    }

    private static List<String> loss(RecoveryPlan plan) {
        return plan.takeovers().stream()
                .map(it -> it.partition() + " from " + it.endOffset() + " " + it.empty())
                .toList();
    }

    @Property(tries = 300)
    void aReplicaThatIsNotOpenIsNeverGivenUp(@ForAll long seed) {
        World world = new World(seed);

        PartitionId id = world.changeReplica(ReplicaSurvey.newBuilder().setClosed(true));

        RecoveryPlan plan = world.plan();
        if (plan.refusal(plan.id(), true).isEmpty()) {
            assertThat(plan.command(0).getMembership().getRecover().getStepsList())
                    .noneMatch(step -> step.getPartition().equals(PartitionIds.toProto(id)));
        }
    }

    @Provide
    Arbitrary<Long> twoSurvivors() {
        return Arbitraries.longs()
                .filter(seed -> new World(seed).plan().survivors().size() == 2);
    }

    @Property(tries = 100)
    void theMetadataIsNotTakenOverWhileOneOfItsReplicasIsNotOpen(@ForAll("twoSurvivors") long seed) {
        World world = new World(seed);

        world.surveys.computeIfPresent(
                world.plan().metadataWinner(),
                (nodeId, survey) -> survey.toBuilder()
                        .setMetadata(ReplicaSurvey.newBuilder().setClosed(true))
                        .clearImage()
                        .build());

        assertThat(world.plan().refusal("", false).map(Refusal::message).orElse(""))
                .contains("is not open");
    }

    @Property(tries = 300)
    void theFilesOfDamagedReplicasAreKeptIfTheirPartitionMayLoseRecords(@ForAll long seed) {
        World world = new World(seed);
        List<ReplicaOfNode> damaged = new ArrayList<>();
        world.surveys.forEach((nodeId, survey) -> survey.getReplicasList().stream()
                .filter(replica -> replica.getQuarantined()
                        && (!replica.hasCopy() || replica.getCopy().getEndOffset() > keptEnd(world, replica)))
                .map(replica -> PartitionIds.fromProto(replica.getPartition()))
                .filter(id -> !world.hasMajority(id))
                .forEach(id -> damaged.add(Commands.replica(id, nodeId))));

        assertThat(world.plan().abandoned()).containsExactlyInAnyOrderElementsOf(damaged);
    }

    private static long keptEnd(World world, ReplicaSurvey replica) {
        return world.plan().takeovers().stream()
                .filter(takeover -> takeover.partition().equals(PartitionIds.fromProto(replica.getPartition())))
                .mapToLong(RecoveryPlan.Takeover::endOffset)
                .sum();
    }

    @Property(tries = 200)
    void aQuarantinedCopyWinsEvenAgainstAMajorityThatLacksItsCommittedRecords(@ForAll long seed) {
        World world = new World(seed);
        PartitionId id = world.changeReplica(ReplicaSurvey.newBuilder()
                .setQuarantined(true)
                .setCopy(ReplicaSurvey.newBuilder()
                        .setQuarantined(true)
                        .setLastTerm(1)
                        .setHighWatermark(500)
                        .setEndOffset(501)));

        assertThat(world.plan().takeovers())
                .filteredOn(takeover -> takeover.partition().equals(id))
                .extracting(RecoveryPlan.Takeover::endOffset)
                .containsExactly(501L);
    }

    @Property(tries = 200)
    void aReplicaThatIsNoVoterOfItsOwnConfigurationCountsForNoElection(@ForAll long seed) {
        World world = new World(seed);
        Optional<PartitionId> bareMajority = world.replicas().keySet().stream()
                .filter(id -> world.intactOf(id).size() > 1
                        && 2 * world.intactOf(id).size() - 1
                                == world.voters.getOrDefault(id, List.of()).size())
                .findFirst();
        Assume.that(bareMajority.isPresent());
        PartitionId id = bareMajority.orElseThrow();
        int joining = Collections.min(world.intactOf(id).keySet());

        world.surveys.computeIfPresent(joining, (nodeId, survey) -> {
            NodeSurvey.Builder changed = survey.toBuilder();
            for (ReplicaSurvey.Builder replica : changed.getReplicasBuilderList()) {
                if (replica.getPartition().equals(PartitionIds.toProto(id))) {
                    List<Integer> others = new ArrayList<>(replica.getVotersList());
                    others.remove(/* element */ nodeId);
                    replica.setLastTerm(1).setLastIndex(0).clearVoters().addAllVoters(others);
                }
            }
            return changed.build();
        });

        assertThat(world.plan().takeovers())
                .extracting(RecoveryPlan.Takeover::partition)
                .contains(id);
    }

    @Property(tries = 200)
    void quarantinedMetadataWinsIfItIsTheNewestAndTheOthersHaveNoMajority(@ForAll long seed) {
        World world = new World(seed);
        int holder = world.plan().survivors().last();
        ReplicaSurvey.Builder copy =
                ReplicaSurvey.newBuilder().setQuarantined(true).setLastTerm(4);
        world.surveys.computeIfPresent(
                holder,
                (nodeId, survey) -> survey.toBuilder()
                        .setMetadata(
                                ReplicaSurvey.newBuilder().setQuarantined(true).setCopy(copy))
                        .build());

        assertThat(world.plan().metadataWinner()).isEqualTo(2 * (world.lost.size() + 1) > NODES.size() ? holder : 0);
    }

    @Property(tries = 50)
    void aReplicaWhoseCreationIsLostIsDeletedAndItsFilesAreKept(@ForAll long seed) {
        World world = new World(seed);
        Assume.that(world.metadataLost());
        var unknown = new PartitionId(MetadataFixture.topicId(1 + world.random.nextInt(6)), 9);
        int holder = world.plan().survivors().first();
        world.surveys.computeIfPresent(
                holder,
                (nodeId, survey) -> survey.toBuilder()
                        .addReplicas(ReplicaSurvey.newBuilder().setPartition(PartitionIds.toProto(unknown)))
                        .build());

        assertThat(world.plan().abandoned()).contains(Commands.replica(unknown, holder));
        world.recover();
        assertThat(world.image().membership().hasLeft(unknown, holder)).isTrue();
        world.finish();
    }

    @Property(tries = 50)
    void replicasAreAddedOnlyToNodesWithCapacity(@ForAll long seed) {
        World world = new World(seed);
        Assume.that(!world.lost.isEmpty());
        world.recover();
        world.finish();
        int nodeId = world.lost.iterator().next();
        var address = new NodeAddress("127.0.0.1", 9500 + nodeId);

        world.metadata.accept(Commands.registerNode(
                new RegisteredNode(nodeId, new UUID(1, nodeId), address, address, 1, "", ""), Format.NEWEST_LEVEL));
        world.metadata.accept(Commands.metadataReplicaRemoved(nodeId));
        world.finish();

        assertThat(world.replicas().values())
                .filteredOn(nodes -> nodes.contains(nodeId))
                .hasSizeLessThan(2);
    }

    @Property(tries = 200)
    void theNewTermIsFarAboveAllOthersAndARepeatedPlanKeepsItsGeneration(@ForAll long seed) {
        World world = new World(seed);
        long generation = world.plan().generation();

        for (NodeSurvey survey : world.surveys.values()) {
            assertThat(survey.getReplicasList())
                    .allMatch(it -> RecoveryPlan.termOf(generation) - it.getTerm() > RecoveryPlan.TERM_GAP);
        }
        world.surveys.replaceAll((nodeId, survey) ->
                survey.toBuilder().setPreparedGeneration(generation).build());
        assertThat(world.plan().generation()).isEqualTo(generation);

        if (world.plan().survivors().size() > 1) {
            world.surveys.remove(world.plan().survivors().first());
            assertThat(RecoveryPlan.termOf(world.plan().generation())).isGreaterThan(RecoveryPlan.termOf(generation));
        }
    }

    @Property(tries = 500)
    void aGroupWithAMajorityKeepsItsIntactVotersAndNoReplicaIsDeletedBeforeItsStepIsDone(@ForAll long seed) {
        World world = new World(seed);

        world.recover();

        assertThat(world.image().nodes().keySet()).noneMatch(world.lost::contains);
        assertThat(world.image().membership().departed()).isEmpty();
        world.replicas().forEach((id, assigned) -> {
            assertThat(assigned).noneMatch(world.lost::contains);
            world.image()
                    .membership()
                    .reassignment(id)
                    .filter(step -> step.phase() == Reassignment.Phase.SHRINKING)
                    .ifPresent(step -> assertThat(assigned)
                            .containsExactlyInAnyOrderElementsOf(
                                    world.intactOf(id).keySet()));
        });
        assertThat(MetadataReplay.imageOf(NodeSurvey.newBuilder()
                        .setImage(MetadataReplay.encode(world.image()))
                        .build()))
                .isEqualTo(world.image());
    }

    @Property(tries = 300)
    void partitionsGetAsManyReplicasBackAsThereAreNodes(@ForAll long seed) {
        World world = new World(seed);
        world.recover();

        List<Integer> returning = new ArrayList<>(world.lost);
        while (true) {
            world.finish();
            int nodes = world.image().nodes().size();
            for (RegisteredTopic topic : world.image().topics().values()) {
                assertThat(topic.partitions())
                        .allSatisfy(partition -> assertThat(partition.replicas())
                                .hasSize(Math.min(nodes, topic.replicationFactor()))
                                .isSubsetOf(world.image().nodes().keySet()));
            }
            if (returning.isEmpty()) {
                return;
            }
            int nodeId = returning.removeFirst();
            Command registration = MetadataFixture.registration(nodeId, new UUID(1, nodeId), 9400, 9500 + nodeId);
            world.metadata.accept(registration);
            world.metadata.accept(Commands.metadataReplicaRemoved(nodeId));
        }
    }

    @Property(tries = 300)
    void producerIdsAreNotReusedAndNoTransactionThatMayHaveLostSomethingCommits(@ForAll long seed) {
        World world = new World(seed);
        long before = world.image().nextProducerId();

        world.recover();

        Transaction transaction = world.metadata.state.transactions().find("tx").orElseThrow();
        boolean affected = world.metadataLost() || !world.hasMajority(world.inTransaction);
        assertThat(transaction.phase())
                .isEqualTo(affected ? Transaction.Phase.PREPARE_ABORT : Transaction.Phase.ONGOING);
        if (world.metadataLost()) {
            assertThat(world.image().nextProducerId()).isGreaterThan(before + Integer.MAX_VALUE);
            assertThat(RecoveryRules.firstProducerIdSinceRecovery(world.image()))
                    .isEqualTo(world.image().nextProducerId());
            world.transact(TransactionChanges.finished("tx", 1, Set.of(world.inTransaction), false));
            // The transactional id gets a new producer id, because the lost entries may have handed out any epoch of
            // its old id, 17.
            assertThat(world.transact(TransactionChanges.begin("tx", 60_000, 99, -1, (short) -1, 0)))
                    .isEqualTo(new TransactionReply.Begun(99, (short) 0));
        }
    }

    @Property(tries = 200)
    void aDuplicateOfTheCommandChangesNothing(@ForAll long seed) {
        World world = new World(seed);
        Assume.that(!world.metadataLost());
        Command command = world.plan().command(0);
        world.recover();

        assertThat(world.metadata.refuse(command).code()).isEqualTo(ErrorCode.CHANGE_IN_PROGRESS);
    }
}
