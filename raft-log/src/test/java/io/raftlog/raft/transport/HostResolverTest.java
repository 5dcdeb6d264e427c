package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HostResolverTest {
    @Test
    void theLastAddressServesWhileLookupsHangOrFail() throws Exception {
        InetAddress first = InetAddress.getByName("10.0.0.1");
        InetAddress second = InetAddress.getByName("10.0.0.2");
        var responses = new LinkedBlockingQueue<>(List.of(Optional.of(first)));
        var resolver = new HostResolver(
                host -> Uninterruptibles.takeUninterruptibly(responses).orElseThrow(UnknownHostException::new));

        assertThat(resolver.resolve("rl1")).isEqualTo(first);
        assertThat(resolver.resolve("rl1")).as("without a response").isEqualTo(first);
        responses.add(Optional.empty());
        await().until(responses::isEmpty);
        assertThat(resolver.resolve("rl1")).as("after a failure").isEqualTo(first);
        responses.add(Optional.of(second));
        await().until(() -> resolver.resolve("rl1").equals(second));
    }
}
