package io.raftlog.client.routing;

/** Receives the responses to the batches of one {@link ProduceStream}. Called on transport threads: must not block. */
public interface ProduceListener {
    /** The batch is on disk on a majority. */
    void appended(long correlationId, long baseOffset, boolean duplicate);

    void refused(long correlationId, Failure failure);

    /**
     * The stream broke, and no more responses will come. If the failure is definite, there was no connection, and
     * nothing was sent. Called at most once, as the last call.
     */
    void broken(Failure failure);
}
