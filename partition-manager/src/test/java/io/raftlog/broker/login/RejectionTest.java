package io.raftlog.broker.login;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class RejectionTest {
    @Test
    void aClientCannotForgeALogLine() {
        Caller client = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection");

        assertThat(Rejection.MALFORMED.logLine(client, "a\nb", "c\r\nd")).doesNotContain("\n", "\r");
    }
}
