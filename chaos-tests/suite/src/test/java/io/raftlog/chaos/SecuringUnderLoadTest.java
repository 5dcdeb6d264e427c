package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.chaos.SteadyLoad.Writer;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Security;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.SecurityMode;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.WorkloadUser;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Takes a running cluster from {@code open} to {@code enforce}, while clients of both protocols write to it. */
@LongRunning("a rolling restart under load")
class SecuringUnderLoadTest {
    private static final int PARTITIONS = 3;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @AfterEach
    void endCluster() {
        LocalCluster.open(folder).ifPresent(LocalCluster::end);
    }

    @Test
    void noWriteFailsAndNoneIsLost() throws Exception {
        LocalCluster cluster =
                LocalCluster.create(folder, LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        cluster.start();
        try (var load = new SteadyLoad(cluster)) {
            secure(cluster, load);
        }
    }

    private static void secure(LocalCluster cluster, SteadyLoad load) throws Exception {
        ClientConfig plain = cluster.clientConfig();
        try (RaftlogClient client = RaftlogClient.connect(plain)) {
            client.admin()
                    .createTopic(NewTopic.of(SteadyLoad.TOPIC).withPartitions(PARTITIONS))
                    .get();
        }
        List<Writer> anonymous = load.start("plain", plain, Map.of());

        cluster.createKeys();
        for (LocalCluster.NodeReport node : cluster.nodes()) {
            cluster.restart(node.id(), TIMEOUT, ready -> {});
            anonymous.forEach(Writer::awaitProgress);
        }
        try (RaftlogClient admin = RaftlogClient.connect(cluster.clientConfig())) {
            Security security = admin.admin().security();
            assertThat(security.status().get().mode()).isEqualTo(SecurityMode.OPEN);
            security.setMode(SecurityMode.OBSERVE, 0, ChangeMode.APPLY).get();
            anonymous.forEach(Writer::awaitProgress);

            WorkloadUser user = WorkloadUser.create(cluster);
            List<Writer> loggedIn = load.start("user", user.clientConfig(), user.kafkaConfig());
            anonymous.forEach(Writer::stop);
            security.setMode(SecurityMode.ENFORCE, 0, ChangeMode.APPLY).get();
            loggedIn.forEach(Writer::awaitProgress);
            loggedIn.forEach(Writer::stop);

            load.assertAllWritesAreStoredOnceInOrder(admin);
        }
        assertThatThrownBy(() -> RaftlogClient.connect(plain.withRequestTimeout(Duration.ofSeconds(5)))
                        .close())
                .isInstanceOf(RaftlogException.class);
        assertThat(load.loggedErrors()).isEmpty();
    }
}
