package io.raftlog.history;

/** Thrown if the input is not a valid history. The message gives the line, the column and what was expected there. */
public final class BadHistoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long line;
    private final long column;

    BadHistoryException(long line, long column, String message) {
        super("line " + line + ", column " + column + ": " + message);
        this.line = line;
        this.column = column;
    }

    /** The line of the error, counted from 1. */
    public long line() {
        return line;
    }

    /** The column of the error, counted in characters from 1. */
    public long column() {
        return column;
    }
}
