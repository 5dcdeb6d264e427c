package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.record.CompressionCodec;
import org.junit.jupiter.api.Test;

@RaftlogCluster(nodes = 1, secure = true)
class TlsTest {
    @Test
    void theSdkLogsInOverTls(RaftlogClient client) {
        assertThat(Shop.order(client, Serdes.string(), CompressionCodec.NONE).value())
                .isEqualTo("2 teas");
    }
}
