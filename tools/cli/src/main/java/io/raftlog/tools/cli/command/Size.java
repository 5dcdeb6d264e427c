package io.raftlog.tools.cli.command;

/**
 * A size option.
 *
 * <p>Immutable.
 */
public record Size(long bytes) {
    /** @throws ArithmeticException if the size is 2 GiB or more */
    public int toInt() {
        return Math.toIntExact(bytes);
    }
}
