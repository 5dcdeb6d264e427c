package io.raftlog.model;

import java.util.Optional;

/**
 * What a mirror last knew about one partition. The mirror commits it to the group {@value #GROUP} on the target, with the
 * source's end offset as the offset. So the lag can be read when the source or the mirror is gone. Times are in milliseconds
 * since 1970, by the mirror's clock.
 *
 * <p>Immutable.
 *
 * @param source the topic's {@code mirror.source}
 * @param copied the offset up to which the target has the source's records, exclusive
 * @param syncedMs the target has every record that the source had at this time; 0 during the first copy
 * @param stopped whether the partition is not copied until an operator acts
 * @param problem why the partition is stopped or delayed; empty if it is not
 */
public record MirrorReport(
        String source, long sourceEnd, long copied, long reportedMs, long syncedMs, boolean stopped, String problem) {
    public static final String GROUP = "raftlog-mirror";

    /** Begins the problem of a partition that is copied, while its mirror leaves out something else, such as the ACLs. */
    private static final String INCOMPLETE = "has an incomplete mirror: ";

    private static final int FIELDS = 6;
    private static final int MAX_PROBLEM_LENGTH = 1_000;

    /** Parses a committed offset of {@value #GROUP}. Empty if no mirror has written it. */
    public static Optional<MirrorReport> parse(long offset, String metadata) {
        String[] fields = metadata.split(" ", FIELDS);
        try {
            return fields.length < FIELDS
                    ? Optional.empty()
                    : Optional.of(new MirrorReport(
                            fields[0],
                            offset,
                            Long.parseLong(fields[1]),
                            Long.parseLong(fields[2]),
                            Long.parseLong(fields[3]),
                            fields[4].equals("stopped"),
                            fields[5]));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    /** This report, with what its mirror leaves out. That of a stopped partition keeps its own problem. */
    public MirrorReport withOmission(String omission) {
        return stopped || omission.isEmpty()
                ? this
                : new MirrorReport(
                        source,
                        sourceEnd,
                        copied,
                        reportedMs,
                        syncedMs,
                        false,
                        INCOMPLETE + omission + (problem.isEmpty() ? "" : ". It " + problem));
    }

    /** Whether the partition, or something else of its mirror, is not copied until an operator acts. */
    public boolean needsOperator() {
        return stopped || problem.startsWith(INCOMPLETE);
    }

    /** The metadata of the committed offset. */
    public String metadata() {
        return "%s %s %s %s %s %s"
                .formatted(
                        source,
                        copied,
                        reportedMs,
                        syncedMs,
                        stopped ? "stopped" : "running",
                        problem.substring(0, Math.min(problem.length(), MAX_PROBLEM_LENGTH)));
    }
}
