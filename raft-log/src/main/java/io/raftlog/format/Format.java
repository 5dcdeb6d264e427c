package io.raftlog.format;

import java.util.List;
import java.util.Locale;

/**
 * The formats that nodes store and replicate, with their version at each cluster level.
 *
 * <p>To change a format, add a version for the unreleased {@link #NEWEST_LEVEL} to the format's constant. Write the new
 * layout only {@linkplain #at at} that level, and keep reading the old layouts.
 */
public enum Format {
    /** A command in the Raft log of the metadata group, see {@code metadata.proto}. */
    METADATA_COMMAND(1),
    /**
     * A snapshot of the metadata, both as a file and as sent to another node. Every level gives it a new version, because
     * an older node takes an unknown level in a file of a known version for damage, and quarantines the metadata.
     */
    METADATA_SNAPSHOT(1, 2, 3),
    /** A command in the Raft log of a partition. Version 2 may raise the level of its queues, truncate, and change remote segments. */
    PARTITION_COMMAND(1, 2),
    /** The checkpoint of a partition, as a file and in a seed. Version 2 may have packed queues and remote segments. */
    PARTITION_CHECKPOINT(1, 2);

    /** The highest level that this build can read and write. */
    public static final int NEWEST_LEVEL = 3;

    @SuppressWarnings("ImmutableEnumChecker") // List.of returns an immutable list.
    private final List<Integer> byLevel;

    /**
     * @param byLevel the format's version at each level, from level 1 on; the last version also holds for later levels
     */
    Format(Integer... byLevel) {
        this.byLevel = List.of(byLevel);
    }

    /**
     * Returns the newest version that may be written at this cluster level. Levels above {@link #NEWEST_LEVEL} exist only in
     * tests of the refusal of newer formats, and each increments the version by one.
     */
    public int at(int level) {
        return byLevel.get(Math.min(level, byLevel.size()) - 1) + Math.max(0, level - NEWEST_LEVEL);
    }

    /** The newest version of the format that this build reads. */
    public int newest() {
        return at(NEWEST_LEVEL);
    }

    /** Throws if a command has a format that this version does not know: a replica must not guess what it means. */
    public void requireKnown(int format) {
        if (format > newest()) {
            throw new NewerCommandException(label() + " of format " + format
                    + ", this version understands formats up to " + newest() + ": upgrade this node");
        }
    }

    private String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
