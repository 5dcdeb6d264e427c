package io.raftlog.broker.cluster.recovery;

import static io.raftlog.broker.cluster.recovery.LostMajorityCheck.noticeOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.v1.MetadataPresence;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LostMajorityCheckTest {

    private static final MetadataPresence GONE = MetadataPresence.getDefaultInstance();

    private static MetadataPresence open(boolean written, Integer... voters) {
        return MetadataPresence.newBuilder()
                .setOpen(true)
                .setWritten(written)
                .addAllVoters(List.of(voters))
                .build();
    }

    @Test
    void waitingDoesNotHelpOnceTheOtherVotersAreNoMajority() {
        assertThat(noticeOf(Map.of(1, open(true, 1, 2, 3), 2, GONE, 3, GONE))).isPresent();
        assertThat(noticeOf(Map.of(1, open(true, 1, 2), 2, GONE))).isPresent();
    }

    @Test
    void aSilentNodeAFirstStartAndJoiningNodesAreNoLoss() {
        assertThat(noticeOf(Map.of(1, open(true, 1, 2, 3), 2, GONE))).isEmpty();
        assertThat(noticeOf(Map.of(1, open(false, 1, 2, 3), 2, GONE, 3, GONE))).isEmpty();
        assertThat(noticeOf(Map.of(1, open(true, 1), 2, GONE, 3, GONE))).isEmpty();
    }
}
