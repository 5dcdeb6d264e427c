package io.raftlog.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.Tls;
import io.raftlog.common.FileTree;
import io.raftlog.docs.Shell;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.tier.LongRunning;
import io.raftlog.verify.nodelog.LogRecord;
import io.raftlog.verify.nodelog.NodeLogFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Runs a secured cluster with a bucket, a mirror and a standby under {@link SoakLoad}. The resources of each process and the bucket must level off, and no node may
 * log a warning while all nodes run. The samples and logs stay in {@code target/soak}.
 *
 * <p>{@code raftlog.soak.minutes} sets the duration, and {@code raftlog.soak.archive} an archive to run in place of this build.
 */
@LongRunning("a soak test")
class SoakTest {
    /** The samples of the second half are compared, so the default is twice {@link #EXPIRY}. */
    private static final Duration DURATION = Duration.ofMinutes(Long.getLong("raftlog.soak.minutes", 20));

    private static final int SAMPLES = 30;

    /** The time between the starts of two workloads. Started at once, they saturate two cores until the JIT compilers have caught up. */
    private static final Duration RAMP_UP_STEP = Duration.ofSeconds(15);

    /**
     * Gives a process its own session, and so its own share of the CPUs (sched(7), "autogroup"). Otherwise the two GC threads of a node
     * compete with every thread of the clients and the other nodes, and a collection of 40 ms can pause the node for 300 ms. The
     * parent-death signal replaces the SIGINT of the terminal, which another session does not receive.
     */
    private static final String IN_OWN_SESSION = "setpriv --pdeathsig KILL setsid ";

    /** Downloads are cached behind soft references, which a histogram would count as live for minutes. */
    private static final String WITHOUT_CACHES = "-XX:SoftRefLRUPolicyMSPerMB=0";

    /** The load creates a tiered topic every 80 s, and deletes it after two minutes. Its objects follow after the delay. */
    private static final int MAX_TOPICS_IN_BUCKET = 8;

    /** A restart would hide growth, so it comes long before the samples that are compared. */
    private static final int SAMPLES_BEFORE_RESTART = 3;

    private static final double MAX_GROWTH = 1.1;
    private static final List<String> NODES = List.of("node1", "node2", "node3");
    private static final String PASSWORD = "a-password-of-the-soak";

    /** What takes a day or a week by default takes ten minutes, so that the steady state is reached within the test. */
    private static final Map<String, String> EXPIRY = Map.of(
            "producer.id.expiration.ms", "600000",
            "transactional.id.expiration.ms", "600000",
            "offsets.retention.minutes", "10",
            "remote.delete.delay.ms", "60000",
            "group.max.groups", "400");

    private enum Resource {
        HEAP_KIB(2_048),
        THREADS(10),
        DESCRIPTORS(20),
        DISK_KIB(4_096),
        OBJECTS(20);

        /** How much the resource varies between samples without any growth. */
        final long noise;

        Resource(long noise) {
            this.noise = noise;
        }
    }

    private record Series(String process, Resource resource) {}

    private record Histogram(Instant start, Instant end) {}

    private final Path folder = Path.of("target", "soak").toAbsolutePath();
    private final Map<String, Map<String, String>> settings = new LinkedHashMap<>();
    private final Map<String, Process> processes = new LinkedHashMap<>();
    private final Map<Series, List<Long>> samples = new LinkedHashMap<>();
    private final List<Histogram> histograms = new ArrayList<>();
    private Installation raftlog = new Installation(IN_OWN_SESSION + Shell.built(), folder);

    @AfterEach
    void stop() {
        raftlog.close();
    }

