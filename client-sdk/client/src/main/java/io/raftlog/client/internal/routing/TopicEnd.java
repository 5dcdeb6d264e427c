package io.raftlog.client.internal.routing;

import io.raftlog.protocol.ErrorCode;

/** The ways in which a cached topic can cease to exist. */
public enum TopicEnd {
    DELETED,
    /** The topic was deleted, and a new topic with the same name was created. */
    CREATED_AGAIN;

    /**
     * Creates the failure for a request to the deleted topic.
     *
     * @param advice the hint to include if the topic was recreated
     */
    public Failure failure(CachedTopic topic, String advice) {
        String deleted = "topic \"" + topic.name() + "\" (" + topic.id() + ") was deleted";
        return switch (this) {
            case DELETED -> Failure.of(ErrorCode.UNKNOWN_TOPIC, deleted, "raftlog topic list");
            case CREATED_AGAIN -> Failure.of(ErrorCode.UNKNOWN_TOPIC, deleted + " and created again", advice);
        };
    }
}
