package io.raftlog.tools.search;

import io.raftlog.common.FileTree;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The machines of a cluster, each with a volume and a supervisor that restarts its node.
 *
 * <p>Confined to one thread.
 */
final class Machines implements Closeable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    /** A poll counts for at most this time, so that a starved JVM does not look like a cluster that is stuck. */
    private static final Duration MAX_POLL_TIME = Duration.ofSeconds(2);

    private static final Duration RESTART_DELAY = Duration.ofMillis(500);

    /** Learns of nodes that have halted or were refused. */
    interface Listener {
        /** For machines without faults. */
        Listener FAILING = (nodeId, reason) -> {
            throw new AssertionError("node " + nodeId + " " + reason);
        };

        void ended(int nodeId, String reason);
    }

    private final Path folder;
    private final History.Setup setup;
    private final Map<String, String> bucket;
    private final Listener listener;
    private final Network network;
    private final Object diskLock = new Object();
    private final List<Volume> allVolumes = new ArrayList<>();
    private final List<NodeProcess> allProcesses = new ArrayList<>();
    private final Map<Integer, Volume> volumes = new TreeMap<>();
    private final Map<Integer, NodeProcess> processes = new TreeMap<>();
    /** When the supervisor starts each node that has ended by itself, as {@link System#nanoTime}. */
    private final Map<Integer, Long> restarts = new TreeMap<>();

    /** @param bucket the settings that name the nodes' bucket */
    Machines(Path folder, History.Setup setup, long seed, Map<String, String> bucket, Listener listener)
            throws IOException {
        this.folder = folder;
        this.setup = setup;
        this.bucket = bucket;
        this.listener = listener;
        this.network = new Network(setup.nodes(), seed);
        for (int nodeId : ids()) {
            replaceVolume(nodeId, Map.of());
        }
    }

    List<Integer> ids() {
        return setup.ids();
    }

    Path folder() {
        return folder;
    }

    Network network() {
        return network;
    }

    /** No node changes a file through its disk while this lock is held. */
    Object diskLock() {
        return diskLock;
    }

    Volume volume(int nodeId) {
        return Objects.requireNonNull(volumes.get(nodeId));
    }

    /** Gives a stopped node a new volume with these files. */
    void replaceVolume(int nodeId, Map<Path, byte[]> files) throws IOException {
        mount(nodeId, newVolume(files));
    }

    /** Gives a stopped node a volume that it has had before. */
    void mount(int nodeId, Volume volume) {
        volumes.put(nodeId, volume);
    }

    private Volume newVolume(Map<Path, byte[]> files) throws IOException {
        var volume = new Volume(folder.resolve("volume-" + allVolumes.size()), diskLock);
        allVolumes.add(volume);
        volume.write(files);
        return volume;
    }

    /** The nodes that run now. */
    NavigableMap<Integer, NodeProcess> running() {
        NavigableMap<Integer, NodeProcess> running = new TreeMap<>(processes);
        running.values().removeIf(process -> !process.isRunning());
        return running;
    }

    /** Starts a node, unless it is started already. */
    void start(int nodeId) throws IOException {
        if (!processes.containsKey(nodeId)) {
            restarts.remove(nodeId);
            processes.put(nodeId, launch(nodeId, volume(nodeId), false));
        }
    }

    /** Starts a copy of a machine at another address. The caller kills it. */
    NodeProcess startClone(int nodeId, Map<Path, byte[]> files) throws IOException {
        return launch(nodeId, newVolume(files), true);
    }

    private NodeProcess launch(int nodeId, Volume volume, boolean clone) throws IOException {
        Map<String, String> settings = setup.settings(nodeId);
        settings.putAll(bucket);
        var process = new NodeProcess(settings, volume, network.attach(nodeId, clone));
        allProcesses.add(process);
        return process;
    }

    void stop(int nodeId, boolean cleanly) throws IOException {
        restarts.remove(nodeId);
        NodeProcess process = processes.remove(nodeId);
        if (process != null && cleanly) {
            process.stop();
        } else if (process != null) {
            process.kill();
        }
    }

    private void supervise() throws IOException {
        for (int nodeId : ids()) {
            NodeProcess process = processes.get(nodeId);
            if (process != null && !process.isRunning()) {
                Optional<String> failure = process.failure();
                stop(nodeId, false);
                restarts.put(nodeId, System.nanoTime() + RESTART_DELAY.toNanos());
                failure.ifPresent(reason -> listener.ended(nodeId, reason));
            } else if (restarts.containsKey(nodeId) && System.nanoTime() - restarts.get(nodeId) >= 0) {
                start(nodeId);
            }
        }
    }

    interface Condition {
        boolean holds() throws IOException;
    }

    /** Supervises the nodes until the condition holds or the time is over. Returns whether it holds. */
    boolean await(Duration timeout, Condition condition) throws IOException {
        long leftNanos = timeout.toNanos();
        long lastNanos = System.nanoTime();
        while (true) {
            supervise();
            if (condition.holds()) {
                return true;
            }
            long now = System.nanoTime();
            leftNanos -= Math.min(now - lastNanos, MAX_POLL_TIME.toNanos());
            lastNanos = now;
            if (leftNanos <= 0) {
                return false;
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    void pass(Duration time) throws IOException {
        await(time, () -> false);
    }

    @Override
    public void close() throws IOException {
        for (int nodeId : ids()) {
            stop(nodeId, false);
        }
        for (NodeProcess process : allProcesses) {
            process.released().completeOnTimeout(null, 30, TimeUnit.SECONDS).join();
        }
        network.close();
        for (Volume volume : allVolumes) {
            volume.close();
        }
        FileTree.delete(folder);
    }
}