    @Test
    void resourcesLevelOffAndAHealthyClusterLogsNoWarning() throws Exception {
        assumeTrue(Files.isDirectory(Path.of("/proc/self/fd")), "the samples need Linux");
        install();
        startClusters();
        List<String> warnings = new ArrayList<>();
        try (var load = new SoakLoad(kafkaLogin(), sdkLogin())) {
            String source = " --from " + address("node1", "kafka.listen") + "," + address("node2", "kafka.listen")
                    + " --from-config shop.properties --topic " + SoakLoad.MIRRORED_TOPICS + on("standby");
            Instant healthySince = Instant.now();
            processes.put("mirror", raftlog.start("mirror", "mirror --apply" + source));
            for (Runnable workload : load.workloads()) {
                runUntil(Instant.now().plus(RAMP_UP_STEP));
                workload.run();
            }

            Instant start = Instant.now();
            for (int sample = 1; sample <= SAMPLES; sample++) {
                runUntil(start.plus(DURATION.multipliedBy(sample).dividedBy(SAMPLES)));
                sample(Duration.between(start, Instant.now()));
                Files.writeString(folder.resolve("load.txt"), load + "\n" + load.failures() + "\n");
                if (sample == SAMPLES_BEFORE_RESTART) {
                    warnings.addAll(warningsSince(healthySince));
                    restartOneByOne();
                    healthySince = Instant.now();
                }
            }
            load.finish();
            warnings.addAll(warningsSince(healthySince));
            raftlog.run("mirror compare" + source);

            assertSoftly(softly -> {
                softly.assertThat(load.failures()).as("failures of clients").isEmpty();
                softly.assertThat(warnings).as("warnings of a healthy cluster").isEmpty();
                softly.assertThat(countFiles(bucketOf("soak").resolve("catalog").toFile()))
                        .as("topics in the bucket")
                        .isBetween(1L, (long) MAX_TOPICS_IN_BUCKET);
                samples.forEach((series, values) -> softly.assertThat(mean(values.subList(SAMPLES * 5 / 6, SAMPLES)))
                        .as("%s in the last sixth, against the fourth: %s", series, values)
                        .isLessThan(MAX_GROWTH * mean(values.subList(SAMPLES / 2, SAMPLES * 4 / 6))
                                + series.resource().noise));
            });
        }
    }

    private void install() throws IOException {
        FileTree.delete(folder);
        Files.createDirectories(folder);
        String archive = System.getProperty("raftlog.soak.archive");
        if (archive != null) {
            Path home = Files.createDirectory(folder.resolve("raftlog"));
            SystemTool.run("tar", "-xzf", archive, "-C", home.toString(), "--strip-components=1");
            raftlog = new Installation(IN_OWN_SESSION + "'" + home.resolve("bin/raftlog") + "'", folder);
        }
    }

    private void startClusters() throws Exception {
        raftlog.createKeys();
        Files.writeString(folder.resolve("password"), PASSWORD);
        startCluster("soak", NODES);
        startCluster("standby", List.of("standby"));
        raftlog.run("user create shop --admin --password-from password" + on("node1"));
        raftlog.run("user config shop --for java --password-from password --to shop.properties" + on("node1"));
    }

    private void startCluster(String id, List<String> nodes) throws Exception {
        List<String> founders = new ArrayList<>();
        for (String node : nodes) {
            Map<String, String> own = Installation.listeners();
            own.putAll(EXPIRY);
            own.putAll(Map.of(
                    "cluster.id",
                    id,
                    "node.id",
                    "" + (founders.size() + 1),
                    "default.replication.factor",
                    "" + nodes.size(),
                    "remote.url",
                    "file://" + Files.createDirectories(bucketOf(id)),
                    "security.file",
                    folder.resolve("cluster.pem").toString()));
            settings.put(node, own);
            founders.add(own.get("node.id") + "@" + own.get("raft.listen"));
        }
        for (String node : nodes) {
            settings(node).put("cluster.nodes", String.join(",", founders));
            processes.put(node, raftlog.startNode(node, settings(node), WITHOUT_CACHES));
        }
        raftlog.run("cluster health --wait 120s" + on(nodes.get(0)));
    }

    private Path bucketOf(String cluster) {
        return folder.resolve("bucket-" + cluster);
    }

    private void restartOneByOne() throws Exception {
        for (String node : NODES) {
            Installation.stop(Objects.requireNonNull(processes.get(node)));
            processes.put(node, raftlog.startNode(node, settings(node), WITHOUT_CACHES));
            raftlog.run("cluster health --wait 120s" + on(node));
        }
    }

    /** Scrapes the nodes meanwhile, as Prometheus would. */
    private void runUntil(Instant end) {
        await().pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollInterval(Duration.ofSeconds(15))
                .forever()
                .until(() -> {
                    processes.forEach((name, process) ->
                            assertThat(process.isAlive()).as("%s runs", name).isTrue());
                    for (String node : NODES) {
                        SystemTool.run(
                                "curl",
                                "-fsS",
                                "-u",
                                "shop:" + PASSWORD,
                                "--cacert",
                                folder.resolve("ca.pem").toString(),
                                "-o",
                                folder.resolve(node).resolve("metrics.txt").toString(),
                                "https://" + address(node, "http.listen") + "/metrics");
                    }
                    return Instant.now().isAfter(end);
                });
    }

