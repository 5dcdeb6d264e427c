package io.raftlog.metadata;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The replicated log in which the group coordinator stores its records. It is used on the leader of the metadata group.
 *
 * <p>Thread-safe.
 */
public interface GroupLog {
    /**
     * Starts a new epoch, which fences all earlier epochs, and returns the log as of that moment. Fails if this node is
     * not the leader. The epoch may have started despite a failure, which is harmless.
     */
    CompletableFuture<GroupLogImage> open();

    /**
     * Appends at {@code baseOffset} in the epoch that {@link #open} started. Completes with the end offset once a
     * majority has the records on disk and this node has applied them. Appends by one thread keep their order. After
     * {@link GroupLogRefusedException} the records were not appended and never will be; after any other failure the
     * outcome is unknown.
     */
    CompletableFuture<Long> append(long epoch, long baseOffset, List<GroupRecord> records);

    /** The Raft term of this leadership. Unlike the epoch, it also rises across a recovery from a lost majority. */
    long term();

    /** Completes once a quorum has confirmed that this node is the leader, and fails otherwise. */
    CompletableFuture<Void> confirmLeadership();
}
