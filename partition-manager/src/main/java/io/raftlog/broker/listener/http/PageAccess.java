package io.raftlog.broker.listener.http;

import io.raftlog.broker.access.Caller;
import io.raftlog.protocol.Refusal;
import java.util.Optional;

/**
 * What a caller who has logged in may see of a page.
 *
 * <p>Thread-safe.
 */
public interface PageAccess {
    /** Returns why the caller may not see the page at all. Runs on the event loop, and must not block. */
    Optional<Refusal> refusal(Caller caller);

    /** Returns the page without what the caller may not see. */
    HttpPage visibleTo(Caller caller, HttpPage page);
}
