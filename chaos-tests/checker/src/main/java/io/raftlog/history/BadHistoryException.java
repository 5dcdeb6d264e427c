package io.raftlog.history;

/** Thrown if the input is not a valid history. The message gives the line, the column and what was expected there. */
public final class BadHistoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    BadHistoryException(long line, long column, String message) {
        super("line " + line + ", column " + column + ": " + message);
    }
}
