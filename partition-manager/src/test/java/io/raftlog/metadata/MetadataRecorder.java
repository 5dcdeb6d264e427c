package io.raftlog.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.replay.ExtremeValues;
import io.raftlog.replay.RecordedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Generates and records the logs of a release's metadata. An instance gives one generator its log and its randomness. */
final class MetadataRecorder {
    private static final Map<String, Consumer<MetadataRecorder>> LOGS = new TreeMap<>(Map.of(
            "topics",
            recorder -> new TopicLogs(recorder).topics(),
            "topic-settings",
            recorder -> new TopicLogs(recorder).settings(),
            "membership",
            recorder -> new MembershipLogs(recorder).record(),
            "coordinators",
            recorder -> new CoordinatorLogs(recorder).record(),
            "access",
            recorder -> new AccessLogs(recorder).record(),
            "arbitrary",
            MetadataRecorder::arbitrary,
            "boundaries",
            MetadataRecorder::boundaries,
            "extremes",
            MetadataRecorder::extremes));

    final Random random = new Random(1);
    final int level;
    private final BiFunction<MetadataImage, Command, Command> proposer;
    private final MetadataReplayer replica;
    private final RecordedLog log;
    private MetadataImage stale = MetadataImage.EMPTY;

    /** Null, except in {@link #extremes}: how often each field has been varied. */
    private @Nullable Map<String, Integer> varied;

    private MetadataRecorder(
            int level,
            BiFunction<MetadataImage, Command, Command> proposer,
            MetadataReplayer replica,
            RecordedLog log) {
        this.level = level;
        this.proposer = proposer;
        this.replica = replica;
        this.log = log;
    }

    /**
     * @param level the cluster level of the release
     * @param proposer returns what a node with that image proposes for a command
     */
    static void record(Path directory, int level, BiFunction<MetadataImage, Command, Command> proposer)
            throws IOException {
        for (Map.Entry<String, Consumer<MetadataRecorder>> generator : LOGS.entrySet()) {
            var replica = new MetadataReplayer();
            try (var log = new RecordedLog(directory, generator.getKey(), replica)) {
                generator.getValue().accept(new MetadataRecorder(level, proposer, replica, log));
            }
        }
    }

    private void arbitrary() {
        for (int cluster = 0; cluster < 10; cluster++) {
            newCluster(ArbitraryCommands.NODES);
            apply(Commands.createTopic(ArbitraryCommands.TOPIC, "orders", 3, 3, Map.of(), 0, List.of()));
            Map<Long, String> producers = new HashMap<>();
            for (int i = 0; i < 300; i++) {
                Command command = ArbitraryCommands.next(random);
                // A later release knows more levels and formats.
                if (command.getRaiseLevel().getLevel() <= level
                        && command.getFormat() <= 1
                        && keepsProducerIdsApart(command, producers)) {
                    log.apply(command.toByteArray());
                }
            }
        }
        apply(Command.newBuilder().setAccess(ChangeAccess.getDefaultInstance()).build());
        apply(Command.newBuilder()
                .setMembership(ChangeMembership.getDefaultInstance())
                .build());
        log.apply(new byte[0]);
        log.apply(new byte[] {-1});
    }

    /** A coordinator offers each producer id to one transactional id. A snapshot does not say which of two has got a shared one last. */
    private static boolean keepsProducerIdsApart(Command command, Map<Long, String> offered) {
        return command.getChangeTransactions().getChangesList().stream()
                .filter(change -> change.hasBegin() || change.hasEnd())
                .allMatch(change -> {
                    long id = change.hasBegin()
                            ? change.getBegin().getNewProducerId()
                            : change.getEnd().getNewProducerId();
                    return offered.computeIfAbsent(id, first -> change.getId()).equals(change.getId());
                });
    }

    /** The other logs take these branches, but not at the boundary of their condition. */
    private void boundaries() {
        restore(MetadataReplayer.snapshot(new MetadataState()));
        int before = level - 1;
        var founding = new FoundingId(MetadataFixture.topicId(1));
        for (Command command : List.of(
                Commands.raiseLevel(before, Set.of()),
                register(1, 0, ""),
                register(2, 0, ""),
                Commands.raiseLevel(level, Set.of(1)),
                Commands.raiseLevel(level, Set.of(1, 2), founding))) {
            log.apply(ByteString.copyFrom(MetadataCodec.encodeCommand(command, before))
                    .toByteArray());
        }

        newCluster(2);
        apply(Commands.createTopic(MetadataFixture.topicId(1), "t", 1, 1, Map.of(), 0, List.of(List.of(1))));
        apply(Commands.removeNode(1, true));
        apply(Commands.removeNode(2, true));
        apply(Commands.deleteTopic(MetadataFixture.topicId(1)));

        var emptyType = new Acl(
                ":ann",
                Acl.WILDCARD,
                Acl.Operation.READ,
                Acl.PermissionType.ALLOW,
                Acl.ResourceType.TOPIC,
                "t",
                Acl.PatternType.LITERAL);
        apply(new AccessCommands().alterAcls(List.of(emptyType), List.of()));
        for (int gzip = -2; gzip <= 11; gzip++) {
            apply(Commands.alterTopicDefaults(
                    Map.of("compression.gzip.level", String.valueOf(gzip)), Collections.emptySet()));
        }
    }

