package io.raftlog.format;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FormatTest {
    /** The version of this file is what makes an older node refuse the data directory with RL-4016. */
    @Test
    void everyLevelHasANewVersionOfTheMetadataSnapshot() {
        for (int level = 2; level <= Format.NEWEST_LEVEL; level++) {
            assertThat(Format.METADATA_SNAPSHOT.at(level))
                    .as("the version at level %d", level)
                    .isGreaterThan(Format.METADATA_SNAPSHOT.at(level - 1));
        }
    }
}
