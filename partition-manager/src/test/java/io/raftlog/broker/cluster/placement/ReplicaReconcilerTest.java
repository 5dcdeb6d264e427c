package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.cluster.leadership.MemoryGroups;
import io.raftlog.broker.storage.LocalReplicas;
import io.raftlog.broker.storage.NewReplicas;
import io.raftlog.common.FileTree;
import io.raftlog.format.Format;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class ReplicaReconcilerTest {
    private static final UUID METADATA = new UUID(4, 2);

    private final MemoryMetadata metadata = new MemoryMetadata(4);
    private final MemoryGroups groups = new MemoryGroups();
    private final Files files = new Files();
    private final List<Command> reports = new ArrayList<>();

    @TempDir
    private Path folder;

    private ReplicaReconciler reconciler;
    private boolean mayDelete = true;
    private boolean hasLeader = true;
    private long nowNanos;

    @BeforeEach
    void start() {
        reconciler = new ReplicaReconciler(
                1,
                METADATA,
                metadata::image,
                groups,
                files,
                id -> {},
                new NewReplicas(new LocalDisk(), folder.resolve("new")),
                reports::add,
                partition -> hasLeader,
                () -> mayDelete,
                () -> nowNanos);
    }

    private static final class Files implements LocalReplicas {
        private final List<PartitionId> serving = new ArrayList<>();
        private final Set<PartitionId> onDisk = new HashSet<>();
        private final List<PartitionId> discarded = new ArrayList<>();
        private boolean undeletable;

        @Override
        public Set<PartitionId> onDisk() {
            return Set.copyOf(onDisk);
        }

        @Override
        public void serve(PartitionId id) {
            onDisk.add(id);
            serving.add(id);
        }

        @Override
        public void retire(PartitionId id) {
            serving.remove(id);
        }

        @Override
        public void discard(PartitionId id) throws IOException {
            if (undeletable) {
                throw new IOException("the file system is read-only");
            }
            onDisk.remove(id);
            discarded.add(id);
        }
    }

    @Test
    void theGroupsOfThisNodeAreOpenedWithTheirMembersAndNoOthers() {
        RegisteredTopic orders = metadata.create("orders", 4, 1);

        boolean settled = reconciler.reconcile(metadata.image());

        assertThat(settled).isTrue();
        assertThat(groups.members).containsOnlyKeys(orders.partitionId(0).asUuid());
        assertThat(groups.members.get(orders.partitionId(0).asUuid()))
                .containsExactly(new RaftMember(1, new NodeAddress("127.0.0.1", 9501)));
        assertThat(files.serving).containsExactly(orders.partitionId(0));
    }

    @Test
    void theGroupsOfADeletedTopicAreClosedAndTheirFilesDeleted() {
        RegisteredTopic orders = metadata.create("orders", 1, 1);
        reconciler.reconcile(metadata.image());
        metadata.delete("orders");

        reconciler.reconcile(metadata.image());

        assertThat(groups.members).isEmpty();
        assertThat(files.serving).isEmpty();
        assertThat(files.discarded).containsExactly(orders.partitionId(0));
    }

    @Test
    void nothingIsDeletedWhileTheMetadataIsNotTrusted() {
        RegisteredTopic orders = metadata.create("orders", 1, 1);
        reconciler.reconcile(metadata.image());
        metadata.delete("orders");

        mayDelete = false;
        reconciler.reconcile(metadata.image());
        assertThat(files.discarded).isEmpty();
        assertThat(reconciler.notices()).isEmpty();

        mayDelete = true;
        reconciler.reconcile(metadata.image());
        assertThat(files.discarded).containsExactly(orders.partitionId(0));
    }

    @Test
    void aNewTopicDoesNotWaitUntilAllOfAnOldOneIsDeleted() {
        metadata.create("old", 100, 1);
        reconciler.reconcile(metadata.image());
        int held = groups.members.size();
        metadata.delete("old");
        groups.onRemoval = () -> {
            groups.onRemoval = () -> {};
            metadata.create("new", 4, 1);
        };

        reconciler.reconcile(metadata.image());
        assertThat(groups.members).hasSize(held - 3);

        reconciler.reconcile(metadata.image());
        assertThat(groups.members.keySet())
                .singleElement()
                .extracting(group -> PartitionId.fromUuid(group).topicId())
                .isEqualTo(metadata.image().topic("new").orElseThrow().id());
    }

    @Test
    void topicsThatComeAndGoFasterThanTheNodeWorksDoNotPileUp() {
        metadata.create("t0", 10, 3);
        reconciler.reconcile(metadata.image());
        Set<UUID> first = groups.open();

        for (int i = 1; i <= 50; i++) {
            metadata.delete("t" + (i - 1));
            metadata.create("t" + i, 10, 3);
            reconcileWhileTheMetadataChanges();

            assertThat(groups.members).hasSizeLessThanOrEqualTo(first.size());
        }

        assertThat(files.onDisk).isNotEmpty().noneMatch(id -> first.contains(id.asUuid()));
    }

    @Test
    void aNodeBecomesReadyAndReportsItsReplicasWhileTopicsKeepArriving() {
        PartitionId begun = metadata.create("a", 20, 3).partitionId(0);
        groups.statuses.put(begun.asUuid(), new RaftGroupStatus(1, 1, false, false, 0, 0, List.of()));
        boolean ready = reconcileWhileTheMetadataChanges();
        assertThat(ready).isFalse();
        assertThat(reports).containsExactly(Commands.replicasBegun(1, List.of(begun)));

        for (int i = 1; i <= 20; i++) {
            metadata.apply(Commands.createTopic(new UUID(i, 0), "t" + i, 8, 3, Map.of(), i, List.of()));
            ready = reconcileWhileTheMetadataChanges();
        }

        assertThat(ready).isTrue();
    }

    @Test
    void replicasThatCannotBeDeletedCountAgainstTheCapacity() {
        RegisteredNode node = metadata.image().node(1).orElseThrow();
        metadata.apply(Commands.registerNode(
                new RegisteredNode(1, node.directoryId(), node.clientAddress(), node.raftAddress(), 3, "", ""),
                Format.NEWEST_LEVEL));
        createOnThisNode("old", 2);
        reconciler.reconcile(metadata.image());
        metadata.delete("old");
        createOnThisNode("new", 3);
        files.undeletable = true;

        assertThat(reconciler.reconcile(metadata.image())).isFalse();
        assertThat(files.onDisk).hasSize(3);

        files.undeletable = false;
        assertThat(reconciler.reconcile(metadata.image())).isTrue();
        assertThat(files.serving).hasSize(3).allMatch(metadata.image()::contains);
    }

    @Test
    void aFailureIsANoticeFromItsFirstRetryUntilItEnds() {
        createOnThisNode("old", 1);
        reconciler.reconcile(metadata.image());
        metadata.delete("old");
        files.undeletable = true;

        reconciler.reconcile(metadata.image());
        assertThat(reconciler.notices()).isEmpty();
        reconciler.reconcile(metadata.image());
        assertThat(reconciler.notices()).singleElement().asString().contains("node 1 cannot delete", "read-only");

        files.undeletable = false;
        reconciler.reconcile(metadata.image());
        assertThat(reconciler.notices()).isEmpty();
    }

    private void createOnThisNode(String name, int partitions) {
        metadata.apply(Commands.createTopic(
                new UUID(name.hashCode(), 0),
                name,
                partitions,
                1,
                Map.of(),
                0,
                Collections.nCopies(partitions, List.of(1))));
    }

    private boolean reconcileWhileTheMetadataChanges() {
        MetadataImage before = metadata.image();
        metadata.apply(Commands.allocateProducerIds(1, 1));
        return reconciler.reconcile(before);
    }

    @Test
    void unknownGroupsDoNotBlockDeletionsWhileTheMetadataChanges() throws Exception {
        RegisteredTopic old = metadata.create("old", 4, 1);
        reconciler.reconcile(metadata.image());
        for (int i = 0; i < 20; i++) {
            UUID topic = UUID.nameUUIDFromBytes(new byte[] {(byte) i});
            UUID unknown = new PartitionId(PartitionId.toTopicId(topic), 0).asUuid();
            groups.add(unknown, List.of(), ReplicaHistory.UNKNOWN);
        }
        metadata.delete("old");
        MetadataImage before = metadata.image();
        metadata.create("new", 1, 1);

        reconciler.reconcile(before);

        assertThat(files.discarded).containsExactly(old.partitionId(0));
    }

    @Test
    void groupsUnknownToTheMetadataAreKept() throws Exception {
        groups.add(METADATA, List.of(), ReplicaHistory.UNKNOWN);
        UUID unknown = new PartitionId(PartitionId.toTopicId(new UUID(9, 9L << 32)), 0).asUuid();
        groups.add(unknown, List.of(), ReplicaHistory.UNKNOWN);

        reconciler.reconcile(MetadataImage.EMPTY);
        reconciler.reconcile(metadata.image());

        assertThat(groups.members).containsOnlyKeys(METADATA, unknown);
        assertThat(files.discarded).isEmpty();
    }

    @Test
    void aGroupThatFailsToOpenIsRetriedAndDoesNotBlockOthers() {
        RegisteredTopic orders = metadata.create("orders", 2, 3);
        groups.broken.add(orders.partitionId(0).asUuid());

        boolean first = reconciler.reconcile(metadata.image());
        boolean otherOpened = groups.members.containsKey(orders.partitionId(1).asUuid());
        groups.broken.clear();
        boolean second = reconciler.reconcile(metadata.image());

        assertThat(first).isFalse();
        assertThat(otherOpened).isTrue();
        assertThat(second).isTrue();
        assertThat(groups.members).hasSize(2);
    }

    @Test
    void aTopicDeletedBeforeItsGroupCouldBeOpenedNoLongerKeepsTheNodeFromBeingReady() {
        RegisteredTopic orders = metadata.create("orders", 1, 1);
        groups.broken.add(orders.partitionId(0).asUuid());
        reconciler.reconcile(metadata.image());
        metadata.delete("orders");

        assertThat(reconciler.reconcile(metadata.image())).isTrue();
    }

    @Test
    void aQuarantinedReplicaIsNotOpenedAndDoesNotBlockReadiness() {
        RegisteredTopic orders = metadata.create("orders", 2, 3);
        UUID broken = orders.partitionId(0).asUuid();
        groups.quarantined.put(broken, "its log is short");

        boolean settled = reconciler.reconcile(metadata.image());

        assertThat(settled).isTrue();
        assertThat(groups.members).containsOnlyKeys(orders.partitionId(1).asUuid());
        assertThat(files.serving).containsExactly(orders.partitionId(1));
        assertThat(groups.quarantined).containsOnlyKeys(broken);
    }

    @Test
    void aQuarantinedReplicaIsReportedUntilItIsBeingRebuilt() {
        RegisteredTopic orders = metadata.create("orders", 1, 3);
        PartitionId broken = orders.partitionId(0);
        groups.quarantined.put(broken.asUuid(), "its log is short");

        reconciler.reconcile(metadata.image());
        reconciler.reconcile(metadata.image());
        assertThat(reports).hasSize(2).containsOnly(Commands.rebuildReplica(broken, 1));
        metadata.apply(reports.get(0));
        reports.clear();
        reconciler.reconcile(metadata.image());

        assertThat(reports).isEmpty();
        assertThat(groups.quarantined).containsOnlyKeys(broken.asUuid());
    }

    @Test
    void aQuarantinedReplicaWaitsForAMoveOfItsPartitionUnlessThatIsPaused() {
        PartitionId broken = metadata.create("orders", 1, 3).partitionId(0);
        metadata.apply(Commands.pauseMoves(true));
        metadata.apply(Commands.moveReplicas(List.of(Commands.move(broken, List.of(1, 2, 4)))));
        groups.quarantined.put(broken.asUuid(), "its log is short");
        reconciler.reconcile(metadata.image());
        assertThat(reports).containsOnly(Commands.rebuildReplica(broken, 1));
        reports.clear();

        metadata.apply(Commands.pauseMoves(false));
        reconciler.reconcile(metadata.image());

        assertThat(reports).isEmpty();
    }

    @Test
    void aQuarantinedReplicaIsDeletedOnceItIsOutOfItsGroupAndThenRebuilt() {
        RegisteredTopic orders = metadata.create("orders", 1, 3);
        PartitionId broken = orders.partitionId(0);
        groups.quarantined.put(broken.asUuid(), "its log is short");
        files.onDisk.add(broken);
        metadata.apply(Commands.rebuildReplica(broken, 1));
        metadata.apply(Commands.stepDone(reassignment(broken)));

        reconciler.reconcile(metadata.image());
        assertThat(files.discarded).containsExactly(broken);
        assertThat(groups.quarantined).isEmpty();
        reports.forEach(metadata::apply);
        reconciler.reconcile(metadata.image());

        assertThat(groups.joined).containsExactly(broken.asUuid());
    }

    @Test
    void theDeletionOfAReplicaIsLoggedOnceWhileItsReportIsInFlight() {
        PartitionId broken = metadata.create("orders", 1, 3).partitionId(0);
        files.onDisk.add(broken);
        metadata.apply(Commands.rebuildReplica(broken, 1));
        metadata.apply(Commands.stepDone(reassignment(broken)));
        var logger = (Logger) LoggerFactory.getLogger(ReplicaReconciler.class);
        var lines = new ListAppender<ILoggingEvent>();
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.INFO);
        try {
            reconciler.reconcile(metadata.image());
            reconciler.reconcile(metadata.image());
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(null);
        }

        assertThat(reports).hasSize(2);
        assertThat(List.copyOf(lines.list))
                .filteredOn(line ->
                        line.getThreadName().equals(Thread.currentThread().getName()))
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("deleted replica of orders/0, to be rebuilt");
    }

    @Test
    void theOnlyReplicaOfAPartitionIsNeverRebuilt() {
        RegisteredTopic orders = metadata.create("orders", 1, 1);
        groups.quarantined.put(orders.partitionId(0).asUuid(), "its log is short");

        reconciler.reconcile(metadata.image());

        assertThat(reports).isEmpty();
    }

    @Test
    void aRebuildRestartsIfTheNewReplicaIsQuarantined() {
        RegisteredTopic orders = metadata.create("orders", 1, 3);
        PartitionId broken = orders.partitionId(0);
        metadata.apply(Commands.rebuildReplica(broken, 1));
        metadata.apply(Commands.stepDone(reassignment(broken)));
        metadata.apply(Commands.stepDone(reassignment(broken)));
        groups.quarantined.put(broken.asUuid(), "its log is short");

        reconciler.reconcile(metadata.image());
        reports.forEach(metadata::apply);

        assertThat(reassignment(broken).phase()).isEqualTo(Reassignment.Phase.REMOVING);
    }

    @Test
    void anEmptyReplicaCountsAsLostOnceItWasReportedToHaveEntries() {
        RegisteredTopic orders = metadata.create("orders", 1, 3);
        PartitionId id = orders.partitionId(0);
        groups.wiped.add(id.asUuid());
        reconciler.reconcile(metadata.image());
        assertThat(groups.members).containsOnlyKeys(id.asUuid());

        groups.statuses.put(id.asUuid(), new RaftGroupStatus(1, 1, false, false, 0, 0, List.of()));
        reconciler.reconcile(metadata.image());
        assertThat(reports).containsExactly(Commands.replicasBegun(1, List.of(id)));
        reports.forEach(metadata::apply);
        reports.clear();
        groups.members.clear();
        start();
        reconciler.reconcile(metadata.image());

        assertThat(groups.members).isEmpty();
        assertThat(reports).containsExactly(Commands.rebuildReplica(id, 1));
    }

    @Test
    void aReplicaIsNewOnlyTheFirstTimeItIsOpened() {
        reconciler.reconcile(metadata.image());
        // The topic is created while this node is down, so the other nodes may elect a leader before this node's
        // replica has an entry.
        UUID orders = metadata.create("orders", 1, 3).partitionId(0).asUuid();

        start();
        reconciler.reconcile(metadata.image());
        assertThat(groups.histories).containsEntry(orders, ReplicaHistory.NEW);

        groups.members.clear();
        start();
        reconciler.reconcile(metadata.image());
        assertThat(groups.histories).containsEntry(orders, ReplicaHistory.UNKNOWN);
    }

    @Test
    void aNewReplicaThatCannotBeRecordedIsNotOpenedAndTheOthersAre() throws Exception {
        UUID old = metadata.create("old", 1, 3).partitionId(0).asUuid();
        metadata.apply(Commands.replicasBegun(1, List.of(PartitionId.fromUuid(old))));
        metadata.create("orders", 4, 3);
        Path obstacle = java.nio.file.Files.createDirectory(folder.resolve("new"));

        assertThat(reconciler.reconcile(metadata.image())).isFalse();
        assertThat(groups.members).containsOnlyKeys(old);

        FileTree.delete(obstacle);
        assertThat(reconciler.reconcile(metadata.image())).isTrue();
        assertThat(groups.members).hasSizeGreaterThan(1);
    }

    private Reassignment reassignment(PartitionId id) {
        return metadata.image().membership().reassignment(id).orElseThrow();
    }

    @Test
    void aReplicaThatAnOlderDataDirectoryBringsBackIsDeletedOnceItsPartitionHasALeader() {
        List<PartitionId> elsewhere = metadata.create("orders", 8, 3)
                .partitionIds()
                .filter(id -> !metadata.image().replicas(id).contains(1))
                .toList();
        PartitionId unknown = new PartitionId(PartitionId.toTopicId(new UUID(9, 9L << 32)), 0);
        files.onDisk.addAll(List.of(elsewhere.get(0), elsewhere.get(1), unknown));
        Stream.of(elsewhere.get(0), unknown).forEach(id -> groups.quarantined.put(id.asUuid(), "an older copy"));
        hasLeader = false;

        reconciler.reconcile(metadata.image());
        assertThat(files.discarded).isEmpty();
        hasLeader = true;
        reconciler.reconcile(metadata.image());

        assertThat(files.discarded).containsExactly(elsewhere.get(0));
    }

    @Test
    void aQuarantinedReplicaIsDeletedWithItsTopic() {
        RegisteredTopic orders = metadata.create("orders", 1, 3);
        groups.quarantined.put(orders.partitionId(0).asUuid(), "its log is short");
        reconciler.reconcile(metadata.image());
        metadata.delete("orders");

        reconciler.reconcile(metadata.image());

        assertThat(groups.quarantined).isEmpty();
        assertThat(files.discarded).containsExactly(orders.partitionId(0));
    }

    @Test
    void aPassVisitsOnlyTheTopicsThatHaveChanged() {
        metadata.create("old", 50, 3);
        reconciler.reconcile(metadata.image());
        groups.lookups.clear();
        reconciler.reconcile(metadata.image());
        assertThat(groups.lookups).isEmpty();

        PartitionId added = metadata.create("new", 1, 3).partitionId(0);
        reconciler.reconcile(metadata.image());

        assertThat(groups.lookups).containsExactly(added.asUuid());
        assertThat(reconciler.visited()).containsExactly(added);
    }

    @Test
    void theFullPassFindsWhatNoChangeOfTheMetadataShows() {
        PartitionId closed = metadata.create("orders", 1, 3).partitionId(0);
        PartitionId stray = metadata.create("deleted", 1, 3).partitionId(0);
        metadata.delete("deleted");
        reconciler.reconcile(metadata.image());
        groups.members.clear();
        files.onDisk.add(stray);

        nowNanos += GroupActivity.FULL_PASS_INTERVAL.toNanos();
        reconciler.reconcile(metadata.image());

        assertThat(groups.members).containsOnlyKeys(closed.asUuid());
        assertThat(files.discarded).containsExactly(stray);
    }

    @Test
    void filesThatACrashLeftBehindWithoutTheirGroupAreDeleted() {
        RegisteredTopic orders = metadata.create("orders", 1, 1);
        metadata.delete("orders");
        files.onDisk.add(orders.partitionId(0));

        reconciler.reconcile(metadata.image());

        assertThat(files.discarded).containsExactly(orders.partitionId(0));
    }
}
