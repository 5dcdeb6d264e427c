package io.raftlog.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GetMetadataRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a connection to a node whose advertised host name cannot be resolved. */
@Timeout(120)
class UnresolvedNameTest {
    private static final NodeAddress NOWHERE = new NodeAddress("nosuchhost.invalid", 9401);
    private static final Logger GRPC = Logger.getLogger("io.grpc");

    private final NodeConnection connection =
            new NodeConnection(NOWHERE, "test", new ClusterBinding(null), ClientSecurity.NONE);
    private final List<LogRecord> logged = Collections.synchronizedList(new ArrayList<>());
    private final Handler log = new Handler() {
        @Override
        public void publish(LogRecord record) {
            logged.add(record);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    };

    @BeforeEach
    void listen() {
        GRPC.addHandler(log);
    }

    @AfterEach
    void close() {
        GRPC.removeHandler(log);
        connection.close();
    }

    @Test
    void theCallFailsWithTheReasonAndNothingIsLogged() {
        for (int attempt = 0; attempt < 3; attempt++) {
            Failure failure = CallFailedException.failureOf(catchThrowable(() -> connection
                    .call(
                            ClusterGrpc.getGetMetadataMethod(),
                            GetMetadataRequest.getDefaultInstance(),
                            Duration.ofSeconds(60))
                    .join()));

            assertThat(failure.code()).isEqualTo(ErrorCode.UNREACHABLE);
            assertThat(failure.definite()).isTrue();
            assertThat(failure.toString()).contains("cannot resolve the name nosuchhost.invalid", "advertised");
        }
        assertThat(logged).isEmpty();
    }
}
