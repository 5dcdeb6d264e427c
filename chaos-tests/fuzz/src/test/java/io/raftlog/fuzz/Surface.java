package io.raftlog.fuzz;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** The kinds of input that reach a node from outside. Each has a {@link FuzzTarget} and a corpus. */
enum Surface {
    KAFKA,
    GRPC,
    RAFT,
    FRAMING,
    BATCH,
    CONFIG,
    FILES;

    /** @param directory an empty directory for the target's files */
    FuzzTarget open(Path directory, Laws laws) throws Exception {
        return switch (this) {
            case KAFKA -> new KafkaTarget(FuzzedNode.start(directory, laws));
            case GRPC -> new GrpcTarget(FuzzedNode.start(directory, laws));
            case RAFT -> new RaftTarget(FuzzedNode.start(directory, laws), laws);
            case FRAMING -> new FramingTarget(FuzzedNode.start(directory, laws));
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
                        "io.raftlog.broker.**",
                        "io.raftlog.metadata.**",
                        "io.raftlog.partition.*",
                        "io.raftlog.protocol.*",
                        "io.raftlog.record.**",
                        "org.apache.kafka.common.requests.**",
                        "org.apache.kafka.coordinator.group.**");
            case RAFT ->
                List.of(
                        "io.raftlog.raft.**",
                        "io.raftlog.metadata.**",
                        "io.raftlog.partition.**",
                        "io.raftlog.broker.cluster.**",
                        "io.raftlog.broker.storage.SeedSender",
                        "org.apache.ratis.server.impl.**");
            case FRAMING ->
                List.of(
                        "io.raftlog.broker.listener.**",
                        "io.raftlog.raft.transport.**",
                        "io.grpc.netty.NettyServerHandler",
                        "io.netty.handler.codec.**");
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
