package io.raftlog.tools.cli.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.config.NodeConfig;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the addresses that a node's console shows. */
class NodeConsoleTest {
    @Test
    void aWildcardAddressIsShownAsTheAdvertisedHost() throws Exception {
        assertThat(NodeConsole.host(config(Map.of()))).isEqualTo("rl1");
        assertThat(NodeConsole.host(config(Map.of("advertised", "public:9401"))))
                .isEqualTo("public");
        assertThat(NodeConsole.host(config(Map.of("console.listen", "192.0.2.1:9400"))))
                .isEqualTo("192.0.2.1");
    }

    @Test
    void thePeersAreTheOtherFoundersUnlessTheyAreConfigured() throws Exception {
        assertThat(NodeConsole.peers(config(Map.of()))).hasToString("[rl2:9400, rl3:9400]");
        assertThat(NodeConsole.peers(config(Map.of("console.listen", "127.0.0.1:9400"))))
                .isEmpty();
        assertThat(NodeConsole.peers(config(Map.of("console.peers", "a:1, b:2"))))
                .hasToString("[a:1, b:2]");
        assertThatThrownBy(() -> config(Map.of("console.peers", "https://a")))
                .hasMessageContainingAll("console.peers", "is not host:port");
    }

    private static NodeConfig config(Map<String, String> overrides) throws Exception {
        var settings = new HashMap<>(Map.of(
                "cluster.id",
                "c",
                "node.id",
                "1",
                "data.dir",
                "d",
                "cluster.nodes",
                "1@rl1:9501,2@rl2:9501,3@rl3:9501",
                "listen",
                "0.0.0.0:9401",
                "console.listen",
                "0.0.0.0:9400"));
        settings.putAll(overrides);
        return NodeConfig.of(settings);
    }
}
