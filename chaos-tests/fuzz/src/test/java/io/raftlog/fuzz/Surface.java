package io.raftlog.fuzz;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** The kinds of input that reach a node from outside. Each has a {@link FuzzTarget} and a corpus. */
enum Surface {
    KAFKA(8),
    GRPC(5),
    PEER(4),
    RAFT(4),
    FRAMING(2),
    LOGIN(1),
    BATCH(2),
    CONFIG(1),
    FILES(4);

    private final int weight;

    Surface(int weight) {
        this.weight = weight;
    }

    /** Returns the relative share of a search's time. */
    int weight() {
        return weight;
    }

    /**
     * Whether the fuzzer mutates the input itself. Only then is it guided by traced comparisons and loop counts. With a
     * {@link Grammar}, comparisons are useless and loop counts depend mostly on the node's state.
     */
    boolean isRaw() {
        return this == FRAMING || this == LOGIN || this == BATCH || this == CONFIG;
    }

    /** @param directory an empty directory for the target's files */
    FuzzTarget open(Path directory, Laws laws) throws Exception {
        return switch (this) {
            case KAFKA -> new KafkaTarget(FuzzedNode.start(directory, laws));
            case GRPC -> new GrpcTarget(FuzzedNode.start(directory, laws));
            case PEER -> new RaftTarget(FuzzedNode.start(directory, laws), PeerGrammar.GRAMMAR);
            case RAFT -> new RaftTarget(FuzzedNode.start(directory, laws), RaftGrammar.GRAMMAR);
            case FRAMING -> new FramingTarget(FuzzedNode.start(directory, laws));
            case LOGIN -> LoginTarget.start(FuzzedNode.start(directory, laws));
            case BATCH -> new BatchTarget();
            case CONFIG -> new ConfigTarget(directory);
            case FILES -> new FilesTarget(directory, laws);
        };
    }

    /** Returns the classes whose coverage guides the search. The coverage of other code would only add noise. */
    List<String> instrumented() {
        return switch (this) {
            case KAFKA, GRPC ->
                List.of(
                        "io.raftlog.broker.api.*",
                        "io.raftlog.broker.cluster.*",
                        "io.raftlog.broker.cluster.recovery.RecoveryCoordinator",
                        "io.raftlog.broker.group.**",
                        "io.raftlog.broker.listener." + label() + ".*",
                        "io.raftlog.broker.transaction.*",
                        "io.raftlog.metadata.**",
                        "io.raftlog.partition.*",
                        "io.raftlog.record.*",
                        "org.apache.kafka.coordinator.group.**");
            case PEER ->
                List.of(
                        "io.raftlog.broker.Address*",
                        "io.raftlog.broker.api.*",
                        "io.raftlog.broker.cluster.**",
                        "io.raftlog.broker.storage.SeedSender",
                        "io.raftlog.metadata.**",
                        "io.raftlog.partition.seed.*",
                        "io.raftlog.raft.ratis.*",
                        "io.raftlog.raft.transport.*");
            case RAFT ->
                List.of(
                        "io.raftlog.metadata.**",
                        "io.raftlog.partition.**",
                        "io.raftlog.raft.machine.*",
                        "io.raftlog.raft.transport.*",
                        "org.apache.ratis.server.impl.*");
            case FRAMING ->
                List.of(
                        "io.raftlog.broker.listener.**",
                        "io.raftlog.raft.transport.**",
                        "io.grpc.netty.NettyServerHandler",
                        "io.netty.handler.codec.**");
            case LOGIN ->
                List.of(
                        "io.raftlog.broker.listener.kafka.KafkaLogin",
                        "io.raftlog.broker.listener.kafka.LoginPhase",
                        "io.raftlog.broker.login.*");
            case BATCH -> List.of("io.raftlog.record.**", "net.jpountz.lz4.**");
            case CONFIG ->
                List.of("io.raftlog.broker.config.**", "io.raftlog.model.**", "org.apache.kafka.common.config.**");
            case FILES ->
                List.of(
                        "io.raftlog.broker.halt.**",
                        "io.raftlog.broker.storage.**",
                        "io.raftlog.log.**",
                        "io.raftlog.metadata.**",
                        "io.raftlog.partition.**",
                        "io.raftlog.raft.gate.**",
                        "io.raftlog.raft.workaround.*");
        };
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
