package io.raftlog.broker.runtime;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.raftlog.eventloop.EventLoops;

/**
 * Queues the log events of event loops for another thread, so that a hung disk or a full pipe stops no loop. If the queue is full, they are
 * dropped. Other threads write their events themselves, so the reason for a halt or an exit is never left in the queue.
 *
 * <p>Thread-safe.
 */
public final class OffLoopAppender extends AsyncAppender {
    private static final int MAX_QUEUED_EVENTS = 4_096;

    public OffLoopAppender() {
        setQueueSize(MAX_QUEUED_EVENTS);
        setNeverBlock(true);
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (EventLoops.isLoopThread()) {
            super.append(event);
        } else {
            iteratorForAppenders().forEachRemaining(appender -> appender.doAppend(event));
        }
    }
}
