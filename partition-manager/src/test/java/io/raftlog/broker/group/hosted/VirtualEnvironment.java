package io.raftlog.broker.group.hosted;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEvent;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEventProcessor;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;
import org.apache.kafka.server.util.timer.TimerTaskEntry;

/** A clock that advances only explicitly, and executors that queue their tasks. */
final class VirtualEnvironment {
    private long nowMs = 1_000_000;
    private final List<VirtualTimer> timers = new ArrayList<>();
    private final List<EventQueue> events = new ArrayList<>();

    /** Runs before each start of a coordinator. If it throws, the start fails with that exception. */
    Runnable onOpen = () -> {};

    /** Runs before a coordinator schedules a timer task. If it throws, the scheduling fails with that exception. */
    Runnable onSchedule = () -> {};

    CoordinatorThreads open() {
        onOpen.run();
        VirtualTimer timer = new VirtualTimer();
        EventQueue processor = new EventQueue();
        timers.add(timer);
        events.add(processor);
        return new CoordinatorThreads(new Clock(), timer, processor, new DirectExecutor());
    }

    long nowMs() {
        return nowMs;
    }

    /** Runs one queued task; false if there is none. */
    boolean step() {
        timers.removeIf(timer -> timer.closed);
        events.removeIf(processor -> processor.closed);
        for (EventQueue processor : List.copyOf(events)) {
            CoordinatorEvent next = processor.waiting.poll();
            if (next != null) {
                next.run();
                return true;
            }
        }
        for (VirtualTimer timer : List.copyOf(timers)) {
            if (timer.fireNext()) {
                return true;
            }
        }
        return false;
    }

    void advance(long ms) {
        nowMs += ms;
    }

    private final class Clock implements Time {
        @Override
        public long milliseconds() {
            return nowMs;
        }

        @Override
        public long nanoseconds() {
            return TimeUnit.MILLISECONDS.toNanos(nowMs);
        }

        @Override
        public void sleep(long ms) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void waitObject(Object object, Supplier<Boolean> condition, long deadlineMs) {
            throw new UnsupportedOperationException();
        }
    }

    private final class VirtualTimer implements Timer {
        private final List<TimerTaskEntry> entries = new ArrayList<>();
        private boolean closed;

        @Override
        public void add(TimerTask task) {
            onSchedule.run();
            entries.add(new TimerTaskEntry(task, nowMs + task.delayMs));
        }

        boolean fireNext() {
            entries.removeIf(TimerTaskEntry::cancelled);
            for (TimerTaskEntry entry : entries) {
                if (entry.expirationMs <= nowMs) {
                    entries.remove(entry);
                    entry.timerTask.run();
                    return true;
                }
            }
            return false;
        }

        @Override
        public boolean advanceClock(long timeoutMs) {
            return false;
        }

        @Override
        public int size() {
            return entries.size();
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private static final class EventQueue implements CoordinatorEventProcessor {
        private final Deque<CoordinatorEvent> waiting = new ArrayDeque<>();
        private boolean closed;

        @Override
        public void enqueueLast(CoordinatorEvent event) {
            requireOpen();
            waiting.addLast(event);
        }

        @Override
        public void enqueueFirst(CoordinatorEvent event) {
            requireOpen();
            waiting.addFirst(event);
        }

        private void requireOpen() {
            if (closed) {
                throw new RejectedExecutionException("closed");
            }
        }

        @Override
        public void close() {
            closed = true;
            while (!waiting.isEmpty()) {
                waiting.remove().complete(new RejectedExecutionException("closed"));
            }
        }
    }

    private static final class DirectExecutor extends AbstractExecutorService implements ExecutorService {
        private boolean closed;

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void shutdown() {
            closed = true;
        }

        @Override
        public List<Runnable> shutdownNow() {
            closed = true;
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return closed;
        }

        @Override
        public boolean isTerminated() {
            return closed;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return true;
        }
    }
}
