package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The state and files of a local cluster. No node is started. */
class LocalClusterTest {
    private static final LocalCluster.Layout LAYOUT =
            LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster());

    @TempDir
    Path folder;

    @Test
    void aNewClusterIsFoundAgainWithTheSamePorts() {
        Path root = folder.resolve("local");
        LocalCluster created = LocalCluster.create(root, LAYOUT.withConfig(Map.of("segment.bytes", "1048576")));

        LocalCluster found = LocalCluster.open(root).orElseThrow();

        assertThat(found.clusterId()).isEqualTo(created.clusterId());
        assertThat(found.addresses()).isEqualTo(created.addresses()).hasSize(3).doesNotHaveDuplicates();
        assertThat(found.nodes())
                .allSatisfy(node -> assertThat(node.state()).isEqualTo(LocalCluster.NodeState.STOPPED));
        assertThat(found.isRunning()).isFalse();
    }

    @Test
    void theKeysOfASecuredClusterAreFoundAgainAndDestroyedWithIt() throws IOException {
        Path root = folder.resolve("local");
        LocalCluster.create(root, LAYOUT.withSecure(true).withConfig(Map.of("security.superusers", "ann")));

        LocalCluster found = LocalCluster.open(root).orElseThrow();
        LocalKeys keys = found.keys().orElseThrow();
        keys.writeClientFiles(found.kafkaServers());
        var directory = new ClusterDirectory(root);
        NodeProcess.configure(directory, directory.state(), directory.member(1));

        assertThat(found.clientConfig().credentials()).isNotNull();
        assertThat(Files.readAllLines(directory.node(1).resolve("node.properties")))
                .contains("security.file=" + keys.clusterFile(), "security.superusers=ann;local");
        assertThat(keys.caFile()).content().doesNotContain("PRIVATE KEY");
        for (Path file : keys.files()) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .isEqualTo("rw-------");
        }
        found.destroy();
        assertThat(root).doesNotExist();
    }

    @Test
    void aNodeConfigIsPersistedForThatNodeOnly() throws IOException {
        LocalCluster.create(folder, LAYOUT.withConfig(Map.of("peer.silence.ms", "700")))
                .configure(2, Map.of("peer.routes", "a:1=b:2"));

        ClusterDirectory directory = new ClusterDirectory(folder);
        ClusterState state = directory.read().orElseThrow();
        state.nodes().forEach(node -> NodeProcess.configure(directory, state, node));

        assertThat(folder.resolve("node-2/node.properties"))
                .content()
                .contains("peer.routes=a:1=b:2", "silence.ms=700");
        assertThat(folder.resolve("node-1/node.properties")).content().doesNotContain("peer.routes");
    }

    @Test
    void anEmptyDirectoryHasNoCluster() {
        assertThat(LocalCluster.open(folder)).isEmpty();
    }

    @Test
    void aDirectoryWithForeignFilesIsNotTaken() throws IOException {
        Files.writeString(folder.resolve("thesis.txt"), "years of work");

        assertThatThrownBy(() -> LocalCluster.create(folder, LAYOUT))
                .isInstanceOf(LocalClusterException.class)
                .hasMessageContaining("thesis.txt");
    }

    @Test
    void destroyDeletesOnlyTheClustersFiles() throws IOException {
        LocalCluster cluster = LocalCluster.create(folder.resolve("local"), LAYOUT);
        Files.createDirectories(folder.resolve("local/node-1/data/deep"));
        Files.writeString(folder.resolve("local/node-1/data/deep/file"), "x");
        Files.writeString(folder.resolve("local/notes.txt"), "mine");

        cluster.destroy();

        assertThat(folder.resolve("local/node-1")).doesNotExist();
        assertThat(folder.resolve("local/cluster.json")).doesNotExist();
        assertThat(folder.resolve("local/notes.txt")).hasContent("mine");
    }

    @Test
    void destroyingAnUntouchedClusterLeavesNoDirectory() {
        LocalCluster.create(folder.resolve("local"), LAYOUT).destroy();

        assertThat(folder.resolve("local")).doesNotExist();
    }

    @Test
    void aProcessIsRememberedAcrossCommands() {
        LocalCluster.create(folder, LAYOUT);
        ClusterDirectory directory = new ClusterDirectory(folder);
        ProcessIdentity own = ProcessIdentity.of(ProcessHandle.current().pid()).orElseThrow();
        ClusterState state = directory.read().orElseThrow();

        directory.write(state.with(state.nodes().get(1).withProcess(Optional.of(own))));

        assertThat(directory.read().orElseThrow().nodes().get(1).process()).contains(own);
        assertThat(LocalCluster.open(folder).orElseThrow().node(2).state()).isEqualTo(LocalCluster.NodeState.RUNNING);
    }

    @Test
    void aStateFileOfAnotherFormatIsRefused() throws IOException {
        LocalCluster.create(folder, LAYOUT);
        Path state = folder.resolve("cluster.json");
        Files.writeString(state, Files.readString(state).replace("\"format\" : 1", "\"format\" : 99"));

        assertThatThrownBy(() -> LocalCluster.open(folder)).hasMessageContaining("format 99");

        Files.writeString(state, "nonsense");
        assertThatThrownBy(() -> LocalCluster.open(folder)).hasMessageContaining("not a state file");
    }

    @Test
    void aPortInUseIsReportedBeforeAnyNodeStarts() throws IOException {
        LocalCluster cluster = LocalCluster.create(folder, LAYOUT);
        int port = cluster.addresses().get(1).port();

        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getByName(LocalCluster.HOST))) {
            assertThatThrownBy(() -> cluster.start(Duration.ofSeconds(5), ready -> {}))
                    .isInstanceOfSatisfying(
                            LocalClusterException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.ADDRESS_IN_USE))
                    .hasMessageEndingWith("ports of the cluster: " + port);
        }
        assertThat(cluster.isRunning()).isFalse();
    }

    @Test
    void reassignedPortsKeepTheAdvertisedRaftAddresses() throws IOException {
        LocalCluster cluster = LocalCluster.create(folder, LAYOUT);
        ClusterDirectory directory = new ClusterDirectory(folder);
        ClusterState before = directory.read().orElseThrow();
        String founders = NodeProcess.foundingNodes(before);
        int otherPort = LAYOUT.firstPort() + 30;

        cluster.reassignPortsIfInUse(otherPort);
        assertThat(directory.read()).as("no port was in use").contains(before);

        int port = cluster.addresses().get(1).port();
        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getByName(LocalCluster.HOST))) {
            cluster.reassignPortsIfInUse(otherPort);
        }

        ClusterState moved = directory.read().orElseThrow();
        assertThat(moved.nodes()).allSatisfy(node -> {
            assertThat(List.of(node.port(), node.raftPort())).allMatch(each -> each >= otherPort);
            NodeProcess.configure(directory, moved, node);
            assertThat(folder.resolve("node-" + node.id() + "/node.properties"))
                    .content()
                    .contains("cluster.nodes=" + founders, "raft.listen=" + node.raftAddress())
                    .contains(before.node(node.id()).orElseThrow().raftAddress() + "=" + node.raftAddress());
        });
    }

    @Test
    void aNodeThatDoesNotExistOrDoesNotRunIsNotSignalled() {
        LocalCluster cluster = LocalCluster.create(folder, LAYOUT);

        assertThatThrownBy(() -> cluster.kill(9)).hasMessageContaining("there is no node 9");
        assertThatThrownBy(() -> cluster.kill(1)).hasMessageContaining("node 1 is not running");
        assertThat(cluster.stop()).containsOnly(LocalCluster.StopOutcome.NOT_RUNNING);
    }

    @Test
    void twoChangesAtATimeExcludeEachOther() {
        LocalCluster cluster = LocalCluster.create(folder, LAYOUT);

        try (ClusterDirectory.Lock held = new ClusterDirectory(folder).lock()) {
            assertThatThrownBy(cluster::stop).hasMessageContaining("another command is changing");
        }
    }

    @Test
    void theLogTailHasTheLastLines() throws IOException {
        Path log = folder.resolve("node.log");
        Files.writeString(log, "x".repeat(100_000) + "\na\nb\nc\n");

        assertThat(LogTail.of(log, 2)).isEqualTo(List.of("b", "c"));
        assertThat(LogTail.of(folder.resolve("missing"), 2)).isEmpty();
    }
}
