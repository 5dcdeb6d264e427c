package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.FeedChanges;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;

/**
 * Simulates voters and observers on one committed log. Responses are lost, repeated and reordered, voters lag, and
 * nodes restart and change their roles.
 */
class FeedProperties {
    private static final int VOTERS = 5;

    /** What an observer must share with a voter. */
    private record View(
            MetadataImage image, Set<Transaction> transactions, List<Map.Entry<Long, Long>> senders, long epoch) {
        static View of(MetadataState state) {
            return new View(
                    state.image(),
                    Set.copyOf(state.transactions().all()),
                    List.copyOf(state.transactionSenders().entrySet()),
                    state.groupLogEpoch());
        }
    }

    /** A node has a copy, a replica, or both while it changes its role. */
    private static final class Node {
        LatestMetadata images = new LatestMetadata();
        MetadataCopy copy = new MetadataCopy(images);

        @Nullable
        MetadataStateMachine replica;

        int replicaIndex = -1;
        long publishedIndex = -1;
        final List<Consumer<MetadataCopy>> inFlight = new ArrayList<>();
    }

    private static final class World {
        final Random random;
        final MetadataFixture leader = new MetadataFixture();
        final List<Command> log = new ArrayList<>();
        final List<View> views = new ArrayList<>();
        final List<Node> nodes = new ArrayList<>();
        final List<Node> voters = new ArrayList<>();

        World(long seed, int size) {
            random = new Random(seed);
            commit(Commands.raiseLevel(Format.NEWEST_LEVEL, Set.of()));
            for (int id = 1; id <= size; id++) {
                commit(MetadataFixture.registration(id, 9_000 + id));
                nodes.add(new Node());
            }
            nodes.subList(0, VOTERS).forEach(this::promote);
        }

        void commit(Command command) {
            leader.apply(command);
            log.add(command);
            views.add(View.of(leader.state));
        }

        Command anyCommand() {
            long epoch = leader.state.groupLogEpoch();
            return switch (random.nextInt(10)) {
                case 0 -> leader.creation("t" + random.nextInt(4), 2, 3);
                case 1 -> Commands.deleteTopic(MetadataFixture.topicId(1 + random.nextInt(4)));
                case 2 -> Commands.allocateProducerIds(1, 10);
                case 3 -> Commands.barrier();
                case 4 -> Commands.openGroupLog(epoch + 1);
                case 5 ->
                    Commands.appendGroupRecords(
                            epoch,
                            leader.state.groupLog().endOffset(),
                            List.of(new GroupRecord(ByteBuffer.allocate(1), ByteBuffer.allocate(1))));
                // Some of these commands are duplicates, or come from an earlier coordinator.
                default ->
                    Commands.changeTransactions(
                            random.nextInt(3),
                            log.size() - random.nextInt(8),
                            Math.max(0, epoch - random.nextInt(2)),
                            List.of(anyChange()));
            };
        }

        TransactionChange anyChange() {
            int producer = random.nextInt(2);
            String id = "tx" + producer;
            Optional<Transaction> known = leader.state.transactions().find(id);
            short epoch = known.map(Transaction::epoch).orElse((short) 0);
            return switch (random.nextInt(4)) {
                case 0 ->
                    TransactionChanges.ownedBy(
                            "User:" + id, TransactionChanges.begin(id, 60_000, producer, -1, (short) -1, log.size()));
                case 1 -> TransactionChanges.enlist(id, producer, epoch, Set.of(), true, log.size());
                case 2 -> TransactionChanges.decide(id, producer, epoch, random.nextBoolean(), log.size());
                default ->
                    TransactionChanges.finished(
                            id, known.map(Transaction::number).orElse(0L), Set.of(), true);
            };
        }

        void step() {
            Node node = any(nodes);
            Node voter = any(voters);
            int choice = random.nextInt(100);
            if (choice < 12) {
                commit(anyCommand());
            } else if (choice < 27) {
                replicate(voter, 1 + random.nextInt(nodes.size()));
            } else if (choice < 57) {
                request(node, voter);
            } else if (choice < 96 && !node.inFlight.isEmpty()) {
                deliver(node);
            } else if (choice == 96 && node.replica == null) {
                voters.remove(voter);
                voter.replica = null;
                voter.copy = new MetadataCopy(voter.images);
                promote(node);
            } else if (choice == 97 && node.replica == null) {
                node.images = new LatestMetadata();
                node.copy = new MetadataCopy(node.images);
                node.publishedIndex = -1;
            }
            check(node);
            check(voter);
        }

        void promote(Node node) {
            node.replica = new MetadataStateMachine(node.images);
            node.replicaIndex = -1;
            voters.add(node);
        }

        void replicate(Node voter, int entries) {
            for (int i = 0; i < entries && voter.replica != null && voter.replicaIndex + 1 < log.size(); i++) {
                int index = ++voter.replicaIndex;
                voter.replica.apply(
                        new EntryPosition(1, index), MetadataCodec.encodeCommand(log.get(index), Format.NEWEST_LEVEL));
            }
        }

        void request(Node node, Node voter) {
            MetadataStateMachine source = voter.replica;
            if (source == null) {
                return;
            }
            Optional<FeedChanges> changes = source.feed().after(node.copy.index());
            if (changes.isPresent()) {
                node.inFlight.add(copy -> copy.apply(changes.get()));
            } else {
                source.observerState().ifPresent(state -> node.inFlight.add(copy -> copy.install(state)));
            }
        }

        void deliver(Node node) {
            int which = random.nextInt(node.inFlight.size());
            boolean repeatedLater = random.nextInt(3) == 0;
            Consumer<MetadataCopy> response = repeatedLater ? node.inFlight.get(which) : node.inFlight.remove(which);
            if (random.nextInt(5) > 0) {
                response.accept(node.copy);
            }
        }

        void check(Node node) {
            node.copy
                    .state()
                    .ifPresent(state -> assertThat(View.of(state))
                            .as("the copy equals a voter's state")
                            .isEqualTo(views.get((int) node.copy.index())));
            long index = node.images.index();
            assertThat(index).as("what is published never goes back").isGreaterThanOrEqualTo(node.publishedIndex);
            node.publishedIndex = index;
            if (index >= 0) {
                View expected = views.get((int) index);
                assertThat(node.images.latest()).isEqualTo(expected.image());
                assertThat(Set.copyOf(node.images.transactions().all())).isEqualTo(expected.transactions());
            }
        }

        /** Ends the faults. Then each node must reach the end of the log with one response. */
        void heal() {
            Node voter = voters.get(0);
            replicate(voter, log.size());
            for (Node node : nodes) {
                node.inFlight.clear();
                request(node, voter);
                node.inFlight.forEach(response -> response.accept(node.copy));
                check(node);
                assertThat(node.publishedIndex).isEqualTo(log.size() - 1);
            }
        }

        Node any(List<Node> of) {
            return of.get(random.nextInt(of.size()));
        }
    }

    @Property(tries = 8)
    void everyObserverEqualsAVoterAtTheSameIndex(@ForAll long seed) {
        simulate(new World(seed, 7), 1_200);
    }

    @Property(tries = 1)
    void aHundredNodesEndWithTheSameMetadata(@ForAll long seed) {
        simulate(new World(seed, 100), 2_000);
    }

    private static void simulate(World world, int steps) {
        for (int i = 0; i < steps; i++) {
            world.step();
        }
        world.heal();
    }
}
