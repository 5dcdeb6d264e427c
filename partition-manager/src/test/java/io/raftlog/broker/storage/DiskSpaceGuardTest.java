package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskSpaceGuardTest {
    private static final long MIB = 1 << 20;
    private static final SpaceLimits LIMITS = new SpaceLimits(100 * MIB, 110 * MIB, 8 * MIB, 4 * MIB);

    @TempDir
    private Path directory;

    private final SmallDisk disk = new SmallDisk();

    /** A simulated disk whose free space is reduced by the files in its directory. */
    private final class SmallDisk implements DiskUsage {
        private long freeWithoutFiles = 500 * MIB;

        @Override
        public long free() throws IOException {
            Path ballast = directory.resolve(Ballast.FILE);
            return Math.max(0, freeWithoutFiles - (Files.exists(ballast) ? Files.size(ballast) : 0));
        }

        @Override
        public long total() {
            return 1000 * MIB;
        }
    }

    @Test
    void withEnoughSpaceNothingIsRefusedAndTheBallastIsReserved() throws Exception {
        DiskSpaceGuard guard = open();

        assertThat(guard.refusal()).isEmpty();
        assertThat(Files.size(directory.resolve(Ballast.FILE))).isEqualTo(4 * MIB);
    }

    @Test
    void belowTheLimitRecordsAreRefusedUntilTheResumeLimitIsReached() throws Exception {
        DiskSpaceGuard guard = open();

        disk.freeWithoutFiles = 103 * MIB;
        guard.check();
        assertThat(guard.refusal()).hasValueSatisfying(refusal -> {
            assertThat(refusal.code()).isEqualTo(ErrorCode.STORAGE_FULL);
            assertThat(refusal.code().retriable()).isTrue();
            assertThat(refusal.message()).contains(directory.toString(), "99.0 MiB left", "100.0 MiB");
            assertThat(refusal.hint()).contains("disk.free.min.bytes", "df -h");
        });
        disk.freeWithoutFiles = 108 * MIB;
        guard.check();
        assertThat(guard.low()).isTrue();
        disk.freeWithoutFiles = 120 * MIB;
        guard.check();

        assertThat(guard.refusal()).isEmpty();
    }

    @Test
    void checksAreMoreFrequentNearTheLimit() throws Exception {
        DiskSpaceGuard guard = open();
        var usualInterval = guard.check();
        disk.freeWithoutFiles = 200 * MIB;

        assertThat(guard.check()).isLessThan(usualInterval);
    }

    @Test
    void theBallastIsReleasedSoThatANodeCanStartOnAFullDisk() throws Exception {
        new Ballast(directory).reserve(10 * MIB);
        disk.freeWithoutFiles = 10 * MIB;
        assertThat(disk.free()).isZero();

        DiskSpaceGuard guard = open();

        assertThat(disk.free()).isEqualTo(10 * MIB);
        assertThat(guard.low()).isTrue();
    }

    @Test
    void withoutSpaceAndWithoutBallastTheNodeStaysDown() throws Exception {
        disk.freeWithoutFiles = 3 * MIB;

        Refusal refusal =
                catchThrowableOfType(NodeStartException.class, this::open).refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.STORAGE_FULL);
        assertThat(refusal.message()).contains("3.0 MiB left", "8.0 MiB to start");
    }

    @Test
    void theBallastIsRestoredOnceThereIsSpace() throws Exception {
        disk.freeWithoutFiles = 90 * MIB;
        DiskSpaceGuard guard = open();
        assertThat(directory.resolve(Ballast.FILE)).doesNotExist();

        disk.freeWithoutFiles = 300 * MIB;
        guard.check();

        assertThat(directory.resolve(Ballast.FILE)).hasSize(4 * MIB);
    }

    @Test
    void theLimitsFollowTheSizeOfTheDiskUnlessOneIsSet() {
        long gib = 1024 * MIB;

        assertThat(SpaceLimits.of(0, 16 * MIB, 64 * MIB).writeBytes()).isEqualTo(32 * MIB);
        assertThat(SpaceLimits.of(0, 16 * MIB, 10 * gib).writeBytes()).isEqualTo(512 * MIB);
        assertThat(SpaceLimits.of(0, 16 * MIB, 1000 * gib).writeBytes()).isEqualTo(gib);
        assertThat(SpaceLimits.of(5 * gib, 16 * MIB, 1000 * gib).writeBytes()).isEqualTo(5 * gib);
        assertThat(SpaceLimits.of(0, 16 * MIB, 64 * MIB).ballastBytes())
                .isStrictlyBetween(SpaceLimits.of(0, 16 * MIB, 64 * MIB).startBytes(), 5 * MIB);
        assertThat(SpaceLimits.of(0, 16 * MIB, 64 * MIB).startBytes()).isLessThan(8 * MIB);
    }

    @Test
    void followersLeaveHalfOfTheReserveUnlessACommitNeedsIt() throws Exception {
        disk.freeWithoutFiles = 60 * MIB;
        DiskSpaceGuard guard = open();

        assertThat(guard.tryReserve(6 * MIB, false)).isTrue();
        assertThat(guard.tryReserve(6 * MIB, false)).isFalse();
        assertThat(guard.tryReserve(46 * MIB, true)).isTrue();
        assertThat(guard.tryReserve(1, true)).as("the space for a start").isFalse();
    }

    private DiskSpaceGuard open() throws Exception {
        return DiskSpaceGuard.open(directory, disk, LIMITS);
    }
}
