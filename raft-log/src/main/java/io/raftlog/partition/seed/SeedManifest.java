package io.raftlog.partition.seed;

import io.raftlog.raft.EntryPosition;
import java.util.List;

/**
 * The list of a seed's files, which the source node sends.
 *
 * <p>Immutable.
 *
 * @param position the last Raft entry included in the checkpoint
 * @param endOffset the end offset of the batches; 0 for a seed without segments
 * @param files the checkpoint first, then the segments in the order of their offsets
 */
public record SeedManifest(EntryPosition position, long endOffset, List<SeedFile> files, Origin origin) {

    /**
     * Relates a partition's seed to the records that its receiver already has.
     *
     * @param tailOffset the offset at which the segments continue the receiver's log; 0 if they replace it
     * @param removedTombstonesEnd see {@link io.raftlog.log.RemovedTombstones}
     * @param fingerprint identifies the source's batch with the receiver's last record; 0 if it has none any more
     * @param truncatedTerm see {@link io.raftlog.partition.PartitionCheckpoint#truncatedTerm}
     */
    public record Origin(
            long logStartOffset, long tailOffset, long removedTombstonesEnd, long fingerprint, long truncatedTerm) {
        public static final Origin NONE = new Origin(0, 0, 0, 0, 0);
    }

    /** The limit on the files of one seed. It suffices for a partition of 12 TiB with the default segment size. */
    private static final int MAX_FILES = 100_000;

    public SeedManifest {
        files = List.copyOf(files);
        if (position.index() < 0 || position.term() < 0 || endOffset < 0) {
            throw new IllegalArgumentException(
                    "term " + position.term() + ", index " + position.index() + ", end offset " + endOffset);
        }
        if (files.isEmpty() || files.size() > MAX_FILES || !files.get(0).isCheckpoint()) {
            throw new IllegalArgumentException(
                    "a seed has a checkpoint and up to " + (MAX_FILES - 1) + " segments, not " + files.size() + " files"
                            + (files.isEmpty() ? "" : " beginning with " + files.get(0)));
        }
        for (int i = 1; i < files.size(); i++) {
            // Segment names have equal length, so they sort by offset. Requiring a strictly ascending order also
            // excludes duplicates.
            if (files.get(i).isCheckpoint()
                    || (i > 1 && files.get(i).name().compareTo(files.get(i - 1).name()) <= 0)) {
                throw new IllegalArgumentException(files.get(i) + " is listed after " + files.get(i - 1));
            }
        }
    }

    public SeedManifest(EntryPosition position, long endOffset, List<SeedFile> files) {
        this(position, endOffset, files, Origin.NONE);
    }

    public long totalBytes() {
        return files.stream().mapToLong(SeedFile::sizeBytes).sum();
    }
}
