package io.raftlog.tools.cli.command;

/**
 * A size option.
 *
 * <p>Immutable.
 */
public record Size(long bytes) {
    /** @throws ArithmeticException beyond 2 GiB */
    public int toInt() {
        return Math.toIntExact(bytes);
    }
}
