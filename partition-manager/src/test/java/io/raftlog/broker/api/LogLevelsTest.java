package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.api.ConfigChange.OpType;
import io.raftlog.broker.api.ConfigChange.Operation;
import io.raftlog.broker.runtime.RequestException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class LogLevelsTest {
    @ParameterizedTest
    @EnumSource(names = {"SET", "DELETE"})
    void aChangeThatTouchesTheLoggerOfNoticesIsRefusedAsAWhole(OpType type) {
        Logger other = LoggerFactory.getLogger("unchanged.by.a.refusal");
        Logger notices = LoggerFactory.getLogger(LogLevels.NOTICE_LOGGER);
        var change = List.of(
                new Operation(OpType.SET, other.getName(), "TRACE"), new Operation(type, notices.getName(), "ERROR"));

        assertThatThrownBy(() -> LogLevels.alter(change, false))
                .isInstanceOf(RequestException.class)
                .hasMessageContaining("is fixed");
        assertThat(other.isTraceEnabled()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"io.grpc.netty.NettyClientHandler", "io.grpc.netty.NettyServerHandler"})
    void nobodyCanMakeGrpcLogTheHeadersWithPasswords(String name) {
        var change =
                List.of(new Operation(OpType.SET, LoggerFactory.getLogger(name).getName(), "DEBUG"));

        assertThatThrownBy(() -> LogLevels.alter(change, false))
                .isInstanceOf(RequestException.class)
                .hasMessageContaining("is fixed");
    }
}
