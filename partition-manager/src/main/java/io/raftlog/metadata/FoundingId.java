package io.raftlog.metadata;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.raftlog.protocol.ByteStrings;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Optional;
import java.util.UUID;

/**
 * The identity of one founding of a cluster. The cluster's name can be used again, but this id cannot, because it is a hash of
 * random directory ids. It is a UUID of version 7 (RFC 9562), and so has the time of the founding. A cluster from before cluster
 * level 3 gets a UUID of version 3, without a time.
 *
 * <p>Immutable.
 */
public record FoundingId(UUID uuid) {
    /** The cluster level from which the metadata has a founding id. */
    static final int LEVEL = 3;

    private static final int TIME_ORDERED = 7;
    private static final int TIME_SHIFT = 16;

    /** Returns an id for a new data directory. It has the time, from which {@link #of} takes that of the founding. */
    public static UUID newDirectoryId(Instant now) {
        UUID random = UUID.randomUUID();
        return timeOrdered(now.toEpochMilli(), random.getMostSignificantBits(), random.getLeastSignificantBits());
    }

    /** The id of the founding by these directories. Each founder computes it, and gets another one if any directory was replaced. */
    public static FoundingId of(Collection<UUID> founders) {
        ByteBuffer hash = ByteBuffer.wrap(Hashing.sha256()
                .hashUnencodedChars(founders.stream().sorted().toList().toString())
                .asBytes());
        long newest = founders.stream().mapToLong(FoundingId::millisOf).max().orElseThrow();
        return new FoundingId(timeOrdered(newest, hash.getLong(), hash.getLong()));
    }

    /** The id for a cluster that has none yet. It is not random, so that restored snapshots of the cluster get the same one again. */
    public static FoundingId ofExisting(MetadataImage image) {
        UUID directory = image.nodes().firstEntry().getValue().directoryId();
        return new FoundingId(UUID.nameUUIDFromBytes(ByteStrings.of(directory).toByteArray()));
    }

    /** @throws IllegalArgumentException if the field is neither empty nor a UUID */
    static Optional<FoundingId> fromProto(ByteString field) {
        return field.isEmpty() ? Optional.empty() : Optional.of(new FoundingId(ByteStrings.uuid(field)));
    }

    /** When the cluster was founded; empty if it began without an id, so that some of its directories may still have none. */
    public Optional<Instant> foundedAt() {
        return uuid.version() == TIME_ORDERED ? Optional.of(Instant.ofEpochMilli(millisOf(uuid))) : Optional.empty();
    }

    private static long millisOf(UUID id) {
        return id.version() == TIME_ORDERED ? id.getMostSignificantBits() >>> TIME_SHIFT : 0;
    }

    private static UUID timeOrdered(long millis, long high, long low) {
        return new UUID(millis << TIME_SHIFT | TIME_ORDERED << 12 | (high & 0xFFF), Long.MIN_VALUE | low >>> 2);
    }

    /** Says when a cluster with this id, or without one, was founded. */
    public static String describe(Optional<FoundingId> id) {
        return id.flatMap(FoundingId::foundedAt)
                .map(time -> "founded at " + time.truncatedTo(ChronoUnit.SECONDS))
                .orElse("founded before raftlog 0.11.0");
    }
}
