package io.raftlog.partition;

/**
 * Where the records of a replica are.
 *
 * <p>Immutable.
 *
 * @param tiered whether the topic uses remote storage
 * @param localStartOffset the first offset that the replica has on its disk, and at least the log start offset
 * @param remoteEndOffset the offset after the last record in the bucket; 0 if it has none
 * @param pendingBytes the sealed segments that are not uploaded yet
 */
public record RemoteStatus(
        boolean tiered, long localStartOffset, long remoteEndOffset, long remoteBytes, long pendingBytes) {
    public static final RemoteStatus NONE = new RemoteStatus(false, 0, 0, 0, 0);
}
