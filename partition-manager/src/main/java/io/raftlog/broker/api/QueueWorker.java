package io.raftlog.broker.api;

/**
 * The sender of a request to a queue.
 *
 * <p>Immutable.
 *
 * @param id names the holder of locks. Another user must not be able to choose the same one
 * @param view is asked before each read, so a request that waits gets no records after its ACL is deleted
 */
public record QueueWorker(String queue, String id, Protocol protocol, CallerView view) {
    public enum Protocol {
        KAFKA,
        SDK
    }
}
