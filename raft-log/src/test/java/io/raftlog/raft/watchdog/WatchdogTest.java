package io.raftlog.raft.watchdog;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.common.DaemonThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;

/**
 * Runs the watchdog's tasks by hand. Each test chooses what a group does while the watchdog burns CPU time to rule out
 * starvation.
 */
class WatchdogTest {
    private static final int TIMEOUT_CHECKS = 3;
    private static final UUID GROUP = new UUID(17, 42);

    private final List<String> halts = new CopyOnWriteArrayList<>();
    private final AtomicLong applied = new AtomicLong();

    /** The replica's lock. It is fair, so that a test decides the order of its owners. */
    private final ReentrantLock lock = new ReentrantLock(true);

    @Test
    void aGroupThatAppliesOnlyWhenThreadsGetCpuTimeIsStarvedAndNotHalted() {
        try (Watchdog watchdog = watchdog(applied::incrementAndGet)) {
            repeat(10 * TIMEOUT_CHECKS, watchdog::check);
        }

        assertThat(applied).hasPositiveValue();
        assertThat(halts).isEmpty();
    }

    @Test
    void aGroupThatAppliesNothingAlthoughThreadsGetCpuTimeIsHalted() {
        try (Watchdog watchdog = watchdog(() -> {})) {
            repeat(TIMEOUT_CHECKS + 1, watchdog::check);
        }

        assertThat(halts).singleElement().asString().contains("none is applied");
    }

    @Test
    void aLockThatChangesItsOwnerIsContendedAndOneThatDoesNotIsDeadlocked() {
        List<Owner> owners = queueOwners(5);
        try (Watchdog watchdog = watchdog(() -> {})) {
            startChecker(watchdog);

            for (int i = 1; i < owners.size(); i++) {
                repeat(TIMEOUT_CHECKS, watchdog::supervise);
                handOver(owners.get(i - 1), owners.get(i));
            }
            assertThat(halts).isEmpty();

            repeat(TIMEOUT_CHECKS + 2, watchdog::supervise);
            assertThat(halts).singleElement().asString().contains("lock of the Raft server");
        } finally {
            owners.forEach(owner -> owner.release.release());
        }
    }

    @Test
    void aLockWhoseOwnerReleasesItOnceThreadsGetCpuTimeIsNotDeadlocked() {
        List<Owner> owners = queueOwners(2);
        try (Watchdog watchdog = watchdog(() -> handOver(owners.get(0), owners.get(1)))) {
            startChecker(watchdog);

            repeat(TIMEOUT_CHECKS + 4, watchdog::supervise);

            assertThat(owners.get(1).holds).isTrue();
            assertThat(halts).isEmpty();
        } finally {
            owners.forEach(owner -> owner.release.release());
        }
    }

    /** A thread that takes the lock, and holds it until it is told to release it. */
    private final class Owner implements Runnable {
        private final Semaphore release = new Semaphore(0);
        private volatile boolean holds;

        @Override
        public void run() {
            lock.lock();
            try {
                holds = true;
                release.acquireUninterruptibly();
            } finally {
                lock.unlock();
            }
        }
    }

    private List<Owner> queueOwners(int count) {
        List<Owner> owners = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            var owner = new Owner();
            Thread thread = DaemonThreads.start("owner-" + i, owner);
            await().until(() -> owner.holds || lock.hasQueuedThread(thread));
            owners.add(owner);
        }
        return owners;
    }

    private static void handOver(Owner from, Owner to) {
        from.release.release();
        await().until(() -> to.holds);
    }

    private void startChecker(Watchdog watchdog) {
        Thread checker = DaemonThreads.start("checker", watchdog::check);
        await().until(() -> lock.hasQueuedThread(checker) && checker.getState() == Thread.State.WAITING);
    }

    private Watchdog watchdog(Runnable withCpuTime) {
        return new Watchdog(
                onGroupChecked -> read(), (reason, cause) -> halts.add(reason), TIMEOUT_CHECKS, withCpuTime);
    }

    private List<GroupProgress> read() {
        lock.lock();
        try {
            return List.of(new GroupProgress(GROUP, false, false, 1_000, 1_000, 1_000, applied.get(), -1));
        } finally {
            lock.unlock();
        }
    }

    private static void repeat(int times, Runnable task) {
        for (int i = 0; i < times; i++) {
            task.run();
        }
    }
}
