package io.raftlog.broker.access;

import static io.raftlog.model.SecurityMode.ENFORCE;
import static io.raftlog.model.SecurityMode.OPEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.tls.ClusterAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In which mode a node starts, and what it reports about its keys. */
class NodeSecurityTest {
    private static final String EXPOSED = "raft.listen=0.0.0.0:9501";

    private Instant now = Instant.parse("2030-01-01T00:00:00Z");

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource({"raft.listen", "listen", "kafka.listen", "http.listen"})
    void aNewNodeThatOthersCanReachNeedsKeysOrSecurityOff(String key) throws Exception {
        String exposed = key + "=10.0.0.1:9000";

        assertRefused(() -> load(exposed), ErrorCode.KEYS_MISSING, "security.file", "security=off");
        assertThat(data())
                .as("a second start would take it for an existing directory")
                .doesNotExist();
        assertThat(load(exposed, "security=off").notices()).isEmpty();
    }

    @Test
    void aNodeOnLoopbackNeedsNothing() throws Exception {
        assertThat(load().mode()).isEqualTo(OPEN);
        assertThat(load().notices()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOpenNodeThatOthersCanReachNeedsSecurityOffAtEveryStart(boolean hasModeFile) throws Exception {
        found();
        String keys = keys();
        if (hasModeFile) {
            new ModeFile(data()).write(new ModeFile.Content(OPEN, 7));
        }

        assertRefused(() -> load(EXPOSED), ErrorCode.KEYS_MISSING, "security.file", "security=off");
        assertRefused(() -> load(EXPOSED, keys), ErrorCode.CONFIG_BROKEN, "security=off", "security observe");
        assertThat(load(EXPOSED, "security=off").mode()).isEqualTo(OPEN);
        assertThat(load(EXPOSED, keys, "security=off").mode()).isEqualTo(OPEN);
        assertThat(load(keys).notices())
                .extracting(StatusNotice::code)
                .containsExactly(ErrorCode.SECURITY_NOT_ENFORCED);
    }

    @Test
    void aNewNodeThatOthersCanReachHaltsRatherThanFollowAnOpenCluster() throws Exception {
        String keys = keys();
        NodeSecurity node = load(EXPOSED, keys);
        List<String> halts = new ArrayList<>();
        Files.createDirectories(data());
        node.follow(new LatestMetadata(), UUID.randomUUID(), (reason, cause) -> halts.add(reason));
        found();

        node.caughtUp();

        assertThat(halts).singleElement().asString().contains("the mode open");
        assertThat(node.mode()).isEqualTo(ENFORCE);
        assertRefused(() -> load(EXPOSED, keys), ErrorCode.CONFIG_BROKEN, "security=off");
    }

    @Test
    void aNewNodeWithKeysStaysClosedAcrossRestarts() throws Exception {
        String keys = keys();
        NodeSecurity first = load(keys);
        Files.createDirectories(data());
        first.follow(new LatestMetadata(), UUID.randomUUID(), (reason, cause) -> {
            throw new AssertionError(reason, cause);
        });
        found();

        assertThat(first.mode()).isEqualTo(ENFORCE);
        assertThat(load(keys).mode()).isEqualTo(ENFORCE);
        assertRefused(this::load, ErrorCode.KEYS_MISSING, "security.file");
        assertThat(load(keys, "security=off").mode())
                .as("it has learnt no mode yet")
                .isEqualTo(OPEN);
    }

    @Test
    void onlyAMissingModeCanBeOverridden() throws Exception {
        found();
        new ModeFile(data()).write(new ModeFile.Content(ENFORCE, 7));

        NodeSecurity node = load(keys(), "security=off");
        node.peerAcceptsPlain();

        assertThat(node.mode()).isEqualTo(ENFORCE);
        assertThat(node.requiresTls()).isTrue();
        assertThat(node.notices()).singleElement().asString().contains("remove security=off");
        assertRefused(() -> load("security=off"), ErrorCode.KEYS_MISSING, "security.file");
        Files.writeString(new ModeFile(data()).path(), "open");
        assertRefused(() -> load(keys()), ErrorCode.WRONG_DATA_DIRECTORY, "security-mode");
    }

    @Test
    void aBadFileIsANoticeUntilItIsMendedAndPreventsAStart() throws Exception {
        NodeSecurity node = load(keys());

        Files.writeString(folder.resolve("cluster.pem"), "");
        node.refresh();
        assertThat(node.notices()).extracting(StatusNotice::code).containsExactly(ErrorCode.CERTIFICATE_UNUSABLE);
        assertRefused(
                () -> load("security.file=" + folder.resolve("cluster.pem")), ErrorCode.CERTIFICATE_UNUSABLE, "BEGIN");

        keys();
        node.refresh();
        assertThat(node.notices()).isEmpty();
    }

    @Test
    void aCaThatExpiresIsAWarningAndThenAProblem() throws Exception {
        NodeSecurity node = load(keys());
        Instant expiry =
                node.expiries().values().iterator().next().getNotAfter().toInstant();

        now = expiry.minus(Duration.ofDays(13));
        assertThat(node.notices()).extracting(StatusNotice::severity).containsExactly(Severity.WARNING);
        now = expiry.plusSeconds(1);
        assertThat(node.notices()).extracting(StatusNotice::severity).containsExactly(Severity.PROBLEM);
    }

    @Test
    void incompleteSettingsAreRefused() {
        assertRefused(() -> load("tls.certificate=a"), ErrorCode.CONFIG_BROKEN, "set tls.key too");
        assertRefused(() -> load("tls.key=-----BEGIN PRIVATE KEY-----"), ErrorCode.CONFIG_BROKEN, "to a file");
        assertRefused(() -> load("tls.certificate=a", "tls.key=a"), ErrorCode.CONFIG_BROKEN, "security.file");
        assertRefused(() -> load("raft.tls.certificate=a", "raft.tls.key=a"), ErrorCode.CONFIG_BROKEN, "raft.tls.ca");
    }

    @Test
    void theCertificateNamesEveryAddressOfTheNode() throws Exception {
        var keys = load(keys(), "kafka.listen=0.0.0.0:9092", "kafka.advertised=k1:9092", "tls.extra.hosts=lb, 10.0.0.9")
                .keyManager();

        assertThat(keys.getCertificateChain(keys.chooseServerAlias("EC", null, null))[0].getSubjectAlternativeNames())
                .extracting(name -> (String) name.get(1))
                .containsExactlyInAnyOrder("k1", "lb", "10.0.0.9", "localhost", "127.0.0.1", "0:0:0:0:0:0:0:1");
    }

    private static void assertRefused(ThrowingCallable start, ErrorCode code, String... hints) {
        assertThatThrownBy(start).isInstanceOfSatisfying(NodeStartException.class, e -> {
            assertThat(e.refusal().code()).isEqualTo(code);
            assertThat(e.refusal().hint()).contains(hints);
            assertThat(e.isTransient(Duration.ZERO)).isFalse();
        });
    }

    private NodeSecurity load(String... settings) throws NodeStartException {
        Map<String, String> values = new HashMap<>(Map.of(
                "cluster.id", "c", "node.id", "1", "data.dir", data().toString(), "cluster.nodes", "1@127.0.0.1:9501"));
        for (String setting : settings) {
            values.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
        }
        InstantSource clock = () -> now;
        return NodeSecurity.load(NodeConfig.of(values), clock);
    }

    private String keys() throws IOException {
        return "security.file="
                + Files.writeString(
                        folder.resolve("cluster.pem"),
                        ClusterAuthority.create(now).toPem());
    }

    private void found() throws IOException {
        Files.createFile(Files.createDirectories(data()).resolve("founded"));
    }

    private Path data() {
        return folder.resolve("data");
    }
}
