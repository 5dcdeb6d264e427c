package io.raftlog.raft.simulation;

import static io.raftlog.raft.simulation.Scheduler.current;

import com.google.common.util.concurrent.Uninterruptibles;
import io.raftlog.log.disk.SimulatedDisk;
import java.io.File;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Gatherer;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/** What a simulated process gets in place of the JDK's clock, random numbers, threads, waits and directories. */
public final class JdkStandIns {
    private JdkStandIns() {}

    @StandIn(System.class)
    public static long nanoTime() {
        return current().scheduler.nowNanos();
    }

    @StandIn(ThreadLocalRandom.class)
    public static int nextInt(ThreadLocalRandom random, int bound) {
        return current().scheduler.chance.random.nextInt(bound);
    }

    @StandIn(ThreadLocalRandom.class)
    public static long nextLong(ThreadLocalRandom random) {
        return current().scheduler.chance.random.nextLong();
    }

    @StandIn(SecureRandom.class)
    public static long nextLong(SecureRandom random) {
        return current().scheduler.chance.random.nextLong();
    }

    @StandIn(SecureRandom.class)
    public static long nextLong(SecureRandom random, long origin, long bound) {
        return current().scheduler.chance.random.nextLong(origin, bound);
    }

    @StandIn(UUID.class)
    public static UUID randomUUID() {
        Chance chance = current().scheduler.chance;
        return new UUID(chance.ids.nextLong(), chance.ids.nextLong());
    }

    /** The order of a hash set can depend on addresses. */
    @StandIn(HashSet.class)
    @SuppressWarnings("NonApiType")
    public static HashSet<?> construct() {
        return new LinkedHashSet<>();
    }

    @StandIn(ConcurrentHashMap.class)
    public static Set<?> newKeySet() {
        return new CopyOnWriteArraySet<>();
    }

    @StandIn(Executors.class)
    public static ScheduledExecutorService newSingleThreadScheduledExecutor(ThreadFactory threads) {
        return executor(threads, true);
    }

    @StandIn(Executors.class)
    public static ExecutorService newSingleThreadExecutor(ThreadFactory threads) {
        return executor(threads, true);
    }

    @StandIn(Executors.class)
    public static ExecutorService newFixedThreadPool(int size, ThreadFactory threads) {
        return executor(threads, size == 1);
    }

    @StandIn(Executors.class)
    public static ExecutorService newCachedThreadPool(ThreadFactory threads) {
        return executor(threads, false);
    }

    private static SimulatedExecutor executor(ThreadFactory threads, boolean serial) {
        SimulatedProcess process = current();
        String name =
                process.scheduler.isTracing() ? threads.newThread(() -> {}).getName() : "";
        return new SimulatedExecutor(process, name, serial);
    }

    /** That pool forces the data of entries, and the simulated entries have none. */
    @StandIn(ThreadPoolExecutor.class)
    public static int prestartAllCoreThreads(ThreadPoolExecutor pool) {
        return 0;
    }

    @StandIn(Thread.Builder.OfVirtual.class)
    public static @Nullable Thread start(Thread.Builder.OfVirtual builder, Runnable task) {
        current().start("fork", task);
        return null;
    }

    @StandIn(Gatherers.class)
    public static <T, R> Gatherer<T, ?, R> mapConcurrent(int concurrency, Function<T, R> mapper) {
        return Gatherer.of((none, element, downstream) -> downstream.push(mapper.apply(element)));
    }

    /** The strand's timeout only looks for a loop that has ended, which a simulated one never does. */
    @StandIn(Uninterruptibles.class)
    public static boolean tryAcquireUninterruptibly(Semaphore semaphore, Duration timeout) {
        SimulatedProcess process = current();
        if (!semaphore.tryAcquire()) {
            process.block(wake -> process.acquirers.put(semaphore, wake));
        }
        return true;
    }

    @StandIn(Semaphore.class)
    public static void release(Semaphore semaphore) {
        Runnable wake = current().acquirers.remove(semaphore);
        if (wake == null) {
            semaphore.release();
        } else {
            wake.run();
        }
    }

    @StandIn(CompletableFuture.class)
    public static <T> T join(CompletableFuture<T> future) {
        if (!future.isDone()) {
            current().block(wake -> future.whenComplete((result, failure) -> wake.run()));
        }
        return future.join();
    }

    @StandIn(CompletableFuture.class)
    public static <T> T get(CompletableFuture<T> future) throws ExecutionException, InterruptedException {
        join(future.handle((result, failure) -> true));
        return future.get();
    }

    @StandIn(CompletableFuture.class)
    public static <T> T get(CompletableFuture<T> future, long timeout, TimeUnit unit)
            throws ExecutionException, InterruptedException, TimeoutException {
        if (!future.isDone() && timeout > 0) {
            join(orTimeout(future.copy(), timeout, unit).handle((result, failure) -> true));
        }
        return future.get(0, unit);
    }

    @StandIn(FutureTask.class)
    public static <T> T get(FutureTask<T> task, long timeout, TimeUnit unit)
            throws ExecutionException, InterruptedException, TimeoutException {
        for (long end = nanoTime() + unit.toNanos(timeout); !task.isDone() && nanoTime() < end; ) {
            current().sleep(10 * Chance.MILLISECOND);
        }
        return task.get(0, unit);
    }

    @StandIn(CompletableFuture.class)
    public static <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, long timeout, TimeUnit unit) {
        current().after(unit.toNanos(timeout), "timeout", () -> {
            if (!future.isDone()) {
                future.completeExceptionally(new TimeoutException());
            }
        });
        return future;
    }

    @StandIn(CompletableFuture.class)
    public static <T, R> CompletableFuture<R> thenComposeAsync(
            CompletableFuture<T> future, Function<T, CompletionStage<R>> next) {
        return future.thenComposeAsync(next, commonPool());
    }

    @StandIn(CompletableFuture.class)
    public static <T> CompletableFuture<T> whenCompleteAsync(
            CompletableFuture<T> future, BiConsumer<T, Throwable> action) {
        return future.whenCompleteAsync(action, commonPool());
    }

    private static SimulatedExecutor commonPool() {
        return new SimulatedExecutor(current(), "common pool", false);
    }

    @StandIn(Files.class)
    public static boolean exists(Path path, LinkOption... options) {
        return disk().isDirectory(path) || disk().exists(path);
    }

    @StandIn(Files.class)
    public static boolean isDirectory(Path path, LinkOption... options) {
        return disk().isDirectory(path);
    }

    @StandIn(File.class)
    public static boolean isDirectory(File file) {
        return disk().isDirectory(file.toPath());
    }

    @StandIn(File.class)
    public static boolean exists(File file) {
        return exists(file.toPath());
    }

    @StandIn(File.class)
    public static long getTotalSpace(File file) {
        return 0;
    }

    @StandIn(File.class)
    public static File[] listFiles(File directory) {
        return disk().subdirectories(directory.toPath()).stream()
                .map(Path::toFile)
                .toArray(File[]::new);
    }

    @StandIn(Files.class)
    public static DirectoryStream<Path> newDirectoryStream(Path directory) {
        return streamOf(disk().subdirectories(directory));
    }

    /** Only the directories of deleted groups are looked for by a pattern, and no group is deleted. */
    @StandIn(Files.class)
    public static DirectoryStream<Path> newDirectoryStream(Path directory, String glob) {
        return streamOf(List.of());
    }

    private static DirectoryStream<Path> streamOf(List<Path> paths) {
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return paths.iterator();
            }

            @Override
            public void close() {}
        };
    }

    private static SimulatedDisk disk() {
        return current().node().disk;
    }
}
