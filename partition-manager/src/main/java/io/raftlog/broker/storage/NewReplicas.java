package io.raftlog.broker.storage;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.ReplicaHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which replicas of new partitions this node has opened before, so that a new replica can be distinguished from
 * one that has lost its data. Each replica is recorded in a file before it is first opened.
 *
 * <p>Confined to one thread.
 */
public final class NewReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(NewReplicas.class);
    /** {@code RLNR}: raftlog new replicas. */
    private static final int MAGIC = 0x524C4E52;

    private static final int VERSION = 1;
    private static final int ID_BYTES = 2 * Long.BYTES;

    private final ChecksummedFile file;
    /** The replicas that the file lists; null until the file is read. */
    private @Nullable Set<PartitionId> recorded;

    private final Set<PartitionId> neverOpened = new HashSet<>();
    private @Nullable IOException writeFailure;

    public NewReplicas(Disk disk, Path file) {
        this.file = new ChecksummedFile(disk, file, MAGIC, VERSION);
    }

    /**
     * Records the given replicas in the file. Must be called before any of them is opened.
     *
     * @param blank this node's replicas that, according to the metadata, have never held Raft entries. That metadata
     *     must include every change committed before this process started
     */
    public void expect(Set<PartitionId> blank) {
        try {
            record(blank);
            writeFailure = null;
        } catch (IOException e) {
            writeFailure = e;
        }
    }

    private void record(Set<PartitionId> blank) throws IOException {
        if (recorded == null) {
            Optional<Set<PartitionId>> before = read();
            if (before.isEmpty()) {
                // The file is missing or damaged, so any of these replicas may have been open before. None of them is
                // added to neverOpened.
                write(blank);
                return;
            }
            recorded = before.get();
        }
        if (!recorded.containsAll(blank)) {
            Set<PartitionId> first = new HashSet<>(blank);
            first.removeAll(recorded);
            write(blank);
            neverOpened.retainAll(blank);
            neverOpened.addAll(first);
        }
    }

    /**
     * Returns whether a replica is new or has an unknown history. The replica must have been passed to {@link #expect}.
     * It counts as new only when it is first opened, because afterwards it may have held Raft entries.
     *
     * @throws IOException if the replica could not be recorded in the file, and so must not be opened
     */
    public ReplicaHistory open(PartitionId id) throws IOException {
        if (recorded == null || !recorded.contains(id)) {
            throw new IOException("cannot record in " + file.path() + " that this replica is opened", writeFailure);
        }
        return neverOpened.remove(id) ? ReplicaHistory.NEW : ReplicaHistory.UNKNOWN;
    }

    private void write(Set<PartitionId> blank) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(blank.size() * ID_BYTES);
        for (PartitionId id : blank) {
            content.putLong(id.asUuid().getMostSignificantBits())
                    .putLong(id.asUuid().getLeastSignificantBits());
        }
        file.write(content.flip());
        recorded = Set.copyOf(blank);
    }

    /** Reads from the file which replicas this node has opened before; empty if the file is missing or damaged. */
    private Optional<Set<PartitionId>> read() throws IOException {
        try {
            return file.read(NewReplicas::decode);
        } catch (CorruptLogException e) {
            LOG.warn(
                    "cannot determine which new replicas were opened before; they vote only after their first entry",
                    e);
            return Optional.empty();
        }
    }

    /** @throws IllegalArgumentException if an id is not that of a partition */
    private static Set<PartitionId> decode(ByteBuffer ids) {
        Set<PartitionId> all = new HashSet<>();
        while (ids.remaining() >= ID_BYTES) {
            all.add(PartitionId.fromUuid(new UUID(ids.getLong(), ids.getLong())));
        }
        return all;
    }
}
