package io.raftlog.client.internal.routing;

/** Receives the responses of one {@link ProduceStream}. The methods run on transport threads and must not block. */
public interface ProduceListener {
    /** Called when the batch has been committed. */
    void appended(long correlationId, long baseOffset, boolean duplicate);

    void refused(long correlationId, Failure failure);

    /**
     * Called when the stream has failed. This is the last call, and it is made at most once. The outcome of the failure
     * is known only if no connection was established, so that nothing was sent.
     */
    void broken(Failure failure);
}
