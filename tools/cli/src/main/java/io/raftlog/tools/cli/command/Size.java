package io.raftlog.tools.cli.command;

/**
 * The value of a size option, such as {@code 64KiB}.
 *
 * <p>Immutable.
 */
public record Size(long bytes) {
    /**
     * Returns the size as an int.
     *
     * @throws ArithmeticException if the size is 2 GiB or more
     */
    public int toInt() {
        return Math.toIntExact(bytes);
    }
}
