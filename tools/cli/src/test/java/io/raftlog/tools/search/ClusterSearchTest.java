package io.raftlog.tools.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.common.DaemonThreads;
import io.raftlog.common.FileTree;
import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;

/** Runs generated histories on whole clusters. docs/how-to/testing.md has the system properties. */
class ClusterSearchTest {
    private static final Duration SERVICE_TIMEOUT = Duration.ofSeconds(Long.getLong("raftlog.search.timeout", 60));
    private static final Path REPORTS = Path.of("target", "cluster-search");

    @LongRunning("searches with random seeds")
    @Example
    void noHistoryBreaksALaw() throws Exception {
        String seeds = System.getProperty("raftlog.search.histories", "");
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("raftlog.search.seconds", 600));
        long first = Long.getLong("raftlog.seed", new Random().nextInt(1_000_000_000));

        List<Trace> results = assertNoFinding(
                seeds.isEmpty()
                        ? LongStream.iterate(first, seed -> System.nanoTime() - end < 0, seed -> seed + 1)
                                .mapToObj(ClusterSearchTest::history)
                        : Stream.of(seeds.split(",", -1)).map(Long::valueOf).map(ClusterSearchTest::history),
                Integer.getInteger(
                        "raftlog.search.clusters", 3 * Runtime.getRuntime().availableProcessors()));

        // The generator cannot know which files will exist, so some of its faults miss.
        System.out.printf(
                "in %d of them a step has hit nothing%n",
                results.stream().filter(result -> !result.misses().isEmpty()).count());
    }

    private static History history(long seed) {
        boolean tiered =
                Boolean.parseBoolean(System.getProperty("raftlog.search.tiered", String.valueOf(seed % 2 != 0)));
        return Histories.of(seed, tiered);
    }

    /** Runs several clusters at a time, because each mostly waits for its timers. */
    static List<Trace> assertNoFinding(Stream<History> histories, int clusters) throws Exception {
        Path folder = Files.createTempDirectory("cluster-search");
        Files.createDirectories(REPORTS);
        var free = new Semaphore(clusters);
        List<CompletableFuture<Trace>> runs = new ArrayList<>();
        long start = System.nanoTime();
        DirectoryServer.LOGIN.forEach(System::setProperty);
        histories.forEachOrdered(history -> {
            free.acquireUninterruptibly();
            Path own = folder.resolve(String.valueOf(runs.size()));
            runs.add(
                    CompletableFuture.supplyAsync(() -> run(history, own), task -> DaemonThreads.start("history", task))
                            .whenComplete((result, failure) -> free.release()));
        });
        free.acquire(clusters);
        DirectoryServer.LOGIN.keySet().forEach(System::clearProperty);
        System.out.printf(
                "%d histories in %d s%n", runs.size(), TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start));
        FileTree.delete(folder);

        List<Trace> results = runs.stream().map(CompletableFuture::join).toList();
        assertThat(results).filteredOn(result -> !result.findings().isEmpty()).isEmpty();
        return results;
    }

    private static Trace run(History history, Path folder) {
        try {
            Trace result = HistoryRun.run(history, folder, SERVICE_TIMEOUT);
            Files.writeString(REPORTS.resolve(history.seed() + ".txt"), result + "\n");
            if (!result.findings().isEmpty()) {
                System.out.println("history " + history.seed() + " has found " + result.findings());
            }
            return result;
        } catch (IOException | RuntimeException e) {
            throw new AssertionError("cannot run " + history, e);
        }
    }
}
