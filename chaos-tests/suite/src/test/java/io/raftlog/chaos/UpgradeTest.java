package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Testbed;
import io.raftlog.format.Format;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import io.raftlog.tools.cluster.NodeClassPath;
import io.raftlog.verify.FaultTarget;
import io.raftlog.verify.PlannedFault;
import io.raftlog.verify.RaftlogLibrary;
import io.raftlog.verify.Verification;
import io.raftlog.verify.VerifyPlan;
import io.raftlog.verify.WorkloadPlan;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades nodes to a simulated next version, and rolls them back. The next version supports one more cluster level. At
 * that level it writes formats that this build refuses.
 */
@LongRunning("minutes of rolling restarts; ClusterLevelTest checks cluster levels in CI")
class UpgradeTest {
    private static final int NEXT_LEVEL = Format.NEWEST_LEVEL + 1;
    private static final long SEED = 20_26;
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @Test
    void anUpgradeCanBeRolledBackUntilTheLevelIsRaised() throws Exception {
        Path next = nextVersionDistribution(folder.resolve("next"));
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("cluster"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        try (Testbed testbed = Testbed.of(cluster, SEED)) {
            testbed.setOtherVersion(next);
            cluster.start();

            VerifyResult result =
                    Verification.run(testbed, new RaftlogLibrary(cluster.clientConfig()), upgradeAndBack(), step -> {});
            assertThat(result.verdict()).as("see " + folder).isEqualTo("valid");
            assertThat(cluster.nodes()).allMatch(node -> cluster.runsThisVersion(node.id()));

            cluster.nodes().forEach(node -> cluster.run(node.id(), Optional.of(next)));
            cluster.start();
            assertThat(levels(cluster)).containsOnly(Format.NEWEST_LEVEL);
            raise(cluster);
            await().atMost(START_TIMEOUT)
                    .untilAsserted(() -> assertThat(levels(cluster)).containsOnly(NEXT_LEVEL));

            cluster.run(1, Optional.empty());
            assertThatThrownBy(() -> cluster.restart(1, START_TIMEOUT, ready -> {}))
                    .isInstanceOf(LocalClusterException.class)
                    .hasMessageContaining("RL-4016");
            cluster.run(1, Optional.of(next));
            cluster.startNode(1, START_TIMEOUT, ready -> {});
            commitTransaction(cluster);
        } finally {
            cluster.stop();
        }
    }

    private VerifyPlan upgradeAndBack() {
        var swap = new PlannedFault(FaultKind.ROLLING, FaultTarget.LEADER, 100, Duration.ZERO, Duration.ZERO, SEED);
        return VerifyPlan.scenario(
                WorkloadPlan.of("upgrade", SEED),
                Duration.ofSeconds(12),
                List.of(swap, swap),
                folder.resolve("report"));
    }

    private static void commitTransaction(LocalCluster cluster) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", cluster.kafkaServers(), "transactional.id", "upgraded");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("upgraded", "k", "v"));
            producer.flush();
            producer.commitTransaction();
        }
    }

    private static void raise(LocalCluster cluster) throws Exception {
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            await().atMost(START_TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> client.admin().raiseLevel().get(), level -> level == NEXT_LEVEL);
        }
    }

    private static List<Integer> levels(LocalCluster cluster) throws Exception {
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            return client.admin().describeCluster().get().nodes().stream()
                    .flatMap(node -> node.status().stream())
                    .map(NodeStatus::clusterLevel)
                    .toList();
        }
    }

    /** A distribution with the classes of this build, which supports the next cluster level. */
    private static Path nextVersionDistribution(Path directory) throws IOException {
        Files.createDirectories(directory.resolve("lib"));
        Files.createDirectories(directory.resolve("conf"));
        String classPath = NodeClassPath.ofThisBuild();
        Path jar = directory.resolve("lib/raftlog-cli-next.jar");
        if (classPath.contains(File.pathSeparator)) {
            writeManifestJar(classPath.split(File.pathSeparator), jar);
        } else {
            Files.createSymbolicLink(jar, Path.of(classPath));
        }
        Files.writeString(
                directory.resolve("conf/local-jvm.options"), "\n-Draftlog.test.newest.level=" + NEXT_LEVEL + "\n");
        return directory;
    }

    private static void writeManifestJar(String[] classPath, Path jar) throws IOException {
        var manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes()
                .put(
                        Attributes.Name.CLASS_PATH,
                        Stream.of(classPath)
                                .map(entry -> new File(entry).toURI().toString())
                                .collect(Collectors.joining(" ")));
        new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    }
}