    private void sample(Duration elapsed) throws IOException {
        for (var entry : processes.entrySet()) {
            String name = entry.getKey();
            long pid = entry.getValue().pid();
            record(elapsed, name, Resource.HEAP_KIB, liveHeapKib(name, pid, elapsed));
            record(
                    elapsed,
                    name,
                    Resource.THREADS,
                    list(new File("/proc/" + pid + "/task")).count());
            record(
                    elapsed,
                    name,
                    Resource.DESCRIPTORS,
                    list(new File("/proc/" + pid + "/fd")).count());
            record(
                    elapsed,
                    name,
                    Resource.DISK_KIB,
                    size(folder.resolve(name).resolve("data").toFile()) / 1024);
        }
        File bucket = bucketOf("soak").toFile();
        record(elapsed, "bucket", Resource.DISK_KIB, size(bucket) / 1024);
        record(elapsed, "bucket", Resource.OBJECTS, countFiles(bucket));
    }

    private void record(Duration elapsed, String name, Resource resource, long value) throws IOException {
        samples.computeIfAbsent(new Series(name, resource), key -> new ArrayList<>())
                .add(value);
        Files.writeString(
                folder.resolve("samples.csv"),
                "%d,%s,%s,%d%n".formatted(elapsed.toSeconds(), name, resource, value),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    private long liveHeapKib(String name, long pid, Duration elapsed) throws IOException {
        Instant start = Instant.now();
        // The histogram counts live objects, and shows which of them have grown.
        String histogram = SystemTool.run(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                        "" + pid,
                        "GC.class_histogram")
                .strip();
        histograms.add(new Histogram(start, Instant.now()));
        Files.writeString(
                Files.createDirectories(folder.resolve(name)).resolve("heap-" + elapsed.toSeconds() + ".txt"),
                histogram);
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)) / 1024;
    }

    private static long countFiles(File file) {
        return file.isFile() ? 1 : list(file).mapToLong(SoakTest::countFiles).sum();
    }

    /** Leaves out the journal, whose files take long to reach their fixed size. A file that is deleted meanwhile has no size. */
    private static long size(File file) {
        return file.getName().equals("journal")
                ? 0
                : file.length() + list(file).mapToLong(SoakTest::size).sum();
    }

    private static Stream<File> list(File directory) {
        return Stream.ofNullable(directory.listFiles()).flatMap(Arrays::stream);
    }

    private static double mean(List<Long> values) {
        return values.stream().mapToLong(Long::longValue).average().orElseThrow();
    }

    private List<String> warningsSince(Instant since) throws IOException {
        List<String> warnings = new ArrayList<>();
        for (String node : settings.keySet()) {
            NodeLogFiles.read(folder.resolve(node).resolve("logs"), record -> {
                if (List.of("WARN", "ERROR").contains(record.level())
                        && record.time().orElseThrow().isAfter(since)
                        && !isPauseOfAHistogram(record)) {
                    warnings.add(node + ": " + record.firstLine());
                }
            });
        }
        return warnings;
    }

    /** A histogram of live objects takes a full collection. Ratis reports that pause, and other nodes may miss a heartbeat. */
    private boolean isPauseOfAHistogram(LogRecord record) {
        Instant time = record.time().orElseThrow();
        return (record.logger().endsWith("JvmPauseMonitor") || record.message().contains("no heartbeat for"))
                && histograms.stream()
                        .anyMatch(each -> time.isAfter(each.start())
                                && time.isBefore(each.end().plusSeconds(1)));
    }

    private Map<String, Object> kafkaLogin() throws IOException {
        var properties = new Properties();
        try (var reader = Files.newBufferedReader(folder.resolve("shop.properties"))) {
            properties.load(reader);
        }
        return properties.stringPropertyNames().stream().collect(Collectors.toMap(key -> key, properties::getProperty));
    }

    private ClientConfig sdkLogin() {
        return ClientConfig.of(
                        NODES.stream().map(node -> address(node, "listen")).collect(Collectors.joining(",")))
                .withTls(Tls.trusting(folder.resolve("ca.pem")))
                .withCredentials(Credentials.password("shop", PASSWORD));
    }

    private String on(String node) {
        return " --security-file cluster.pem -b " + address(node, "listen");
    }

    private String address(String node, String listener) {
        return Objects.requireNonNull(settings(node).get(listener));
    }

    private Map<String, String> settings(String node) {
        return Objects.requireNonNull(settings.get(node));
    }
}
