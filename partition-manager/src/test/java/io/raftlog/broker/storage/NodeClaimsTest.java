package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.config.RemoteSettings;
import io.raftlog.common.FileTree;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.Claims;
import io.raftlog.model.PartitionId;
import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.objectstore.S3Options;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeClaimsTest {
    private static final Map<PartitionId, Claims.Need> NEEDS =
            Map.of(new PartitionId(PartitionId.toTopicId(new UUID(1, 2)), 0), new Claims.Need(0, 1));

    @TempDir
    private Path folder;

    private long nowNanos;
    private int vanished;

    private NodeClaims claims(Duration delay) {
        var settings = new RemoteSettings(
                "file://" + folder,
                new S3Options(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty()),
                delay,
                0,
                0);
        var bucket = new Bucket(settings::open, Bucket.NONE.cache());
        return new NodeClaims(new UUID(3, 4), settings, bucket, () -> nowNanos, () -> vanished++);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 365})
    void theNumberOfClaimsDoesNotGrowWithTheDelay(int days) throws IOException {
        Duration delay = Duration.ofDays(days);
        NodeClaims claims = claims(delay);

        for (; nowNanos < delay.toNanos() / 4; nowNanos += delay.toNanos() / 96) {
            assertThat(claims.renew(NEEDS, false, () -> false)).isTrue();
        }

        assertThat(new DirectoryStore(folder).list("claims/")).hasSize(6);
    }

    @Test
    void anEmptiedBucketIsNoticedAlsoIfTheNextClaimIsDue() throws IOException {
        NodeClaims claims = claims(Duration.ofDays(1));
        claims.renew(NEEDS, false, () -> false);
        FileTree.delete(folder.resolve("claims"));
        assertThatThrownBy(claims::requireOwn).hasMessageContaining("has vanished");

        nowNanos += claims.interval().toNanos();

        assertThat(claims.renew(NEEDS, false, () -> false)).isTrue();
        assertThat(vanished).isEqualTo(1);
    }
}
