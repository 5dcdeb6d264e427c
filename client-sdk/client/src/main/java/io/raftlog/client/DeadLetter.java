package io.raftlog.client;

/**
 * The header names of dead letter records. A dead letter has the key, value, timestamp and headers of the failed
 * record, followed by these headers, which describe its origin and the failure.
 */
public final class DeadLetter {
    public static final String TOPIC = "raftlog.dead-letter.topic";
    public static final String PARTITION = "raftlog.dead-letter.partition";
    public static final String OFFSET = "raftlog.dead-letter.offset";
    public static final String GROUP = "raftlog.dead-letter.group";
    public static final String ATTEMPTS = "raftlog.dead-letter.attempts";
    /** The class and message of the handler's last exception. */
    public static final String REASON = "raftlog.dead-letter.reason";

    private DeadLetter() {}
}
