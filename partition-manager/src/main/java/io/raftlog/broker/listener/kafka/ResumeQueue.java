package io.raftlog.broker.listener.kafka;

import io.netty.util.concurrent.EventExecutor;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The connections that have yielded their event loop. Each iteration of a loop resumes only one of them, in FIFO order.
 * So the delay for the loop's other connections does not grow with the number of busy ones.
 *
 * <p>Thread-safe. Each method must be called on the event loop that it is given.
 */
final class ResumeQueue {
    /**
     * The waiting connections of each event loop. A loop has an entry exactly while {@link #resumeNext} is scheduled on
     * it.
     */
    private final Map<EventExecutor, Set<Runnable>> waiting = new ConcurrentHashMap<>();

    void add(EventExecutor loop, Runnable resume) {
        Set<Runnable> queue = waiting.get(loop);
        if (queue == null) {
            queue = new LinkedHashSet<>();
            waiting.put(loop, queue);
            schedule(loop);
        }
        queue.add(resume);
    }

    /** Drops a closed connection, so that a reconnecting client cannot grow the queue. */
    void remove(EventExecutor loop, Runnable resume) {
        Set<Runnable> queue = waiting.get(loop);
        if (queue != null) {
            queue.remove(resume);
        }
    }

    /**
     * Schedules {@link #resumeNext} with a delay of zero. The event loop serves its sockets before it runs a scheduled
     * task, so the other connections get their turn first.
     */
    private void schedule(EventExecutor loop) {
        loop.schedule(() -> resumeNext(loop), 0, TimeUnit.NANOSECONDS);
    }

    private void resumeNext(EventExecutor loop) {
        Iterator<Runnable> queue = Objects.requireNonNull(waiting.get(loop)).iterator();
        if (queue.hasNext()) {
            Runnable resume = queue.next();
            queue.remove();
            schedule(loop);
            resume.run();
        } else {
            waiting.remove(loop);
        }
    }
}
