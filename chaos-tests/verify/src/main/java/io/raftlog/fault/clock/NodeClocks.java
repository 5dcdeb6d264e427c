package io.raftlog.fault.clock;

import io.raftlog.fault.system.SystemTool;
import io.raftlog.tools.cluster.NodePreload;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Offsets the wall clock of individual nodes. Each node preloads a small library, built with the host's C compiler,
 * that adds the offset. The monotonic clock is unchanged, so timeouts are not affected. {@link #unavailable} reports
 * missing prerequisites.
 *
 * <p>Thread-safe for different nodes.
 */
public final class NodeClocks {
    /** The instance for a cluster without adjustable clocks. */
    public static final NodeClocks NONE = new NodeClocks(Map.of());

    private static final String SOURCE = "clock.c";
    private static final List<String> COMPILER = List.of("cc", "-shared", "-fPIC", "-O2", "-o");
    private static final Duration PROBE_OFFSET = Duration.ofDays(400);

    private final Map<Integer, NodePreload> nodes;

    private NodeClocks(Map<Integer, NodePreload> nodes) {
        this.nodes = nodes;
    }

    /** Returns the reason why clocks cannot be adjusted on this host, or empty if they can. The result is cached. */
    public static Optional<String> unavailable() {
        return Probe.UNAVAILABLE;
    }

    private static final class Probe {
        static final Optional<String> UNAVAILABLE = probe();
    }

    private static Optional<String> probe() {
        if (!SystemTool.isInstalled(COMPILER.get(0))) {
            return Optional.of("no C compiler (cc) is installed");
        }
        try {
            Path folder = Files.createTempDirectory("raftlog-clock");
            var preload = new NodePreload(folder);
            try {
                long before = epochSeconds(preload);
                install(preload);
                set(preload, PROBE_OFFSET);
                boolean jumped = epochSeconds(preload) - before >= PROBE_OFFSET.toSeconds();
                return jumped ? Optional.empty() : Optional.of("a preloaded library does not change a process's clock");
            } finally {
                preload.delete();
                Files.deleteIfExists(folder);
            }
        } catch (IOException | UncheckedIOException | NumberFormatException e) {
            // A NumberFormatException means that the "date" command printed an error instead of the time, as it may if
            // preloading fails.
            return Optional.of("cannot build the clock library: " + e.getMessage());
        }
    }

    /** Reads the clock of a process that preloads the clock library, as a node does. */
    private static long epochSeconds(NodePreload preload) {
        return Long.parseLong(SystemTool.run(preload.environment(), List.of("date", "+%s")));
    }

    /**
     * Installs an adjustable clock for each node, which takes effect at the node's next start. The initial offset is
     * zero.
     */
    public static NodeClocks install(Map<Integer, NodePreload> nodes) {
        nodes.values().forEach(NodeClocks::install);
        return new NodeClocks(Map.copyOf(nodes));
    }

    private static void install(NodePreload preload) {
        try (InputStream text = NodeClocks.class.getResourceAsStream(SOURCE)) {
            Files.createDirectories(preload.folder());
            Files.write(preload.source(), Objects.requireNonNull(text, SOURCE).readAllBytes());
            set(preload, Duration.ZERO);
            List<String> command = new ArrayList<>(COMPILER);
            command.addAll(
                    List.of(preload.library().toString(), preload.source().toString(), "-ldl"));
            SystemTool.run(command);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot build the clock library in " + preload.folder(), e);
        }
    }

    /** Sets the node's clock to the machine's time plus {@code ahead}. */
    public void set(int node, Duration ahead) {
        NodePreload preload = nodes.get(node);
        if (preload == null) {
            throw new IllegalStateException("node " + node + " has no adjustable clock");
        }
        set(preload, ahead);
    }

    /** Sets all clocks to the machine's time. */
    public void reset() {
        nodes.keySet().forEach(node -> set(node, Duration.ZERO));
    }

    /**
     * Overwrites the clock offset in its file with a single write of eight bytes. The file must not be replaced,
     * because running processes have memory-mapped it.
     */
    private static void set(NodePreload preload, Duration ahead) {
        ByteBuffer nanos = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
        nanos.putLong(ahead.toNanos()).flip();
        try (FileChannel file =
                FileChannel.open(preload.clock(), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            file.write(nanos, 0);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot set " + preload.clock(), e);
        }
    }
}
