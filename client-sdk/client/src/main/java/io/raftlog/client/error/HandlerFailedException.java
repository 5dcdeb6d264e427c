package io.raftlog.client.error;

import io.raftlog.model.TopicPartition;

/** Thrown when the last attempt to handle a record has failed and there is no dead letter topic. */
public final class HandlerFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient TopicPartition topicPartition;
    private final long offset;
    private final int attempts;

    public HandlerFailedException(TopicPartition topicPartition, long offset, int attempts, Throwable cause) {
        super(
                "record " + topicPartition + "@" + offset + " failed in " + attempts + " of " + attempts + " attempts: "
                        + cause,
                cause);
        this.topicPartition = topicPartition;
        this.offset = offset;
        this.attempts = attempts;
    }

    public TopicPartition topicPartition() {
        return topicPartition;
    }

    public long offset() {
        return offset;
    }

    public int attempts() {
        return attempts;
    }
}
