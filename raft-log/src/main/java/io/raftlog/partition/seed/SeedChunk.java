package io.raftlog.partition.seed;

import java.nio.ByteBuffer;

/**
 * A chunk of a seed file that is being transferred.
 *
 * @param position the byte position of the chunk in the file
 * @param bytes the chunk's content, which must not change
 * @param crc CRC-32C of {@code bytes}
 * @param last whether this is the end of the file
 * @param fileCrc for the last chunk: CRC-32C of the whole file; otherwise 0
 */
public record SeedChunk(long position, ByteBuffer bytes, int crc, boolean last, int fileCrc) {}
