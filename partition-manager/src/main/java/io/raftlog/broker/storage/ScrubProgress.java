package io.raftlog.broker.storage;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far the scrub of one replica has come. Times are milliseconds since 1970.
 *
 * <p>Immutable.
 *
 * @param checkedMs all of the replica's data was checked or written after this time
 * @param passBeganMs when the pass in progress began
 * @param offset where that pass continues; {@link #NONE} if there is none
 * @param damagedOffset the first offset with known damage, which is checked first after a restart; {@link #NONE} if there is none
 */
record ScrubProgress(long checkedMs, long passBeganMs, long offset, long damagedOffset) {

    static final long NONE = -1;

    private static final Logger LOG = LoggerFactory.getLogger(ScrubProgress.class);

    /** The ASCII bytes {@code RLSC}. */
    private static final int MAGIC = 0x524C5343;

    private static final int VERSION = 1;
    private static final int ENTRY_BYTES = 6 * Long.BYTES;

    static ScrubProgress of(long checkedMs) {
        return new ScrubProgress(checkedMs, checkedMs, NONE, NONE);
    }

    boolean inProgress() {
        return offset != NONE;
    }

    ScrubProgress begin(long nowMs) {
        return new ScrubProgress(checkedMs, nowMs, 0, damagedOffset);
    }

    ScrubProgress at(long next) {
        return new ScrubProgress(checkedMs, passBeganMs, next, damagedOffset);
    }

    ScrubProgress finish() {
        return new ScrubProgress(passBeganMs, passBeganMs, NONE, damagedOffset);
    }

    ScrubProgress damagedAt(long first) {
        return new ScrubProgress(checkedMs, passBeganMs, offset, first);
    }

    /** Reads the progress of all replicas, by their Raft groups. Without the file, the scrub only starts over. */
    static Map<UUID, ScrubProgress> read(Disk disk, Path file) {
        try {
            return fileAt(disk, file).read(ScrubProgress::decode).orElseGet(HashMap::new);
        } catch (IOException e) {
            LOG.warn("the scrub starts over, because its progress cannot be read: {}", e.toString());
            return new HashMap<>();
        }
    }

    private static Map<UUID, ScrubProgress> decode(ByteBuffer bytes) {
        Map<UUID, ScrubProgress> all = new HashMap<>();
        while (bytes.hasRemaining()) {
            all.put(
                    new UUID(bytes.getLong(), bytes.getLong()),
                    new ScrubProgress(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong()));
        }
        return all;
    }

    /** Replaces the file, durably. */
    static void write(Disk disk, Path file, Map<UUID, ScrubProgress> all) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(all.size() * ENTRY_BYTES);
        all.forEach((group, progress) -> bytes.putLong(group.getMostSignificantBits())
                .putLong(group.getLeastSignificantBits())
                .putLong(progress.checkedMs)
                .putLong(progress.passBeganMs)
                .putLong(progress.offset)
                .putLong(progress.damagedOffset));
        fileAt(disk, file).write(bytes.flip());
    }

    private static ChecksummedFile fileAt(Disk disk, Path file) {
        return new ChecksummedFile(disk, file, MAGIC, VERSION);
    }
}
