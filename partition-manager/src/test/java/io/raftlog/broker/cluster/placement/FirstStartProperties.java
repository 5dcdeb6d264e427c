package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import io.raftlog.broker.config.ClusterState;
import io.raftlog.broker.storage.Founding;
import io.raftlog.common.FileTree;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.FoundingId;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteGroupState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/** Runs the first starts of founders in any order, with restarts and lost disks, on real files and without a network. */
class FirstStartProperties {
    private static final Duration LISTEN_FOR = Duration.ofSeconds(3);

    private final Map<Integer, Machine> machines = new HashMap<>();

    /** The directories that the founders had when each founding began. */
    private final Map<FoundingId, Set<UUID>> foundings = new HashMap<>();

    private Path folder;
    private List<RaftMember> founders;
    private long nowNanos;

    @BeforeTry
    void createFolder() throws IOException {
        folder = Files.createTempDirectory("first-start");
        founders = List.of();
        machines.clear();
        foundings.clear();
    }

    @AfterTry
    void deleteFolder() throws IOException {
        FileTree.delete(folder);
    }

    @Property(tries = 200)
    void onlyTheDirectoriesThatBeganAFoundingCreateItsGroup(
            @ForAll @IntRange(min = 1, max = 3) int count, @ForAll long seed) throws Exception {
        var random = new Random(seed);
        install(count, ClusterState.AUTO);

        for (int step = 0; step < 30; step++) {
            Machine machine = machine(1 + random.nextInt(count));
            switch (random.nextInt(8)) {
                case 0 ->
                    machines.put(
                            machine.nodeId,
                            new Machine(
                                    machine.nodeId,
                                    List.of(ClusterState.values()).get(random.nextInt(3))));
                case 1 -> machine.running = false;
                default -> machine.attempt();
            }
        }

        assertThat(machines.values())
                .filteredOn(machine -> machine.founded)
                .allMatch(machine -> machine.configured != ClusterState.EXISTING)
                .allMatch(machine -> foundings
                        .getOrDefault(machine.founding.id().orElseThrow(), Set.of())
                        .contains(machine.directoryId));
    }

    @Property(tries = 200)
    void emptyFoundersFoundOneClusterWhateverRestartsInBetween(
            @ForAll @IntRange(min = 1, max = 5) int count, @ForAll long seed) throws Exception {
        var random = new Random(seed);
        install(count, ClusterState.AUTO);

        for (int step = 0; step < 20; step++) {
            Machine machine = machine(1 + random.nextInt(count));
            machine.running &= random.nextInt(4) > 0;
            machine.attempt();
        }
        for (int round = 0; round < 5; round++) {
            for (Machine machine : machines.values()) {
                machine.attempt();
            }
        }

        assertThat(machines.values()).allMatch(machine -> machine.founded);
        assertThat(foundings).hasSize(1);
    }

    @Property(tries = 200)
    void aCallFromAnExistingClusterPreventsAFounding(
            @ForAll @IntRange(min = 1, max = 3) int count, @ForAll boolean hasId) throws Exception {
        install(count, ClusterState.AUTO);
        Optional<FoundingId> existing =
                Optional.of(FoundingId.of(List.of(newDirectoryId()))).filter(id -> hasId);
        machine(1).attempt();

        machine(1).founding.meet(9, existing, /* peerUsed= */ true);
        for (int round = 0; round < 5; round++) {
            for (Machine machine : machines.values()) {
                machine.attempt();
            }
        }

        assertThat(foundings).isEmpty();
    }

    private void install(int count, ClusterState configured) throws Exception {
        founders = IntStream.rangeClosed(1, count)
                .mapToObj(id -> new RaftMember(id, new NodeAddress("rl" + id, 9501)))
                .toList();
        for (RaftMember founder : founders) {
            machines.put(founder.nodeId(), new Machine(founder.nodeId(), configured));
        }
    }

    private Machine machine(int nodeId) {
        return Objects.requireNonNull(machines.get(nodeId));
    }

    private static UUID newDirectoryId() {
        return FoundingId.newDirectoryId(Instant.EPOCH);
    }

    /** A data directory, and the process that may run on it. */
    private final class Machine implements FirstStart.Peers {
        final int nodeId;
        final ClusterState configured;
        final UUID directoryId = newDirectoryId();
        final Path directory = Files.createDirectory(folder.resolve(directoryId.toString()));
        boolean running;
        boolean founded;
        Founding founding;
        FirstStart firstStart;

        Machine(int nodeId, ClusterState configured) throws Exception {
            this.nodeId = nodeId;
            this.configured = configured;
            this.founding = open();
            this.firstStart = start();
        }

        private Founding open() {
            return new Founding(nodeId, new LocalDisk(), directory, () -> founded, Ticker.systemTicker());
        }

        private FirstStart start() {
            return new FirstStart(
                    nodeId, directoryId, founders, configured, founding, this, LISTEN_FOR, () -> nowNanos);
        }

        void attempt() throws Exception {
            if (!running) {
                founding = open();
                firstStart = start();
                running = true;
            }
            nowNanos += LISTEN_FOR.toNanos() / 2;
            if (!founded && firstStart.decide() == MetadataReplica.State.OPEN) {
                founded = true;
                foundings.putIfAbsent(
                        founding.id().orElseThrow(),
                        machines.values().stream().map(it -> it.directoryId).collect(Collectors.toSet()));
            }
        }

        /** Exchanges the handshakes, as the Raft port does. */
        private Optional<Machine> connect(RaftMember node) {
            Machine peer = machine(node.nodeId());
            try {
                return peer.running
                                && peer.founding
                                        .meet(nodeId, founding.id(), false)
                                        .isEmpty()
                                && founding.meet(peer.nodeId, peer.founding.id(), false)
                                        .isEmpty()
                        ? Optional.of(peer)
                        : Optional.empty();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public List<RaftMember> known() {
            return founders;
        }

        @Override
        public RemoteGroupState probeMetadata(RaftMember node) {
            return connect(node)
                    .map(peer -> peer.founded ? RemoteGroupState.EMPTY : RemoteGroupState.ABSENT)
                    .orElse(RemoteGroupState.UNREACHABLE);
        }

        @Override
        public Optional<UUID> directoryId(RaftMember founder) {
            return connect(founder).filter(peer -> peer.firstStart.mayFound()).map(peer -> peer.directoryId);
        }
    }
}
