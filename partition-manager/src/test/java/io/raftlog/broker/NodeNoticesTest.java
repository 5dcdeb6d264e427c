package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class NodeNoticesTest {
    private final AtomicLong version = new AtomicLong(120);
    private final AtomicLong nanos = new AtomicLong();
    private final MetadataFreshness freshness = new MetadataFreshness(version::get, nanos::get);

    @Test
    void staleMetadataIsReportedUntilItHasCaughtUp() {
        freshness.onHeartbeat(1, 131);
        nanos.addAndGet(Duration.ofSeconds(30).toNanos());
        assertThat(NodeNotices.staleMetadata(3, freshness)).isEmpty();

        nanos.addAndGet(Duration.ofSeconds(12).toNanos());
        freshness.onHeartbeat(1, 190);
        assertThat(NodeNotices.staleMetadata(3, freshness)).singleElement().satisfies(notice -> {
            assertThat(notice.code()).isEqualTo(ErrorCode.METADATA_BEHIND);
            assertThat(notice.toString())
                    .contains("node 3 knows the metadata up to change 120; node 1 had change 131 42 s ago");
        });

        version.set(190);
        assertThat(NodeNotices.staleMetadata(3, freshness)).isEmpty();
    }
}
