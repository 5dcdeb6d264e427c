package io.raftlog.broker.storage;

import com.sun.management.OperatingSystemMXBean;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.NodeBudgets;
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

    /**
     * The threads budgeted per replica: two when it is idle, plus a margin for the extra threads of elections.
     */
    private static final int THREADS_PER_REPLICA = 6;
    /** The threads reserved for the node itself and for clients. */
    private static final int OTHER_THREADS = 250;

    /** Each thread maps its stack and a guard area. */
    private static final int MAPPINGS_PER_REPLICA = 2 * THREADS_PER_REPLICA;

    /** The memory mappings reserved for the JVM, its libraries and the other threads. */
    private static final int OTHER_MAPPINGS = 2_000;

    /** The heap budgeted per replica, including some entries of its Raft log. */
    private static final long HEAP_PER_REPLICA = NodeBudgets.IDLE_REPLICA_BYTES + (8 << 10);

    /** The memory budgeted per replica, most of which is thread stacks. About 600 KiB were measured. */
    private static final long MEMORY_PER_REPLICA = 600 << 10;

    /** Replicas may take half of the memory available to the node. The rest is for the heap and the page cache. */
    private static final int MEMORY_DIVISOR = 2;

    private static final Path CGROUPS = Path.of("/sys/fs/cgroup");

    private static final List<Path> KERNEL_THREAD_LIMITS =
            List.of(Path.of("/proc/sys/kernel/threads-max"), Path.of("/proc/sys/kernel/pid_max"));

    /** Reads the limits of this process. */
    public static ReplicaCapacity now() {
        long threads = Stream.concat(KERNEL_THREAD_LIMITS.stream(), cgroupThreadLimits(ownCgroups()))
                .mapToLong(ReplicaCapacity::read)
                .min()
                .orElse(Long.MAX_VALUE);
        return of(
                OpenFileLimit.now(),
                threads,
                read(Path.of("/proc/sys/vm/max_map_count")),
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getMax(),
                ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                        ? system.getTotalMemorySize()
                        : Long.MAX_VALUE);
    }

    private static List<String> ownCgroups() {
        try {
            return Files.readAllLines(Path.of("/proc/self/cgroup"));
        } catch (IOException e) {
            LOG.debug("this process has no cgroups", e);
            return List.of();
        }
    }

    /**
     * Returns the files that may limit the threads of a process: those of its cgroup and of each ancestor. A
     * container's limit is in the root cgroup, and a systemd unit's limit is in a nested one.
     *
     * @param cgroups the lines of {@code /proc/PID/cgroup}, each {@code ID:CONTROLLERS:PATH}
     */
    static Stream<Path> cgroupThreadLimits(List<String> cgroups) {
        return cgroups.stream()
                .map(line -> line.split(":", 3))
                // Cgroup v2 has one hierarchy, whose list of controllers is empty.
                .filter(fields -> fields.length == 3 && (fields[1].isEmpty() || fields[1].equals("pids")))
                .flatMap(fields -> {
                    Path root = CGROUPS.resolve(fields[1]);
                    return Stream.iterate(Path.of(root + fields[2]), group -> group.startsWith(root), Path::getParent);
                })
                .map(group -> group.resolve("pids.max"));
    }

    /**
     * @param threads the thread limit of this process
     * @param mappings the limit on the memory mappings of this process
     * @param heap the maximum heap size in bytes
     * @param memory the memory of the machine or container in bytes
     */
    static ReplicaCapacity of(OpenFileLimit files, long threads, long mappings, long heap, long memory) {
        return Stream.of(
                        new ReplicaCapacity(
                                files.replicas(),
                                files.max() + " open files (ulimit -n, or LimitNOFILE= of its systemd unit)"),
                        new ReplicaCapacity(
                                atLeastOne((threads - OTHER_THREADS) / THREADS_PER_REPLICA),
                                threads + " threads (TasksMax= of its systemd unit, or the container's limit of pids)"),
                        new ReplicaCapacity(
                                atLeastOne((mappings - OTHER_MAPPINGS) / MAPPINGS_PER_REPLICA),
                                mappings + " memory mappings (sysctl vm.max_map_count)"),
                        new ReplicaCapacity(
                                atLeastOne(HeapShare.REPLICAS.bytes(heap) / HEAP_PER_REPLICA),
                                (heap >> 20) + " MiB of heap (-Xmx in RAFTLOG_JAVA_OPTS)"),
                        new ReplicaCapacity(
                                atLeastOne(memory / MEMORY_DIVISOR / MEMORY_PER_REPLICA),
                                (memory >> 20) + " MiB of memory (the machine's, or the container's limit)"))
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
