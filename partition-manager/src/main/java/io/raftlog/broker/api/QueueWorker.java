package io.raftlog.broker.api;

import io.raftlog.partition.queue.Worker;

/**
 * The sender of a request to a queue.
 *
 * <p>Immutable.
 *
 * @param member is the same on every node. Another user must not be able to choose the same one
 * @param connection is empty if the worker's locks outlive its connection. It has no space
 * @param view is asked before each read, so a request that waits gets no records after its ACL is deleted
 */
public record QueueWorker(String queue, String member, String connection, Protocol protocol, CallerView view) {
    public enum Protocol {
        KAFKA,
        SDK
    }

    /** Names the holder of locks. */
    public String id() {
        return connection + " " + member;
    }

    Worker holder() {
        return new Worker(id(), /* sessionBound= */ protocol == Protocol.KAFKA);
    }

    MemberReservations.Member key() {
        return new MemberReservations.Member(queue, member);
    }

    /** The member of an {@link #id}. */
    static String memberOf(String id) {
        return id.substring(id.indexOf(' ') + 1);
    }
}
