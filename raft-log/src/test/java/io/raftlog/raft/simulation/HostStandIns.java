package io.raftlog.raft.simulation;

import static io.raftlog.raft.simulation.Scheduler.current;

import io.raftlog.common.DaemonThreads;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.eventloop.Strand;
import io.raftlog.raft.gate.StartGate;
import io.raftlog.raft.watchdog.Watchdog;
import io.raftlog.raft.workaround.RatisFiles;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.RetryCache;
import org.apache.ratis.server.metrics.RaftServerMetricsImpl;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.server.storage.StorageImplUtils;
import org.apache.ratis.util.BatchLogger;
import org.apache.ratis.util.ConcurrentUtils;
import org.apache.ratis.util.JvmPauseMonitor;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.TimeoutExecutor;
import org.apache.ratis.util.VersionInfo;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The parts of a Raft host that the simulation replaces or leaves out, apart from its port. */
public final class HostStandIns {
    private HostStandIns() {}

    @StandIn(LoggerFactory.class)
    public static Logger getLogger(Class<?> owner) {
        return new TraceLogger();
    }

    /** Netty's loops are not created. The following methods are all that the host asks of them. */
    @StandIn(EventLoops.class)
    public static @Nullable EventLoops construct(int count) {
        return null;
    }

    @StandIn(EventLoops.class)
    public static ScheduledExecutorService nextForReplica(@Nullable EventLoops none) {
        return current().loop;
    }

    @StandIn(EventLoops.class)
    public static ScheduledExecutorService metadata(@Nullable EventLoops none) {
        return current().loop;
    }

    @StandIn(EventLoops.class)
    public static ScheduledExecutorService peers(@Nullable EventLoops none) {
        return new SimulatedExecutor(current(), "peers", true);
    }

    /** Steps may run during the I/O, as they do if the disk is slow, or if another loop writes the journal. */
    @StandIn(EventLoops.class)
    public static void afterIteration(
            @Nullable EventLoops none, Runnable io, BooleanSupplier isShort, Executor otherwise) {
        otherwise.execute(io);
    }

    @StandIn(EventLoops.class)
    public static void release(@Nullable EventLoops none) {}

    /** The real strand, with a check after each step. Other tasks may run before a step, as other threads would. */
    @StandIn(Strand.class)
    public static Strand construct(String name, ScheduledExecutorService loop, Consumer<Runnable> runner) {
        SimulatedProcess process = current();
        Scheduler scheduler = process.scheduler;
        return new Strand(name, loop, step -> {
            long busyNanos = process.busyUntilNanos - scheduler.nowNanos();
            if (busyNanos > 0 || scheduler.chance.oneIn(32)) {
                process.sleep(busyNanos);
            }
            runner.accept(step);
            scheduler.check();
            process.requireAlive();
        });
    }

    @StandIn(DaemonThreads.class)
    public static @Nullable Thread start(String name, Runnable task) {
        current().start(name, task);
        return null;
    }

    /** No simulated fault loses forced bytes, so none is a reason for a quarantine. */
    @StandIn(StartGate.class)
    public static void quarantine(StartGate gate, UUID group, String reason) {
        SimulatedProcess process = current();
        process.requireAlive();
        process.node().cluster.safety.fail(process + " is quarantined: " + reason);
        process.requireAlive();
    }

    /** The watchdog measures the processor time of real threads. The check of liveness finds a stalled replica. */
    @StandIn(Watchdog.class)
    public static void start(Watchdog watchdog) {}

    @StandIn(JvmPauseMonitor.class)
    public static void start(JvmPauseMonitor monitor) {}

    /** It would read a resource for each server. */
    @StandIn(VersionInfo.class)
    public static @Nullable VersionInfo load(Class<?> server) {
        return null;
    }

    @StandIn(VersionInfo.class)
    public static void printStartupMessages(@Nullable VersionInfo none, Object name, Consumer<String> log) {}

    /** Ratis would share these with later processes and runs, which would keep all earlier ones in memory. */
    @StandIn(RaftServerMetricsImpl.class)
    public static RaftServerMetricsImpl computeIfAbsentRaftServerMetrics(
            RaftGroupMemberId id, ToLongFunction<RaftPeerId> commitIndex, Supplier<RetryCache.Statistics> retries) {
        return new RaftServerMetricsImpl(id, commitIndex, retries);
    }

    /** Its timers would depend on earlier runs. */
    @StandIn(BatchLogger.class)
    public static void print(BatchLogger.Key key, Object name, Consumer<String> line) {}

    @StandIn(ConcurrentUtils.class)
    public static ExecutorService newThreadPoolWithMax(boolean cached, int size, String name) {
        return new SimulatedExecutor(current(), name, false);
    }

    @StandIn(TimeoutExecutor.class)
    public static TimeoutExecutor getInstance() {
        return new TimeoutExecutor() {
            @Override
            public int getTaskCount() {
                return 0;
            }

            @Override
            @SuppressWarnings("unchecked")
            public <T extends Throwable> void onTimeout(
                    TimeDuration timeout, CheckedRunnable<T> task, Consumer<T> failed) {
                current().after(timeout.toLong(TimeUnit.NANOSECONDS), "Ratis' timeout", () -> {
                    try {
                        task.run();
                    } catch (Throwable e) {
                        failed.accept((T) e);
                    }
                });
            }
        };
    }

    /** Ratis' own files hold nothing that is used; see {@link RatisFiles}. They are not on the simulated disk. */
    @StandIn(StorageImplUtils.class)
    public static RaftStorageImpl initRaftStorage(String group, StartupOption option, RaftProperties properties) {
        return new RaftStorageImpl(
                Node.RAFT_DIRECTORY.resolve(group).toFile(), SizeInBytes.ZERO, option, CorruptionPolicy.getDefault());
    }

    @StandIn(RaftStorageImpl.class)
    public static void writeBootstrapConfiguration(RaftStorageImpl storage, RaftConfiguration members) {}

    @StandIn(RatisFiles.class)
    public static void reset(Path groupDirectory) {}
}
