package io.raftlog.log.remote;

import com.google.common.hash.Hashing;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.partition.v1.StoredRemoteIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Divides a {@link RemoteSegment} into parts, which are downloaded and checked one at a time.
 *
 * <p>Immutable.
 *
 * @param aborted the aborted transactions with records in the segment, in the order of their markers
 */
record RemoteIndex(List<Part> parts, List<AbortedTransaction> aborted) {
    /** The heap bytes of a part or a transaction. */
    private static final int ENTRY_BYTES = 64;

    /**
     * Whole batches of about 1 MiB, or one larger batch.
     *
     * @param baseOffset inclusive. The first batch of a segment may begin before it
     * @param nextOffset exclusive
     * @param maxTimestamp of its records; -1 if none has one
     * @param crc CRC-32C of all bytes. Unlike that of a batch, it covers offsets and leader epochs
     */
    record Part(long baseOffset, long nextOffset, int position, int sizeBytes, long maxTimestamp, int crc) {}

    /** @param bytes must match the {@linkplain RemoteSegment#hash hash} of the segment */
    static RemoteIndex decode(byte[] bytes, long baseOffset) throws IOException {
        StoredRemoteIndex stored = StoredRemoteIndex.parseFrom(bytes);
        List<Part> parts = new ArrayList<>();
        long offset = baseOffset;
        int position = 0;
        for (StoredRemoteIndex.Part part : stored.getPartsList()) {
            parts.add(new Part(
                    offset,
                    part.getNextOffset(),
                    position,
                    part.getSizeBytes(),
                    part.getMaxTimestamp(),
                    part.getCrc32C()));
            offset = part.getNextOffset();
            position += part.getSizeBytes();
        }
        return new RemoteIndex(
                parts,
                stored.getAbortedList().stream()
                        .map(each -> new AbortedTransaction(
                                each.getProducerId(),
                                each.getFirstOffset(),
                                each.getLastOffset(),
                                each.getLastStableOffset()))
                        .toList());
    }

    byte[] encode() {
        var stored = StoredRemoteIndex.newBuilder();
        parts.forEach(part -> stored.addPartsBuilder()
                .setNextOffset(part.nextOffset())
                .setSizeBytes(part.sizeBytes())
                .setMaxTimestamp(part.maxTimestamp())
                .setCrc32C(part.crc()));
        aborted.forEach(each -> stored.addAbortedBuilder()
                .setProducerId(each.producerId())
                .setFirstOffset(each.firstOffset())
                .setLastOffset(each.lastOffset())
                .setLastStableOffset(each.lastStableOffset()));
        return stored.build().toByteArray();
    }

    static long hashOf(byte[] encoded) {
        return Hashing.sha256().hashBytes(encoded).asLong();
    }

    int heapBytes() {
        return ENTRY_BYTES * (parts.size() + aborted.size());
    }

    /** The parts with offsets from {@code from}, inclusive, to {@code to}, exclusive. */
    List<Part> within(long from, long to) {
        return parts.stream()
                .filter(part -> part.nextOffset() > from && part.baseOffset() < to)
                .toList();
    }

    /** The aborted transactions that overlap the offsets from {@code from}, inclusive, to {@code to}, exclusive. */
    List<AbortedTransaction> abortedIn(long from, long to) {
        return aborted.stream()
                .filter(each -> each.lastOffset() >= from && each.firstOffset() < to)
                .toList();
    }
}
