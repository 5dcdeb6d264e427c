package io.raftlog.client;

/**
 * The header names of dead letter records. A dead letter has the key, value and headers of the failed record, followed by these
 * headers, which describe its origin and the failure. Its timestamp is the time of the failure, so its topic's retention counts from
 * there.
 */
public final class DeadLetter {
    public static final String TOPIC = "raftlog.dead-letter.topic";
    public static final String PARTITION = "raftlog.dead-letter.partition";
    public static final String OFFSET = "raftlog.dead-letter.offset";
    /** The timestamp of the failed record, in milliseconds since 1970. */
    public static final String TIMESTAMP = "raftlog.dead-letter.timestamp";

    public static final String GROUP = "raftlog.dead-letter.group";
    public static final String ATTEMPTS = "raftlog.dead-letter.attempts";
    /** The class and message of the handler's last exception. */
    public static final String REASON = "raftlog.dead-letter.reason";

    private DeadLetter() {}
}
