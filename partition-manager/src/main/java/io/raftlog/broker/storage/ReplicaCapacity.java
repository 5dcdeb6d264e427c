package io.raftlog.broker.storage;

import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The number of replicas that this process can hold, and the resource limit that determines it. Exceeding the capacity
 * would crash all nodes together, because they open the replicas of a new topic at the same time.
 *
 * <p>Immutable.
 *
 * @param replicas the capacity; at least one, so that a node with very low limits is still usable for testing
 * @param limit names the limit that determines the capacity, and how to raise it
 */
public record ReplicaCapacity(int replicas, String limit) {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCapacity.class);

    /** An idle replica has five threads, and more during its elections. */
    private static final int THREADS_PER_REPLICA = 6;
    /** The threads reserved for the node itself and for clients. */
    private static final int OTHER_THREADS = 250;

    /** The heap budgeted per replica. About 80 KiB were measured with 1,000 idle replicas. */
    private static final long HEAP_PER_REPLICA = 128 << 10;

    private static final long OTHER_HEAP = 64 << 20;

    private static final List<Path> THREAD_LIMITS = List.of(
            Path.of("/sys/fs/cgroup/pids.max"),
            Path.of("/sys/fs/cgroup/pids/pids.max"),
            Path.of("/proc/sys/kernel/threads-max"),
            Path.of("/proc/sys/kernel/pid_max"));

    /** Reads the limits of this process. */
    public static ReplicaCapacity now() {
        long threads =
                THREAD_LIMITS.stream().mapToLong(ReplicaCapacity::read).min().orElse(Long.MAX_VALUE);
        return of(
                OpenFileLimit.now(),
                threads,
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getMax());
    }

    /**
     * @param threads the thread limit of this process
     * @param heap the maximum heap size in bytes
     */
    static ReplicaCapacity of(OpenFileLimit files, long threads, long heap) {
        return Stream.of(
                        new ReplicaCapacity(
                                files.replicas(),
                                files.max() + " open files (ulimit -n, or LimitNOFILE= of its systemd unit)"),
                        new ReplicaCapacity(
                                atLeastOne((threads - OTHER_THREADS) / THREADS_PER_REPLICA),
                                threads + " threads (TasksMax= of its systemd unit, or the container's limit of pids)"),
                        new ReplicaCapacity(
                                atLeastOne((heap - OTHER_HEAP) / HEAP_PER_REPLICA),
                                (heap >> 20) + " MiB of heap (-Xmx in RAFTLOG_JAVA_OPTS)"))
                .min(Comparator.comparingInt(ReplicaCapacity::replicas))
                .orElseThrow();
    }

    /** Returns this capacity, capped at the configured {@code max.replicas}. */
    public ReplicaCapacity atMost(int maxReplicas) {
        return maxReplicas < replicas
                ? new ReplicaCapacity(maxReplicas, maxReplicas + " replicas (max.replicas in its configuration)")
                : this;
    }

    private static int atLeastOne(long replicas) {
        return (int) Math.max(1, Math.min(Integer.MAX_VALUE, replicas));
    }

    /**
     * Returns {@code Long.MAX_VALUE} if the file says {@code max} or does not exist, as on systems other than Linux.
     */
    static long read(Path limit) {
        if (!Files.exists(limit)) {
            return Long.MAX_VALUE;
        }
        try (InputStream in = Files.newInputStream(limit)) {
            // Read the value in one call: these kernel files report end of file after the first read, even a short one.
            byte[] bytes = new byte[64];
            String text = new String(bytes, 0, Math.max(0, in.read(bytes)), StandardCharsets.US_ASCII).strip();
            return text.equals("max") ? Long.MAX_VALUE : Long.parseLong(text);
        } catch (IOException | NumberFormatException e) {
            LOG.debug("cannot read {}", limit, e);
            return Long.MAX_VALUE;
        }
    }
}
