package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class OpenFileLimitTest {
    @Test
    void aNodeThatCannotOpenAllItsReplicasRefusesToStartAndNamesTheLimit() {
        OpenFileLimit limit = new OpenFileLimit(190, 110);

        NodeStartException refused = catchThrowableOfType(NodeStartException.class, () -> limit.requireRoomFor(17));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.TOO_MANY_OPEN_FILES);
        assertThat(refused).hasMessageContaining("17 replicas").hasMessageContaining("may have 190");
        assertThat(refused.refusal().hint()).contains("ulimit -n");
        assertThatCode(() -> limit.requireRoomFor(16)).doesNotThrowAnyException();
    }

    @Test
    void theReportedCapacityCanBeOpened() {
        for (int max = 200; max < 5_000; max += 7) {
            OpenFileLimit limit = new OpenFileLimit(max, 120);

            assertThatCode(() -> limit.requireRoomFor(limit.replicas())).doesNotThrowAnyException();
        }
    }

    @Test
    void replicasStillFitWhenAllConnectionsAndCachedSegmentsAreOpen() {
        for (int max = 200; max < 5_000; max += 7) {
            var empty = new OpenFileLimit(max, 0);
            OpenFileLimit limit = new OpenFileLimit(max, 80 + empty.sockets() + 2L * empty.sealedSegments());

            assertThatCode(() -> limit.requireRoomFor(limit.replicas())).doesNotThrowAnyException();
        }
    }

    @Test
    void theLastDescriptorsAreReservedForOpenReplicas() {
        assertThatThrownBy(() -> new OpenFileLimit(300, 290).requireRoomForReplica())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("ulimit -n");
        assertThatCode(() -> new OpenFileLimit(300, 200).requireRoomForReplica())
                .doesNotThrowAnyException();
    }
}
