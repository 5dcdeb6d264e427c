package io.raftlog.partition;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.zip.CRC32C;

/**
 * The upper bits of a producer id, which tell to which principal it was issued. With them, a partition can refuse another user's batch even
 * before the producer's first one. A tag is no secret, because a caller cannot choose its principal.
 *
 * <pre>
 *   0 | tag, 17 bits; 0 for none | number, 46 bits
 * </pre>
 */
public final class ProducerIdTag {
    private static final int NUMBER_BITS = 46;
    private static final long MAX_TAG = Long.MAX_VALUE >> NUMBER_BITS;

    private ProducerIdTag() {}

    /** Returns the producer id with this number for a principal. */
    public static long add(long number, String principal) {
        return tagOf(principal) << NUMBER_BITS | number;
    }

    /** Returns the number that the metadata group has allocated for a producer id. */
    public static long numberOf(long producerId) {
        return producerId & ((1L << NUMBER_BITS) - 1);
    }

    /** Whether the producer id is known to be issued to another principal. */
    static boolean excludes(long producerId, String principal) {
        long tag = producerId >> NUMBER_BITS;
        return tag != 0 && tag != tagOf(principal);
    }

    private static long tagOf(String principal) {
        var crc = new CRC32C();
        crc.update(principal.getBytes(UTF_8));
        return 1 + crc.getValue() % MAX_TAG;
    }
}
