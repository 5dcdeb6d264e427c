package io.raftlog.eventloop;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * An event loop that can wait for the disk between two iterations, which saves the two context switches of a writer thread. If such a wait
 * takes long, a standby thread runs the loop until it ends. So a disk that hangs without warning stops no socket and no timer.
 *
 * <p>Thread-safe. One thread at a time is in the event loop.
 */
final class Loop extends SingleThreadIoEventLoop {
    /** The standby thread takes over from a wait that it sees twice, this long apart. */
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The longest time for which tasks keep the loop from its sockets. */
    private static final long TASKS_QUANTUM_MS = 10;

    static final ScopedValue<Loop> CURRENT = ScopedValue.newInstance();

    private enum Driver {
        OWN_THREAD,
        NOBODY,
        STANDBY
    }

    private final AtomicReference<Driver> driver = new AtomicReference<>(Driver.OWN_THREAD);
    private final Thread standby;
    private final Semaphore handedBack = new Semaphore(0);

    /** The number of waits that have begun. Written only by the loop's own thread. */
    private volatile long waits;

    private volatile boolean standbyAsleep;
    private volatile boolean wantedBack;

    Loop(IoEventLoopGroup parent, Executor thread, IoHandlerFactory io, ThreadFactory standbys) {
        super(parent, thread, io, Integer.MAX_VALUE, RejectedExecutionHandlers.reject(), TASKS_QUANTUM_MS);
        this.standby = standbys.newThread(() -> ScopedValue.where(CURRENT, this).run(this::standBy));
        terminationFuture().addListener(done -> LockSupport.unpark(standby));
    }

    @Override
    protected void run() {
        ScopedValue.where(CURRENT, this).run(super::run);
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return switch (Objects.requireNonNull(driver.get())) {
            case OWN_THREAD -> super.inEventLoop(thread);
            case NOBODY -> false;
            case STANDBY -> thread == standby;
        };
    }

    @Override
    public void execute(Runnable task) {
        // The loop's own thread looks at the queue after its wait, so it need not wake the selector.
        if (isOwnThread()) {
            lazyExecute(task);
        } else {
            super.execute(task);
        }
    }

    private boolean isOwnThread() {
        return super.inEventLoop(Thread.currentThread());
    }

    /** See {@link EventLoops#afterIteration}. */
    void afterIteration(Runnable io, BooleanSupplier isShort, Executor otherwise) {
        if (!inEventLoop()) {
            execute(() -> afterIteration(io, isShort, otherwise));
            return;
        }
        executeAfterEventLoopIteration(() -> {
            if (isOwnThread() && isShort.getAsBoolean()) {
                runBlocking(io);
            } else {
                otherwise.execute(io);
            }
        });
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // There is one writer.
    private void runBlocking(Runnable io) {
        waits++;
        driver.set(Driver.NOBODY);
        if (waits == 1) {
            standby.start();
        } else if (standbyAsleep) {
            LockSupport.unpark(standby);
        }
        try {
            io.run();
        } finally {
            if (!driver.compareAndSet(Driver.NOBODY, Driver.OWN_THREAD)) {
                wantedBack = true;
                ioHandler().wakeup();
                handedBack.acquireUninterruptibly();
            }
        }
    }

    private void standBy() {
        while (!isShutdown()) {
            long seen = waits;
            LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
            if (waits != seen) {
                continue;
            }
            if (driver.compareAndSet(Driver.NOBODY, Driver.STANDBY)) {
                drive();
            } else {
                sleepUntilNextWait(seen);
            }
        }
    }

    private void drive() {
        try {
            while (!wantedBack) {
                runIo();
                runAllTasks(TimeUnit.MILLISECONDS.toNanos(TASKS_QUANTUM_MS));
            }
        } finally {
            wantedBack = false;
            driver.set(Driver.OWN_THREAD);
            handedBack.release();
        }
    }

    private void sleepUntilNextWait(long seen) {
        standbyAsleep = true;
        if (waits == seen && driver.get() == Driver.OWN_THREAD && !isShutdown()) {
            LockSupport.park();
        }
        standbyAsleep = false;
    }
}
