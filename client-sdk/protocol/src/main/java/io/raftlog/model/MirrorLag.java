package io.raftlog.model;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * How far a mirrored topic is behind its source, according to the {@link MirrorReport reports} of its partitions.
 *
 * <p>Immutable.
 *
 * @param records the offsets that were not yet copied at the last report
 * @param lagMs records that the source has taken in this time may be missing. It grows while no mirror reports
 * @param running whether a mirror has reported on every partition within {@link #REPORT_TIMEOUT}
 * @param stopped the number of partitions that wait for an operator
 * @param problems one line for each partition that is stopped or delayed
 */
public record MirrorLag(
        String topic, String source, long records, long lagMs, boolean running, int stopped, List<String> problems) {
    public static final Duration REPORT_TIMEOUT = Duration.ofSeconds(20);

    public MirrorLag {
        problems = List.copyOf(problems);
    }

    /**
     * Sums the reports of a topic. Times are in milliseconds since 1970.
     *
     * @param source the topic's {@code mirror.source}; reports about another source are ignored
     * @param reports by partition number
     * @param createdMs the creation time of the topic, from which the lag of its first copy counts
     */
    public static MirrorLag of(
            String topic, String source, List<Optional<MirrorReport>> reports, long createdMs, long nowMs) {
        long records = 0;
        long lagMs = 0;
        boolean running = true;
        int stopped = 0;
        List<String> problems = new ArrayList<>();
        for (int partition = 0; partition < reports.size(); partition++) {
            MirrorReport report = reports.get(partition)
                    .filter(found -> found.source().equals(source))
                    .orElse(new MirrorReport(source, 0, 0, 0, 0, false, ""));
            boolean isRecent = nowMs - report.reportedMs() < REPORT_TIMEOUT.toMillis();
            long syncedMs = report.syncedMs() > 0 ? report.syncedMs() : createdMs;
            records += Math.max(0, report.sourceEnd() - report.copied());
            lagMs = Math.max(lagMs, (isRecent ? report.reportedMs() : nowMs) - syncedMs);
            running &= isRecent;
            stopped += report.needsOperator() ? 1 : 0;
            if (!report.problem().isEmpty()) {
                problems.add(topic + "/" + partition + " " + report.problem());
            }
        }
        return new MirrorLag(topic, source, records, lagMs, running, stopped, problems);
    }

    /** Whether something is not copied: no mirror runs, an operator must act, or a problem has lasted for {@link #REPORT_TIMEOUT}. */
    public boolean fails() {
        return !running || stopped > 0 || (!problems.isEmpty() && lagMs >= REPORT_TIMEOUT.toMillis());
    }

    /** One word for a table. */
    public String state() {
        return stopped > 0 ? "stopped" : !running ? "no mirror" : problems.isEmpty() ? "following" : "delayed";
    }
}
