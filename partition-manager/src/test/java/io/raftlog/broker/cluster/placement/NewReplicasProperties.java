package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.cluster.leadership.MemoryGroups;
import io.raftlog.broker.storage.LocalReplicas;
import io.raftlog.broker.storage.NewReplicas;
import io.raftlog.common.FileTree;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.ReplicaHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/**
 * Simulates a node that is killed repeatedly and loses replicas while it is down. A replica that has been open may have
 * acknowledged entries, regardless of the metadata, so it must never vote with an empty log.
 */
class NewReplicasProperties {
    private static final int STEPS = 40;
    private static final UUID METADATA = new UUID(4, 2);

    private Path folder = Path.of("");

    @BeforeTry
    void makeFolder() throws IOException {
        folder = Files.createTempDirectory("new-replicas");
    }

    @AfterTry
    void deleteFolder() throws IOException {
        FileTree.delete(folder);
    }

    /** The files of replicas do not matter for this property. */
    private static final class NoFiles implements LocalReplicas {
        @Override
        public Set<PartitionId> onDisk() {
            return Set.of();
        }

        @Override
        public void serve(PartitionId id) {}

        @Override
        public void retire(PartitionId id) {}

        @Override
        public void discard(PartitionId id) {}
    }

    private final class Node {
        final MemoryMetadata metadata = new MemoryMetadata(3);
        final MemoryGroups groups = new MemoryGroups();
        final List<Command> reports = new ArrayList<>();
        final Set<UUID> wereOpen = new HashSet<>();
        final Path file = folder.resolve("new");
        final Random random;
        ReplicaReconciler reconciler = start();
        int topics;
        long nowNanos;

        Node(long seed) {
            random = new Random(seed);
        }

        ReplicaReconciler start() {
            return new ReplicaReconciler(
                    1,
                    METADATA,
                    metadata::image,
                    groups,
                    new NoFiles(),
                    id -> {},
                    new NewReplicas(new LocalDisk(), file),
                    reports::add,
                    partition -> true,
                    () -> true,
                    () -> nowNanos);
        }

        void step() throws IOException {
            switch (random.nextInt(9)) {
                case 0, 1 -> metadata.create("t" + ++topics, 1 + random.nextInt(3), 3);
                case 2 -> restart();
                case 3 -> groups.members.keySet().forEach(this::commit);
                case 4 -> {
                    reports.forEach(metadata::apply);
                    reports.clear();
                }
                case 5 ->
                    List.copyOf(metadata.image().membership().reassignments().values())
                            .forEach(this::completeLeaderStep);
                default -> reconcile();
            }
        }

        void reconcile() {
            groups.histories.clear();
            groups.broken.clear();
            if (random.nextInt(4) == 0) {
                metadata.image().membership().blank().keySet().stream()
                        .filter(id -> random.nextBoolean())
                        .forEach(id -> groups.broken.add(id.asUuid()));
            }
            reconciler.reconcile(metadata.image());
            groups.histories.forEach((group, history) -> {
                if (wereOpen.contains(group)) {
                    assertThat(history).isNotEqualTo(ReplicaHistory.NEW);
                }
            });
            wereOpen.addAll(groups.members.keySet());
            groups.wiped.removeAll(groups.members.keySet());
        }

        Set<Command> reportsOfOnePass() {
            reports.clear();
            reconciler.reconcile(metadata.image());
            return Set.copyOf(reports);
        }

        void deleteTopic() {
            reports.clear();
            metadata.image().topics().keySet().stream().findFirst().ifPresent(metadata::delete);
        }

        void restart() throws IOException {
            for (UUID group : Set.copyOf(groups.members.keySet())) {
                if (random.nextBoolean()) {
                    groups.members.remove(group);
                    groups.statuses.remove(group);
                    groups.wiped.add(group);
                }
            }
            if (random.nextInt(4) == 0) {
                Files.deleteIfExists(file);
            }
            reconciler = start();
        }

        void commit(UUID group) {
            groups.statuses.put(group, new RaftGroupStatus(1, 1, false, false, 0, 0, List.of()));
        }

        void completeLeaderStep(Reassignment step) {
            if (step.phase() != Reassignment.Phase.WIPING) {
                metadata.apply(Commands.stepDone(step));
            }
        }
    }

    @Property(tries = 100)
    void aPassOverTheChangesLeavesNoWorkForAFullPass(@ForAll long seed) throws IOException {
        Node node = new Node(seed);
        for (int i = 0; i < STEPS; i++) {
            node.step();
            if (node.random.nextInt(4) == 0) {
                node.deleteTopic();
            }
        }
        node.groups.broken.clear();
        node.reconciler.reconcile(node.metadata.image());
        Set<UUID> open = node.groups.open();
        Set<Command> reported = node.reportsOfOnePass();

        node.nowNanos += GroupActivity.FULL_PASS_INTERVAL.toNanos();

        assertThat(node.reportsOfOnePass()).isEqualTo(reported);
        assertThat(node.groups.open()).isEqualTo(open);
    }

    @Property(tries = 100)
    void aReplicaThatWasOpenIsNeverTreatedAsNew(@ForAll long seed) throws IOException {
        Node node = new Node(seed);
        for (int i = 0; i < STEPS; i++) {
            node.step();
        }
    }
}
