package io.raftlog.broker.storage;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.log.disk.Disk;
import io.raftlog.metadata.FoundingId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The founding of the cluster that this node's data directory belongs to. Nodes of different foundings exchange no messages.
 *
 * <p>A directory without a {@link FoundingId} is either new, and takes the first id that it meets, or <i>used</i>: it has the
 * state of a cluster from before cluster level 3. That one takes only an id that such a cluster can have. An id never changes.
 *
 * <p>Thread-safe. The lock only orders the writes of the file.
 */
public final class Founding {
    private static final Logger LOG = LoggerFactory.getLogger(Founding.class);

    /** {@code RLFD}: raftlog founding. */
    private static final int MAGIC = 0x524C4644;

    private static final int VERSION = 1;

    /** Several times the interval at which a node calls the nodes that it knows. */
    private static final Duration CONFLICT_EXPIRY = Duration.ofSeconds(10);

    /** A caller can claim any node id. */
    private static final int MAX_CONFLICTS = 200;

    private final int nodeId;
    private final MirroredFile file;
    private final BooleanSupplier used;

    /** The nodes of other foundings that this node has met lately, with their founding. */
    private final Map<Integer, Optional<FoundingId>> conflicts;

    private volatile Optional<FoundingId> id = Optional.empty();
    private volatile boolean metUsedNode;

    /** @param used whether the directory has any state of a cluster */
    public Founding(int nodeId, Disk disk, Path directory, BooleanSupplier used, Ticker ticker) {
        this.nodeId = nodeId;
        this.file = new MirroredFile(disk, directory.resolve("founding"), MAGIC, VERSION);
        this.used = used;
        this.conflicts = CacheBuilder.newBuilder()
                .ticker(ticker)
                .expireAfterWrite(CONFLICT_EXPIRY)
                .maximumSize(MAX_CONFLICTS)
                .<Integer, Optional<FoundingId>>build()
                .asMap();
        try {
            id = file.read().map(bytes -> new FoundingId(ByteStrings.uuid(ByteString.copyFrom(bytes))));
        } catch (IOException e) {
            LOG.warn("cannot read {}; the node takes the id from its metadata: {}", file.path(), e.toString());
        }
    }

    /** Never blocks. */
    public Optional<FoundingId> id() {
        return id;
    }

    /** Whether this node belongs to a cluster that has no id yet, or has been in contact with one. */
    public boolean knowsClusterWithoutId() {
        return id.isEmpty() && (metUsedNode || used.getAsBoolean());
    }

    /** Gives the directory this id durably, unless it belongs to another founding. Returns whether it has the id now. */
    public synchronized boolean adopt(FoundingId offered) throws IOException {
        if (id.isEmpty() && !used.getAsBoolean()) {
            file.write(bytesOf(offered));
            set(offered);
        } else if (offered.foundedAt().isEmpty()) {
            adoptOwn(offered);
        }
        return id.equals(Optional.of(offered));
    }

    /** Gives a used directory the id of its own cluster, which its metadata names even if the directory has lost the file. */
    public synchronized void adoptOwn(FoundingId own) {
        if (id.isEmpty()) {
            try {
                file.write(bytesOf(own));
            } catch (IOException e) {
                // A node must be able to run on a full disk.
                LOG.warn("{} could not be written; the next start tries again: {}", file.path(), e.toString());
            }
            set(own);
        }
    }

    private static ByteBuffer bytesOf(FoundingId founding) {
        return ByteStrings.of(founding.uuid()).asReadOnlyByteBuffer();
    }

    private void set(FoundingId next) {
        id = Optional.of(next);
        LOG.info("node {} belongs to the cluster {}, {}", nodeId, next.uuid(), FoundingId.describe(id));
    }

    /**
     * Compares the founding of another node with this one, and returns why that node is refused. Blocks while it adopts an id.
     *
     * @param peerUsed whether the peer, if it has no id, is known to be used. Otherwise it decides itself, when it sees this id
     */
    public Optional<String> meet(int peer, Optional<FoundingId> theirs, boolean peerUsed) throws IOException {
        if (theirs.isEmpty() && !peerUsed) {
            return Optional.empty();
        }
        if (theirs.isEmpty()) {
            metUsedNode = true;
        }
        if (theirs.isPresent()
                ? adopt(theirs.get())
                : id.flatMap(FoundingId::foundedAt).isEmpty()) {
            conflicts.remove(peer);
            return Optional.empty();
        }
        conflicts.put(peer, theirs);
        return Optional.of("it belongs to another cluster of the same name, " + FoundingId.describe(theirs));
    }

    /** The number of nodes of earlier foundings that this node has met lately. */
    public long olderNodes() {
        return conflicts.values().stream()
                .filter(theirs -> timeOf(theirs).isBefore(timeOf(id)))
                .count();
    }

    private static Instant timeOf(Optional<FoundingId> founding) {
        return founding.flatMap(FoundingId::foundedAt).orElse(Instant.MIN);
    }

    public List<StatusNotice> notices() {
        Map<Optional<FoundingId>, List<Integer>> nodes = new TreeMap<>(conflicts)
                .entrySet().stream()
                        .collect(Collectors.groupingBy(
                                Map.Entry::getValue, Collectors.mapping(Map.Entry::getKey, Collectors.toList())));
        return nodes.entrySet().stream()
                .map(other -> new StatusNotice(
                        ErrorCode.OTHER_FOUNDING,
                        "two clusters have the same name: node " + nodeId + " belongs to one " + FoundingId.describe(id)
                                + ", and nodes " + other.getValue() + " to one " + FoundingId.describe(other.getKey()),
                        "stop the nodes of the cluster that you do not want, and start them with their real data.dir or"
                                + " an empty one; see docs/how-to/troubleshooting.md, \"Two clusters with one name\"",
                        Severity.PROBLEM))
                .toList();
    }
}
