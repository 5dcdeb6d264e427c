package io.raftlog.raft.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class ExpectedClosesTest {
    private static final UUID GROUP = new UUID(17, 42);
    private static final UUID OTHER = new UUID(17, 43);

    private final ExpectedCloses closes = new ExpectedCloses();

    @Test
    void onlyRequestedClosesAreExpected() {
        closes.expect(GROUP);

        assertThat(closes.expects(GROUP)).isTrue();
        assertThat(closes.expects(OTHER)).isFalse();
    }

    @Test
    void afterAGroupIsReopenedItsClosingIsUnexpected() {
        closes.expect(GROUP);
        closes.cancelExpectation(GROUP);

        assertThat(closes.expects(GROUP)).isFalse();
    }

    @Test
    void whenTheServerClosesAllGroupsMayClose() {
        closes.expectAll();
        closes.cancelExpectation(GROUP);

        assertThat(closes.expects(GROUP)).isTrue();
        assertThat(closes.expects(OTHER)).isTrue();
    }

    @Test
    void deletedGroupsDoNotAccumulate() {
        closes.expectDeletion(GROUP);
        closes.expectDeletion(OTHER);
        for (int i = 1; i < ExpectedCloses.MAX_DELETED; i++) {
            closes.expectDeletion(new UUID(-1, i));
        }

        assertThat(closes.expects(GROUP)).isFalse();
        assertThat(closes.expects(OTHER)).isTrue();
    }
}
