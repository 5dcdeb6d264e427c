package io.raftlog.partition.seed;

import java.util.regex.Pattern;

/**
 * A file of a seed: the checkpoint, or a segment up to the checkpoint's offset. The name and size come from another
 * node, so they are validated.
 *
 * <p>Immutable.
 *
 * @param lastModifiedMs the age of records without timestamps, for retention; not positive if it is unknown
 */
public record SeedFile(String name, long sizeBytes, long lastModifiedMs) {
    /** File name of the checkpoint in a replica's directory. */
    public static final String CHECKPOINT = "checkpoint";

    private static final Pattern LOG = Pattern.compile("[0-9]{20}\\.log");
    /**
     * The maximum size of a segment file. It also applies to the checkpoint file, which grows with the number of
     * producers.
     */
    private static final long MAX_BYTES = Integer.MAX_VALUE;

    public SeedFile {
        if (!name.equals(CHECKPOINT) && !LOG.matcher(name).matches()) {
            throw new IllegalArgumentException("\"" + name + "\" is not a file of a replica");
        }
        if (sizeBytes < 0 || sizeBytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "invalid size of " + name + ": " + sizeBytes + " bytes is not in 0.." + MAX_BYTES);
        }
    }

    public SeedFile(String name, long sizeBytes) {
        this(name, sizeBytes, 0);
    }

    boolean isCheckpoint() {
        return name.equals(CHECKPOINT);
    }
}
