package io.raftlog.log;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The paths of a segment's files. As in Kafka, each is named after the base offset, padded to twenty digits.
 *
 * <p>Immutable.
 */
public record SegmentFiles(Path directory, long baseOffset) {
    private static final int DIGITS = 20;
    private static final Pattern LOG = Pattern.compile("(\\d{20})\\.log");
    private static final Pattern INDEX = Pattern.compile("(\\d{20})\\.(?:index|timeindex|txnindex|checksum)");
    private static final Pattern SWAPPED = Pattern.compile("(\\d{20})\\.log\\.swap");
    private static final String TEMPORARY = ".tmp";
    private static final String CLEANED = ".log.cleaned";
    private static final String SWAP = ".log.swap";

    public Path log() {
        return named(".log");
    }

    Path offsetIndex() {
        return named(".index");
    }

    /** Name of a cleaned log file while it is being written. */
    public Path cleaned() {
        return named(CLEANED);
    }

    /**
     * The name that a cleaned log file has once it is complete. It keeps this name until the segments that it replaces
     * are deleted.
     */
    Path swap() {
        return named(SWAP);
    }

    Path timeIndex() {
        return named(".timeindex");
    }

    Path transactionIndex() {
        return named(".txnindex");
    }

    /** The file of the {@link IndexChecksum}. */
    Path checksum() {
        return named(".checksum");
    }

    /** Whether this is the segment's log file or one of its indexes. */
    boolean includes(Path file) {
        return file.toString().startsWith(named(".").toString());
    }

    private Path named(String suffix) {
        // String.format would be slow for each read, and would use the digits of the default locale.
        String digits = Long.toString(baseOffset);
        return directory.resolve("0".repeat(DIGITS - digits.length()) + digits + suffix);
    }

    static boolean isTemporary(String name) {
        return name.endsWith(TEMPORARY) || name.endsWith(CLEANED);
    }

    /**
     * Parses the base offset from the name of a swap file: a log file that compaction has fully written, but not yet
     * renamed to replace the original. Empty for other files.
     */
    static Optional<Long> baseOfSwap(String name) {
        return baseIn(SWAPPED.matcher(name));
    }

    /** The base offset in the name of a log file; empty for other files. */
    static Optional<Long> baseOfLog(String name) {
        return baseIn(LOG.matcher(name));
    }

    /** The base offset in the name of an index file of any kind, or of their checksum; empty for other files. */
    static Optional<Long> baseOfIndex(String name) {
        return baseIn(INDEX.matcher(name));
    }

    private static Optional<Long> baseIn(Matcher name) {
        if (!name.matches()) {
            return Optional.empty();
        }
        try {
            return Optional.of(Long.parseLong(name.group(1)));
        } catch (NumberFormatException e) {
            // The name's twenty digits overflow a long, so it is not a segment's file.
            return Optional.empty();
        }
    }
}
