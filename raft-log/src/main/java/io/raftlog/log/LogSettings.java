package io.raftlog.log;

/**
 * The segment size and index density of a partition log.
 *
 * <p>Immutable.
 *
 * @param segmentBytes an append that would make the active segment larger than this starts a new one
 * @param indexIntervalBytes bytes of log between two index entries
 */
public record LogSettings(int segmentBytes, int indexIntervalBytes) {
    public LogSettings {
        if (segmentBytes <= 0 || indexIntervalBytes <= 0) {
            throw new IllegalArgumentException("segmentBytes " + segmentBytes + " and indexIntervalBytes "
                    + indexIntervalBytes + " must be positive");
        }
    }
}
