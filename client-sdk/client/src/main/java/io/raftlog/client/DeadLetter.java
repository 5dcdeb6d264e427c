package io.raftlog.client;

/**
 * The record that is written to a dead letter topic: key, value, timestamp and headers of the failed record, followed
 * by headers that say where it came from and why it failed.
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
