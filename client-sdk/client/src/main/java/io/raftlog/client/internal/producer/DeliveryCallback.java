package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.Failure;

/** Receives the outcome of a record exactly once. The methods run on the sender's event loop and must not block. */
public interface DeliveryCallback {
    /** Called when the record has been committed at the given offset. */
    void appended(long offset, boolean duplicate);

    /** Called when delivery has failed. Unless the failure is definite, the record may have been written. */
    void failed(Failure failure);
}
