package io.raftlog.partition.seed;

import java.nio.ByteBuffer;

/**
 * Part of a file in transfer.
 *
 * @param position position in the file
 * @param bytes the chunk's content, which must not change
 * @param crc CRC-32C of {@code bytes}
 * @param last whether this is the end of the file
 * @param fileCrc for the last chunk: CRC-32C of the whole file; otherwise 0
 */
public record SeedChunk(long position, ByteBuffer bytes, int crc, boolean last, int fileCrc) {}
