package io.raftlog.docs;

/**
 * Normalizes the output of a command by masking what differs from run to run: process ids, ports, times, durations,
 * cluster ids, passwords and sizes on disk. Offsets, exit codes, error codes and the counts of lost records are not masked.
 */
final class Printed {
    private static final String DURATION = "\\d+m \\d+s|[\\d,]+(\\.\\d+)? m?s\\b";

    private static final String FAULT = "(?:and )?(?:(?:restart|kill -9|pause) of node \\d"
            + "|node \\d (?:delayed by \\d+ to TIME|cut off both ways, bytes \\w+|cannot (?:send|receive), bytes \\w+|cut off for \\d+ of every TIME))";

    private Printed() {}

    static String shape(String printed) {
        return printed.replaceAll("pid \\d+", "pid P")
                .replaceAll("127\\.0\\.0\\.1:\\d+", "ADDRESS")
                .replaceAll("\\d{4}-\\d\\d-\\d\\dT[\\d:]+Z", "DATE")
                .replaceAll("local-\\p{XDigit}{8}", "CLUSTER")
                .replaceAll("(?m)^password: \\S{24}", "password: GENERATED")
                // The README produces the sources, whose number of lines changes.
                .replaceAll("produced \\d{3},\\d{3} records", "produced OVER 100,000 records")
                .replaceAll(DURATION, "TIME")
                .replaceAll("\\b\\d+(\\.\\d+)? [KM]?B\\b", "SIZE")
                // The order of the nodes and the metadata leader are random.
                .replaceAll("node \\d(?= +pid)", "node N")
                .replaceAll(" +leader of metadata", "")
                .replaceAll(" {2,}", "  ")
                .strip();
    }

    /** Like {@link #shape}, but also masks the demo's non-zero counts. */
    static String demoShape(String printed) {
        return shape(printed)
                .replaceAll(" · [\\d,]+ of them by a retry, recognised and written once", "")
                .replaceAll("node \\d", "node N")
                .replaceAll("partitions? [\\d,]+(?= for|\n)", "partition N")
                .replaceAll("\\b[1-9][\\d,]*\\b", "N");
    }

    /** Like {@link #shape}, but also masks the faults and counts in the output of {@code raftlog verify}. */
    static String verificationShape(String printed) {
        return shape(printed)
                .replaceAll("(?m)^ +", "")
                .replaceAll("(?:TIME  " + FAULT + "\n)+", "TIME FAULT\n")
                .replaceAll("(?m)^faults .*$", "faults KINDS")
                .replaceAll("(?m)^report .*$", "report FOLDER")
                .replaceAll("\\b\\d[\\d,]*(?= (?:acknowledged|unknown|refused|records read))", "N");
    }
}
