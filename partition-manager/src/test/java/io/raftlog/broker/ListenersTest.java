package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the errors that are reported when a port cannot be bound. */
class ListenersTest {
    private static final NodeAddress LISTEN = new NodeAddress("127.0.0.1", 9401);

    @TempDir
    private Path folder;

    @Test
    void aPortInUseIsNamedWithTheKeyToChange() {
        NodeStartException refused = refusal(new IOException("gRPC", new BindException("Address already in use")));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.ADDRESS_IN_USE);
        assertThat(refused).hasMessageContaining("127.0.0.1:9401");
        assertThat(refused.refusal().hint()).contains("raft.listen");
    }

    @Test
    void aPortInUseIsAlsoRecognizedByTheExceptionMessage() {
        NodeStartException refused = refusal(new IOException("bind failed: address already in use"));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.ADDRESS_IN_USE);
    }

    @Test
    void filesOfANewerVersionAreNotReportedAsAPortProblem() {
        var newer = new NewerFormatException(Path.of("snapshot"), 9, 3);

        NodeStartException refused = refusal(new UncheckedIOException(newer));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.VERSION_TOO_OLD);
        assertThat(refused).hasMessage(newer.getMessage());
    }

    @Test
    void theOpenFileLimitIsNotReportedAsADiskFailure() {
        NodeStartException refused =
                refusal(new UncheckedIOException(new FileSystemException("durable.mark", null, "Too many open files")));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.TOO_MANY_OPEN_FILES);
        assertThat(refused.refusal().hint()).contains("ulimit -n");
    }

    @Test
    void otherFailuresAreReportedUnchanged() {
        NodeStartException refused = refusal(new IllegalStateException("unexpected"));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.STORAGE_FAILED);
        assertThat(refused).hasMessageContaining("the Raft server", "unexpected");
    }

    @Test
    void aRaftPortInUseIsDetectedBeforeRatisStarts() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var config = PeerPorts.config(
                    1,
                    folder,
                    new NodeAddress("127.0.0.1", taken.getLocalPort()),
                    Duration.ofSeconds(1),
                    (reason, cause) -> {},
                    new PeerPorts.AnyNode(""));

            NodeStartException refused = catchThrowableOfType(
                    NodeStartException.class,
                    () -> Listeners.raft(config, groupId -> {
                        throw new AssertionError("there are no groups");
                    }));

            assertThat(refused.refusal().code()).isEqualTo(ErrorCode.ADDRESS_IN_USE);
        }
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void anUnresolvableHostIsNamedWithTheKeyToChange() {
        var config = PeerPorts.config(
                1,
                folder,
                new NodeAddress("host.invalid", 9501),
                Duration.ofSeconds(1),
                (reason, cause) -> {},
                new PeerPorts.AnyNode(""));

        NodeStartException refused = catchThrowableOfType(
                NodeStartException.class,
                () -> Listeners.raft(config, groupId -> {
                    throw new AssertionError("there are no groups");
                }));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
        assertThat(refused).hasMessage("cannot listen on host.invalid:9501: unknown host \"host.invalid\"");
        assertThat(refused.isTransient(Duration.ofMinutes(1)))
                .as("the name may resolve later in a boot")
                .isTrue();
        assertThat(refused.isTransient(Duration.ofHours(1))).isFalse();
        assertThat(refused.refusal().hint()).contains("set raft.listen to");
        assertThat(folder).isEmptyDirectory();
    }

    private static NodeStartException refusal(Exception failure) {
        return Listeners.refusal("the Raft server", LISTEN, "raft.listen", failure);
    }
}
