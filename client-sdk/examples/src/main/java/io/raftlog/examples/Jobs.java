package io.raftlog.examples;

import io.raftlog.client.HandlerOptions;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.examples.support.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * A queue of jobs: twenty workers share one partition. One job always fails, and one worker crashes in the middle of its job.
 *
 * <p>Run it with {@code client-sdk/examples/run jobs}.
 */
public final class Jobs {
    private static final String UPLOADS = "uploads";
    private static final String QUEUE = "thumbnails";
    private static final int WORKERS = 20;
    private static final int JOBS = 400;

    private Jobs() {}

    public static void main(String[] args) throws Exception {
        var client = Cluster.connect(args);
        if (Boolean.getBoolean("crash")) {
            work(client, file -> Runtime.getRuntime().halt(137))
                    .whenStopped()
                    .get(); // As with kill -9, nothing is closed.
        }
        Runtime.getRuntime().addShutdownHook(new Thread(client::close));
        if (client.admin().listTopics().get().stream()
                .noneMatch(topic -> topic.name().equals(UPLOADS))) {
            client.admin().createTopic(NewTopic.of(UPLOADS).withPartitions(1)).get();
        }
        String run = UUID.randomUUID().toString().substring(0, 4);
        try (var uploads = client.producer(Serdes.string(), Serdes.string()).build()) {
            IntStream.range(0, JOBS)
                    .forEach(job -> uploads.send(UPLOADS, null, run + "/" + (job == 7 ? "poison" : job) + ".png"));
        }
        System.out.println("a worker has crashed with its job, status "
                + startCrashingWorker(args).waitFor());

        Set<String> resized = ConcurrentHashMap.newKeySet();
        for (int worker = 1; worker <= WORKERS; worker++) {
            String name = "worker " + worker;
            work(client, record -> {
                resize(record.value());
                resized.add(record.value());
                System.out.println(name + " resized " + record.value() + " in delivery " + record.deliveryCount());
            });
        }
        // The lag counts the jobs that are neither finished nor dead.
        while (client.admin()
                        .groupLag(QUEUE)
                        .thenApply(lag -> lag.records().orElse(1))
                        .exceptionally(unknown -> 1L)
                        .get()
                > 0) {
            Thread.sleep(200);
        }
        long done = resized.stream().filter(file -> file.startsWith(run)).count();
        System.out.println(done + " of " + JOBS + " jobs are done. See the dead one: ./raftlog group dead " + QUEUE);
        System.exit(done == JOBS - 1 ? 0 : 1);
    }

    /**
     * A handler that returns finishes its job. If it throws, the cluster gives the job to any worker after the next delay, and
     * after the last one the job is dead. A job can run twice, so make it idempotent.
     */
    private static Subscription work(RaftlogClient client, RecordHandler<String, String> handler) {
        return client.consumer(Serdes.string(), Serdes.string())
                .queue(QUEUE)
                .topics(UPLOADS)
                .handle(
                        handler,
                        HandlerOptions.defaults()
                                .withConcurrency(1)
                                .withRetryDelays(Duration.ofMillis(100), Duration.ofSeconds(1)));
    }

    private static void resize(String file) throws IOException, InterruptedException {
        if (file.contains("poison")) {
            throw new IOException(file + " is no image");
        }
        Thread.sleep(ThreadLocalRandom.current().nextInt(500));
    }

    private static Process startCrashingWorker(String[] args) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var command = new ArrayList<>(List.of(java, "-Dcrash=true", "-cp", System.getProperty("java.class.path")));
        command.add(System.getProperty("jdk.launcher.sourcefile", Jobs.class.getName()));
        command.addAll(List.of(args));
        var process = new ProcessBuilder(command).inheritIO().start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
        return process;
    }
}