    /** Runs the other generators again, but records only {@link ExtremeValues} of the first commands that have an effect. */
    private void extremes() {
        varied = new HashMap<>();
        new TopicLogs(this).topics();
        new MembershipLogs(this).record();
        new CoordinatorLogs(this).record();
        new AccessLogs(this).record();
        newCluster(3);
        apply(Commands.createTopic(MetadataFixture.topicId(1), "t", 1, 1, Map.of("mirror.source", "s"), 0, List.of()));
        apply(Commands.alterTopicDefaults(Map.of("mirror.source", "d"), Collections.emptySet()));
    }

    private void vary(Command command, Map<String, Integer> counts) {
        byte[] before = replica.snapshot();
        replica.apply(command.toByteArray());
        byte[] after = replica.snapshot();
        // A change of transactions always changes the number of its sender.
        boolean hasEffect =
                command.hasChangeTransactions() ? before.length != after.length : !Arrays.equals(before, after);
        ExtremeValues.variants(command).forEach((path, variants) -> {
            // A later release knows more levels.
            if (hasEffect
                    && !path.equals("format")
                    && !command.hasRaiseLevel()
                    && counts.merge(path, 1, Integer::sum) <= 3) {
                for (Message variant : variants) {
                    log.restore(before);
                    log.apply(variant.toByteArray());
                }
                replica.restore(after);
            }
        });
    }

    private void restore(byte[] snapshot) {
        if (varied == null) {
            log.restore(snapshot);
        } else {
            replica.restore(snapshot);
        }
    }

    /** Continues with a new cluster. Its nodes have the ids from 1 on. */
    void newCluster(int nodes) {
        restore(MetadataReplayer.snapshot(new MetadataState()));
        stale = MetadataImage.EMPTY;
        apply(Commands.raiseLevel(level, Collections.emptySet()));
        for (int nodeId = 1; nodeId <= nodes; nodeId++) {
            apply(register(nodeId, 0, ""));
        }
    }

    Command register(int nodeId, int maxReplicas, String rack) {
        return Commands.registerNode(
                new RegisteredNode(
                        nodeId,
                        new UUID(0, nodeId),
                        new NodeAddress("n" + nodeId, 9401),
                        new NodeAddress("n" + nodeId, 9501),
                        maxReplicas,
                        nodeId % 2 == 0 ? "" : "open files",
                        rack),
                level);
    }

    /** Records a command as a node proposes it. Some nodes have stale metadata, and some are of an earlier release. */
    void apply(Command command) {
        Command proposed = oneIn(4) ? command : proposer.apply(oneIn(8) ? stale : image(), command);
        stale = oneIn(2) ? image() : stale;
        if (varied == null) {
            log.apply(ByteString.copyFrom(MetadataCodec.encodeCommand(proposed, level))
                    .toByteArray());
        } else {
            vary(proposed, varied);
        }
    }

    /** Applies commands that would make the log too long or too slow, and records only the snapshot after them. */
    void skipOver(Stream<Command> commands) {
        if (varied == null) {
            commands.forEach(state()::apply);
            log.restore(replica.snapshot());
        }
    }

    MetadataState state() {
        return replica.state();
    }

    MetadataImage image() {
        return state().image();
    }

    boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    /** The values must have a defined order, so that a recording can be repeated. */
    <T> T pick(Collection<T> values) {
        return List.copyOf(values).get(random.nextInt(values.size()));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    final <T> T oneOf(T... values) {
        return values[random.nextInt(values.length)];
    }

    /** Usually the id of a registered node. */
    int node() {
        return oneIn(12) || image().nodes().isEmpty()
                ? random.nextInt(1, 9)
                : pick(image().nodes().keySet());
    }

    /** Usually that many distinct, registered nodes. */
    List<Integer> nodes(int count) {
        List<Integer> nodes = new ArrayList<>(image().nodes().keySet());
        Collections.shuffle(nodes, random);
        nodes.subList(Math.min(Math.max(0, count), nodes.size()), nodes.size()).clear();
        if (oneIn(15) && !nodes.isEmpty()) {
            nodes.set(0, node());
        }
        return nodes;
    }

    /** Usually the id of an existing topic. */
    UUID topicId() {
        return oneIn(15) || image().topics().isEmpty()
                ? MetadataFixture.topicId(random.nextInt(12))
                : pick(image().topics().values()).id();
    }
}
