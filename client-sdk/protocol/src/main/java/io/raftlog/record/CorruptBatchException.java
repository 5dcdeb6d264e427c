package io.raftlog.record;

/**
 * Thrown when bytes are not a valid record batch, because they are truncated, damaged, or encoded wrongly. The message
 * names the value that was read and the rule that it breaks.
 *
 * <p>Unchecked, because iterators throw it, too. Immutable.
 */
public class CorruptBatchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public CorruptBatchException(String message) {
        super(message);
    }

    public CorruptBatchException(String message, Throwable cause) {
        super(message, cause);
    }
}
