package io.raftlog.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.budget.HeapShare;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeConfigTest {
    private static final Map<String, String> MINIMAL = Map.of(
            "cluster.id", "c", "node.id", "1", "data.dir", "d", "cluster.nodes", "1@127.0.0.1:9501,2@127.0.0.1:9502");

    @TempDir
    private Path folder;

    @Test
    void theDefaultLimitsFitIntoTheirSharesOfTheHeap() throws NodeStartException {
        NodeConfig config = NodeConfig.of(Map.of(
                "cluster.id",
                "c",
                "node.id",
                "1",
                "kafka.listen",
                "127.0.0.1:0",
                "data.dir",
                "unused",
                "cluster.nodes",
                "1@127.0.0.1:9501"));
        GroupLimits groups = config.timing().groups().limits();

        assertThat(groups.hardLimitBytes()).isLessThanOrEqualTo(HeapShare.GROUPS.bytes());
        assertThat(groups.maxOffsetBytes()).isLessThanOrEqualTo(HeapShare.OFFSETS.bytes());
        assertThat(config.transactions().maxBytes()).isLessThanOrEqualTo(HeapShare.TRANSACTIONS.bytes());
        assertThat((long) config.kafka().orElseThrow().maxRequestBytes()).isEqualTo(HeapShare.LARGEST_REQUEST.bytes());
    }

    @Test
    void unsetKeysHaveTheirDefaults() throws Exception {
        NodeConfig config = NodeConfig.of(MINIMAL);

        assertThat(config.addresses().listen()).isEqualTo(new NodeAddress("127.0.0.1", 9401));
        assertThat(config.addresses().advertised()).isEmpty();
        assertThat(config.addresses().raftAdvertised()).isEqualTo(new NodeAddress("127.0.0.1", 9501));
        assertThat(config.topicDefaults().partitions()).isEqualTo(6);
        assertThat(config.storage().segmentBytes()).isEqualTo(128 << 20);
    }

    @Test
    void aLaterSourceWinsAndIsRecorded() throws Exception {
        Path file = write("default.partitions=1", "segment.bytes = 2097152", "# a comment", "", "node.id: 1");

        NodeConfig config = NodeConfig.load(
                file,
                Map.of("RAFTLOG_DEFAULT_PARTITIONS", "2", "RAFTLOG_HOME", "/x", "HOME", "/y"),
                with("default.partitions", "3"));

        assertThat(config.topicDefaults().partitions()).isEqualTo(3);
        assertThat(config.storage().segmentBytes()).isEqualTo(2 << 20);
        assertThat(config.set())
                .containsEntry("default.partitions", "3 (--set)")
                .containsEntry("segment.bytes", "2097152 (" + file + ":2)");
    }

    @Test
    void anUnknownKeyIsRefusedWithItsSourceAndASuggestion() throws Exception {
        Path file = write("# mine", "segment.byts=1");

        Refusal refusal = refusal(file, Map.of(), MINIMAL);

        assertThat(refusal.code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
        assertThat(refusal.message()).contains(file + ":2").contains("segment.byts");
        assertThat(refusal.hint()).isEqualTo("did you mean segment.bytes");
    }

    @Test
    void anEnvironmentVariableThatIsNearlyAKeyIsRefused() {
        Refusal refusal = refusal(null, Map.of("RAFTLOG_NODE_IDD", "1"), MINIMAL);

        assertThat(refusal.message()).contains("RAFTLOG_NODE_IDD");
        assertThat(refusal.hint()).contains("node.id");
    }

    @Test
    void theVariablesThatKubernetesSetsForAnyServiceAreIgnored() throws NodeStartException {
        Map<String, String> environment = new HashMap<>();
        // A service whose name begins like a key is the most likely one to be taken for a misspelling.
        for (String key : NodeConfig.definitions().names()) {
            String service = "RAFTLOG";
            for (String word : key.toUpperCase(Locale.ROOT).split("\\W+")) {
                service += "_" + word;
                environment.put(service + "_SERVICE_HOST", "10.0.0.7");
                environment.put(service + "_SERVICE_PORT", "80");
                environment.put(service + "_SERVICE_PORT_UI", "80");
                environment.put(service + "_PORT", "tcp://10.0.0.7:80");
                environment.put(service + "_PORT_80_TCP", "tcp://10.0.0.7:80");
                environment.put(service + "_PORT_80_TCP_PROTO", "tcp");
                environment.put(service + "_PORT_80_TCP_PORT", "80");
                environment.put(service + "_PORT_53_UDP_ADDR", "10.0.0.7");
            }
        }

        assertThat(NodeConfig.load(null, environment, MINIMAL).set()).containsOnlyKeys(MINIMAL.keySet());
        assertThat(refusal(null, Map.of("RAFTLOG_CONSOLE_PORT", "9400"), MINIMAL)
                        .message())
                .contains("RAFTLOG_CONSOLE_PORT");
    }

    @Test
    void aKeyThatIsSetTwiceInAFileIsRefused() throws Exception {
        Path file = write("node.id=1", "node.id=2");

        assertThat(refusal(file, Map.of(), MINIMAL).message())
                .contains(file + ":2")
                .contains("line 1");
    }

    @Test
    void aMissingFileIsNamed() {
        assertThat(refusal(folder.resolve("none"), Map.of(), MINIMAL).message()).contains("none");
    }

    @ParameterizedTest
    @CsvSource({
        "node.id, 0",
        "node.id, one",
        "cluster.id, a b",
        "listen, nowhere",
        "raft.listen, 127.0.0.1:0",
        "cluster.nodes, 1@127.0.0.1",
        "default.replication.factor, 2",
        "segment.bytes, 17",
        "election.timeout.ms, 5",
        "max.in.flight.bytes, 1048575",
        "fetch.max.bytes, 1048575",
    })
    void aValueThatBreaksItsRuleIsRefusedByName(String key, String value) {
        Refusal refusal = refusal(null, Map.of(), with(key, value));

        assertThat(refusal.code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
        assertThat(refusal.message()).contains(key).contains(value);
        assertThat(refusal.hint()).contains("raftlog config explain " + key);
    }

    @Test
    void aFetchSizeAboveTheFetchMemoryIsRefused() {
        Map<String, String> values = with("fetch.max.bytes", "8388609");
        values.put("fetch.memory.bytes", "8388608");

        Refusal refusal = refusal(null, Map.of(), values);

        assertThat(refusal.code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
        assertThat(refusal.message()).contains("--set", "fetch.max.bytes, 8388609", "fetch.memory.bytes, 8388608");
        assertThat(refusal.hint()).contains("raise fetch.memory.bytes or lower fetch.max.bytes");
    }

    @ParameterizedTest
    @CsvSource({
        "group.consumer.session.timeout.ms, 10000, group.consumer.min.session.timeout.ms",
        "group.max.session.timeout.ms, 5000, group.min.session.timeout.ms"
    })
    void aSettingOfGroupsBeyondItsBoundIsRefused(String key, String value, String bound) {
        Refusal refusal = refusal(null, Map.of(), with(key, value));

        assertThat(refusal.code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
        assertThat(refusal.message()).contains(key, bound);
    }

    @ParameterizedTest
    @CsvSource({"cluster.id", "node.id", "data.dir", "cluster.nodes"})
    void aKeyWithoutDefaultMustBeSet(String key) {
        Map<String, String> values = new HashMap<>(MINIMAL);
        values.remove(key);

        assertThat(refusal(null, Map.of(), values).message()).contains("lacks " + key);
    }

    @Test
    void aJoiningNodeMustAdvertiseAReachableRaftAddress() throws Exception {
        Map<String, String> values = with("node.id", "3");
        values.put("raft.listen", "0.0.0.0:9503");

        assertThat(refusal(null, Map.of(), values).hint()).contains("raft.advertised");
        values.put("raft.advertised", "example.org:9503");
        assertThat(NodeConfig.of(values).addresses().raftAdvertised()).isEqualTo(new NodeAddress("example.org", 9503));
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.1, 10.0.0.1, 10.0.0.1",
        "localhost, localhost, localhost",
        "rl1, 0.0.0.0, rl1",
        "rl1.example.org, 0.0.0.0, rl1.example.org",
    })
    void addressesDefaultToTheEntryInClusterNodes(String host, String bound, String advertised) throws Exception {
        NodeConfig.Addresses addresses =
                NodeConfig.of(with("cluster.nodes", "1@" + host + ":9601")).addresses();

        assertThat(addresses.raftListen()).isEqualTo(new NodeAddress(bound, 9601));
        assertThat(addresses.raftAdvertised()).isEqualTo(new NodeAddress(advertised, 9601));
        assertThat(addresses.listen()).isEqualTo(new NodeAddress(bound, 9401));
        assertThat(addresses.advertised().orElse(addresses.listen())).isEqualTo(new NodeAddress(advertised, 9401));
    }

    @ParameterizedTest
    @CsvSource({
        "1, listen, 127.0.0.1:9401, advertised",
        "1, advertised, localhost:9401, advertised",
        "1, kafka.listen, '[::1]:9092', kafka.advertised",
        "4, raft.listen, 127.0.0.1:9501, raft.advertised",
        "4, raft.advertised, 127.0.0.1:9501, raft.advertised",
        "4, node.id, 4, raft.advertised",
    })
    void aLoopbackAddressIsNotAdvertisedToOtherMachines(String node, String key, String value, String toSet) {
        Map<String, String> values = with("cluster.nodes", "1@rl1:9501,2@rl2:9501,3@rl3:9501");
        values.put("node.id", node);
        values.put(key, value);

        Refusal refusal = refusal(null, Map.of(), values);

        assertThat(refusal.code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
        assertThat(refusal.message()).contains("other machines cannot reach a loopback address");
        assertThat(refusal.hint()).startsWith("set " + toSet + " to");
    }

    @Test
    void theWildcardAddressNeedsAnAdvertisedOne() throws Exception {
        Map<String, String> values = with("listen", "0.0.0.0:9401");

        assertThat(refusal(null, Map.of(), values).hint()).contains("advertised");
        values.put("advertised", "example.org:9401");
        assertThat(NodeConfig.of(values).addresses().advertised()).contains(new NodeAddress("example.org", 9401));
    }

    @Test
    void eachKafkaListenerHasItsOwnAdvertisedAddress() throws Exception {
        Map<String, String> values = with("cluster.nodes", "1@rl1:9501,2@rl2:9501,3@rl3:9501");
        values.put("kafka.listen", "PLAINTEXT://0.0.0.0:9092, HOST://0.0.0.0:19092");
        values.put("kafka.advertised", "host://localhost:29092");
        values.put("listener.host.security", "off");

        assertThat(NodeConfig.of(values).kafka().orElseThrow().listeners())
                .containsExactly(
                        new NodeConfig.Listener(
                                "default",
                                NodeAddress.parse("0.0.0.0:9092"),
                                Optional.of(NodeAddress.parse("rl1:9092")),
                                ListenerSecurity.ON),
                        new NodeConfig.Listener(
                                "host",
                                NodeAddress.parse("0.0.0.0:19092"),
                                Optional.of(NodeAddress.parse("localhost:29092")),
                                ListenerSecurity.OFF));
    }

    @Test
    void namedClientListenersComeAfterTheDefaultOne() throws Exception {
        NodeConfig config = NodeConfig.of(with("listen", "inside://127.0.0.1:19401"));

        assertThat(config.addresses().clients())
                .extracting(listener -> listener.name() + " " + listener.listen())
                .containsExactly("default 127.0.0.1:9401", "inside 127.0.0.1:19401");
    }

    @ParameterizedTest
    @CsvSource({
        "listener.typo.security, off, names no listener",
        "listener.console.security, off, is \"off\"",
        "listener.default.security, false, is \"false\""
    })
    void aMistakeInTheSecurityOfAListenerIsRefused(String key, String value, String reason) {
        assertThat(refusal(null, Map.of(), with(key, value)).message()).contains(key, reason);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a:1,a:2 | '' | has two addresses",
                "SSL://a:1 | '' | SSL would not secure",
                "a:1, | '' | is not host:port",
                "a:1,b://a:2,c://a:3,d://a:4,e://a:5 | '' | more than 4",
                "a:1 | host://a:2 | kafka.listen has only [default]",
                "a:1,host://a:2 | host://0.0.0.0:2 | wildcard",
            })
    void anInvalidListOfKafkaListenersIsRefused(String listen, String advertised, String reason) {
        Map<String, String> values = with("kafka.listen", listen);
        values.put("kafka.advertised", advertised);

        assertThat(refusal(null, Map.of(), values).message()).contains(reason);
    }

    @Test
    void everyKeyIsDocumented() {
        assertThat(NodeConfig.definitions().configKeys().values())
                .isNotEmpty()
                .allSatisfy(key -> assertThat(key.documentation).endsWith("."));
    }

    private static Map<String, String> with(String key, String value) {
        Map<String, String> values = new HashMap<>(MINIMAL);
        values.put(key, value);
        return values;
    }

    private Path write(String... lines) throws Exception {
        return Files.write(folder.resolve("node.properties"), List.of(lines));
    }

    private static Refusal refusal(@Nullable Path file, Map<String, String> environment, Map<String, String> set) {
        NodeStartException refused =
                catchThrowableOfType(NodeStartException.class, () -> NodeConfig.load(file, environment, set));
        if (refused == null) {
            throw new AssertionError("was not refused");
        }
        return refused.refusal();
    }
}
