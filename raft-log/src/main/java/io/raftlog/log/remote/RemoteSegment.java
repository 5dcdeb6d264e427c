package io.raftlog.log.remote;

import io.raftlog.partition.v1.StoredRemoteSegment;
import java.util.Locale;

/**
 * A range of committed batches in the bucket. Its bounds are independent of any replica's segment files.
 *
 * <p>Immutable.
 *
 * @param baseOffset the first offset, inclusive. The first batch may begin before it
 * @param endOffset exclusive
 * @param objectEndOffset the offset after the object's last batch. It exceeds {@code endOffset} only if the log ends there, or was cut there
 * @param firstEpoch the leader epoch of the first batch
 * @param firstTimestamp of the first batch that has one; -1 if none has
 * @param maxTimestamp the largest timestamp or, if no batch has one, the time of the upload
 * @param generation counts the recoveries from a lost majority before the upload
 * @param hash of the {@link RemoteIndex}, whose CRCs cover the batches
 */
public record RemoteSegment(
        long baseOffset,
        long endOffset,
        long objectEndOffset,
        int sizeBytes,
        int firstEpoch,
        long firstTimestamp,
        long maxTimestamp,
        int generation,
        long hash) {

    public RemoteSegment {
        if (baseOffset < 0 || endOffset <= baseOffset || objectEndOffset < endOffset || sizeBytes <= 0) {
            throw new IllegalArgumentException(
                    "a remote segment of " + sizeBytes + " bytes from offset " + baseOffset + " to " + endOffset);
        }
    }

    public static RemoteSegment of(StoredRemoteSegment stored) {
        return new RemoteSegment(
                stored.getBaseOffset(),
                stored.getEndOffset(),
                stored.getObjectEndOffset(),
                stored.getSizeBytes(),
                stored.getFirstEpoch(),
                stored.getFirstTimestamp(),
                stored.getMaxTimestamp(),
                stored.getGeneration(),
                stored.getHash());
    }

    public StoredRemoteSegment toProto() {
        return StoredRemoteSegment.newBuilder()
                .setBaseOffset(baseOffset)
                .setEndOffset(endOffset)
                .setObjectEndOffset(objectEndOffset)
                .setSizeBytes(sizeBytes)
                .setFirstEpoch(firstEpoch)
                .setFirstTimestamp(firstTimestamp)
                .setMaxTimestamp(maxTimestamp)
                .setGeneration(generation)
                .setHash(hash)
                .build();
    }

    /** The part below an offset, which must be above the base offset. */
    RemoteSegment below(long offset) {
        return endingAt(Math.min(endOffset, offset));
    }

    /** Undoes {@link #below}. */
    RemoteSegment whole() {
        return endingAt(objectEndOffset);
    }

    private RemoteSegment endingAt(long offset) {
        return new RemoteSegment(
                baseOffset,
                offset,
                objectEndOffset,
                sizeBytes,
                firstEpoch,
                firstTimestamp,
                maxTimestamp,
                generation,
                hash);
    }

    /** Estimates the timestamp of a record, as if the records were spread evenly. */
    public long timestampNear(long offset) {
        double share = (double) (offset - baseOffset) / (objectEndOffset - baseOffset);
        return firstTimestamp < 0 ? maxTimestamp : firstTimestamp + (long) (share * (maxTimestamp - firstTimestamp));
    }

    /** The key of its two objects, without the prefix of the partition and without a suffix. */
    String name() {
        return String.format(Locale.ROOT, "%020d-%020d-%d-%016x", baseOffset, objectEndOffset, generation, hash);
    }
}
