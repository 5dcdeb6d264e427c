package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.record.RecordBatch;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Base class for tests that attack the ports of a real node while a normal client uses it. After each attack, the node
 * must not have flooded its log or leaked threads or memory.
 */
abstract class AttackedNode {
    static final int MAX_CONNECTIONS = 500;

    private static final int MAX_LOG_LINES = 20;
    private static final long SPARE_HEAP_BYTES = 64 << 20;
    /** The extra threads that do not count as a leak, because thread pools may grow to their limits. */
    private static final int SPARE_THREADS = 24;

    private static TestCluster cluster;
    static PartitionId partition;
    static int port;
    static int raftPort;

    /** The logger of gRPC and its transport. */
    private static final java.util.logging.Logger GRPC = java.util.logging.Logger.getLogger("io.grpc");

    final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final List<LogRecord> grpcLog = new CopyOnWriteArrayList<>();
    private final Handler grpcLogged = new Handler() {
        @Override
        public void publish(LogRecord line) {
            grpcLog.add(line);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    };
    private final Logger root = (Logger) LoggerFactory.getLogger("io.raftlog");
    ManagedChannel channel;
    private int written;
    private long heapBefore;
    private int threadsBefore;

    /** Starts a node with a small memory budget for fetch responses. */
    @BeforeAll
    static void startNode(@TempDir Path folder) throws Exception {
        cluster = new TestCluster(folder, 1)
                .withKafka()
                .with(TestCluster.STEADY_LEADERS)
                .with(Map.of(
                        "max.connections", String.valueOf(MAX_CONNECTIONS),
                        "max.in.flight.bytes", String.valueOf(48 << 20),
                        "fetch.max.bytes", String.valueOf(RecordBatch.DEFAULT_MAX_BYTES),
                        "fetch.memory.bytes", String.valueOf(8 * RecordBatch.DEFAULT_MAX_BYTES)))
                .start();
        partition = cluster.createPartition("orders");
        port = cluster.node(1).address().port();
        raftPort = cluster.raftPort(1);
    }

    @AfterAll
    static void stopNode() {
        cluster.close();
    }

    @BeforeEach
    void recordBaseline() {
        log.start();
        root.addAppender(log);
        GRPC.addHandler(grpcLogged);
        channel = NettyChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .maxInboundMetadataSize(1 << 20)
                .build();
        assertThatAClientWorks();
        heapBefore = heapInUse();
        threadsBefore = Thread.activeCount();
    }

    @AfterEach
    void assertNothingLeaked() throws Exception {
        assertThatAClientWorks();
        channel.shutdownNow().awaitTermination(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        root.detachAppender(log);
        GRPC.removeHandler(grpcLogged);
        assertThat(grpcLog).extracting(LogRecord::getMessage).isEmpty();
        assertThat(log.list)
                .filteredOn(event -> event.getLevel().isGreaterOrEqual(Level.INFO))
                .hasSizeLessThan(MAX_LOG_LINES);
        assertThat(log.list).noneMatch(event -> event.getLevel() == Level.ERROR);
        eventually().until(() -> Thread.activeCount() <= threadsBefore + SPARE_THREADS);
        eventually().until(() -> heapInUse() <= heapBefore + SPARE_HEAP_BYTES);
    }

    private static long heapInUse() {
        System.gc();
        Runtime jvm = Runtime.getRuntime();
        return jvm.totalMemory() - jvm.freeMemory();
    }

    static TestCluster cluster() {
        return cluster;
    }

    final void assertThatAClientWorks() {
        String value = "value-" + written++;
        long offset = cluster.append(partition, value);
        assertThat(cluster.readAll(partition)).contains(offset + "=" + value);
    }
}
