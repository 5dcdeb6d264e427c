package io.raftlog.broker.group.hosted;

/** Thrown when a record of the group log cannot be loaded. The group coordinator cannot start with that log. */
final class CorruptGroupLogException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * @param offset the record's offset in the group log
     * @param reason what the Kafka library has thrown. Only its message is kept, because the library reports invalid
     *     records with exceptions that otherwise indicate a bug, such as {@link IllegalStateException}
     */
    CorruptGroupLogException(long offset, String problem, RuntimeException reason) {
        super("the record at offset " + offset + " of the log of consumer groups " + problem + ": "
                + reason.getMessage());
    }
}
