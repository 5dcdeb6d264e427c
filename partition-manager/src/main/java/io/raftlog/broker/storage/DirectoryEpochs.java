package io.raftlog.broker.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.DirectoryEpoch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@linkplain DirectoryEpoch epochs} that this node's data directory has reached, and those that it remembers of the other
 * nodes. An epoch is durable before it is announced, so a crash never makes a directory look stale. There is one sequence for
 * each peer, and it advances only after that peer has accepted it. So a stale directory cannot overtake a peer's memory while
 * the peer is away.
 *
 * <pre>
 *   ordinal 8 | for each peer:  node id 4 | own sequence 8 | the peer's epoch 16
 * </pre>
 *
 * <p>Thread-safe. The lock only orders the writes of the file; queries never take it.
 */
public final class DirectoryEpochs {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryEpochs.class);

    /** {@code RLDE}: raftlog directory epochs. */
    private static final int MAGIC = 0x524C4445;

    private static final int VERSION = 1;
    private static final int PEER_BYTES = Integer.BYTES + Long.BYTES + DirectoryEpoch.BYTES;

    /** An ordinal below that of every registration. */
    private static final long OLDEST = 1;

    private record Own(long ordinal, Map<Integer, Long> sequences) {}

    private final ChecksummedFile file;
    private final Map<Integer, DirectoryEpoch> ofPeers = new ConcurrentHashMap<>();

    /** What each peer remembers of this node, according to its last handshake. */
    private final Map<Integer, DirectoryEpoch> remembered = new ConcurrentHashMap<>();

    /** The peers that have accepted an announcement since the last {@link #save}. */
    private final Set<Integer> accepted = ConcurrentHashMap.newKeySet();

    /** The durable state. */
    private volatile Own own;

    /** The ordinal for the next save. */
    @GuardedBy("this")
    private long ordinal;

    private volatile boolean checked;

    /** When the write in progress began; empty if there is none. */
    private volatile OptionalLong writingSinceNanos = OptionalLong.empty();

    private volatile long lastWriteNanos;

    /**
     * Reads the epochs. A directory that has data, but no readable file, cannot show its age. It counts as older than any that a
     * peer remembers.
     *
     * @param raftDirectory the directory of the Raft logs, which the file is thus restored with
     */
    public DirectoryEpochs(Disk disk, Path raftDirectory, boolean hasData) {
        this.own = new Own(hasData ? OLDEST : 0, Map.of());
        this.file = new ChecksummedFile(disk, raftDirectory.resolve("directory-epochs"), MAGIC, VERSION);
        try {
            own = file.read(this::decode).orElse(own);
        } catch (IOException e) {
            LOG.warn("cannot read {}: {}", file.path(), e.toString());
        }
        this.ordinal = own.ordinal();
    }

    private Own decode(ByteBuffer in) {
        long stored = in.getLong();
        Map<Integer, Long> sequences = new HashMap<>();
        while (in.hasRemaining()) {
            int peer = in.getInt();
            sequences.put(peer, in.getLong());
            ofPeers.put(peer, DirectoryEpoch.read(in));
        }
        return new Own(stored, sequences);
    }

    /** The epoch of this directory to announce to a peer. */
    public DirectoryEpoch own(int peer) {
        Own now = own;
        return now.ordinal() == 0
                ? DirectoryEpoch.NONE
                : new DirectoryEpoch(now.ordinal(), now.sequences().getOrDefault(peer, 0L));
    }

    /** The highest epoch that a peer has announced. */
    public DirectoryEpoch of(int peer) {
        return ofPeers.getOrDefault(peer, DirectoryEpoch.NONE);
    }

    /** Whether a registered node has ever announced itself to this directory. */
    public boolean remembersPeers() {
        return ofPeers.values().stream().anyMatch(epoch -> !epoch.equals(DirectoryEpoch.NONE));
    }

    /** Records a peer's announcement. It is durable after the next {@link #save}. */
    public void remember(int peer, DirectoryEpoch epoch) {
        ofPeers.merge(peer, epoch, BinaryOperator.maxBy(Comparator.naturalOrder()));
    }

    /** Records that a peer has accepted this directory's announcement. */
    public void accepted(int peer) {
        accepted.add(peer);
    }

    /** Records what a peer remembers of this node. Unless that shows it to be stale, it counts as {@link #accepted}. */
    public void rememberedBy(int peer, DirectoryEpoch epoch) {
        remembered.put(peer, epoch);
        accepted.add(peer);
    }

    /** Whether this directory is registered, and older than the epoch that a peer remembers. */
    public boolean isBefore(int peer, DirectoryEpoch epoch) {
        DirectoryEpoch current = own(peer);
        return current.ordinal() != 0 && current.compareTo(epoch) < 0;
    }

    /** A peer that has shown this directory to be stale. */
    public Optional<Integer> witness() {
        return remembered.entrySet().stream()
                .filter(peer -> isBefore(peer.getKey(), peer.getValue()))
                .map(Map.Entry::getKey)
                .findAny();
    }

    /** Records that this process has tried to reach each peer once. */
    public void markChecked() {
        checked = true;
    }

    /** Whether the peers had their chance to show that this directory is stale, and none did. */
    public boolean isTrusted() {
        return own.ordinal() == 0 || (checked && witness().isEmpty());
    }

    /**
     * Makes an unregistered directory the successor of the node's earlier ones, from the next {@link #save} on.
     *
     * @param metadataIndex an index of the metadata log that includes the node's registration
     */
    public synchronized void register(long metadataIndex) {
        if (ordinal == 0) {
            // A recovery from a lost majority may have shortened the metadata log.
            ordinal = 1
                    + remembered.values().stream()
                            .mapToLong(DirectoryEpoch::ordinal)
                            .reduce(Math.max(OLDEST, metadataIndex), Math::max);
        }
    }

    /** Makes a stale directory unregistered, from the next {@link #save} on. Its stale replicas must be quarantined. */
    public synchronized void unregister() {
        ordinal = 0;
    }

    /** Advances the sequences that were accepted, and makes all epochs durable. After a failure nothing has advanced. */
    public synchronized void save() throws IOException {
        Map<Integer, Long> sequences = new HashMap<>(own.sequences());
        ofPeers.keySet().forEach(peer -> sequences.putIfAbsent(peer, 0L));
        for (int peer : Set.copyOf(accepted)) {
            accepted.remove(peer);
            if (!isBefore(peer, remembered.getOrDefault(peer, DirectoryEpoch.NONE))) {
                sequences.merge(peer, 1L, Long::sum);
            }
        }
        ByteBuffer out =
                ByteBuffer.allocate(Long.BYTES + sequences.size() * PEER_BYTES).putLong(ordinal);
        sequences.forEach((peer, sequence) -> of(peer).writeTo(out.putInt(peer).putLong(sequence)));
        long startNanos = System.nanoTime();
        writingSinceNanos = OptionalLong.of(startNanos);
        try {
            file.write(out.flip());
        } finally {
            lastWriteNanos = System.nanoTime() - startNanos;
            writingSinceNanos = OptionalLong.empty();
        }
        own = new Own(ordinal, sequences);
    }

    /**
     * How long the last {@link #save} took, or the current one if that is longer. Every node saves the same file each second, busy
     * or not, so this compares their disks.
     */
    public long writeLatencyMs() {
        OptionalLong since = writingSinceNanos;
        return TimeUnit.NANOSECONDS.toMillis(
                Math.max(lastWriteNanos, since.isPresent() ? System.nanoTime() - since.getAsLong() : 0));
    }
}
