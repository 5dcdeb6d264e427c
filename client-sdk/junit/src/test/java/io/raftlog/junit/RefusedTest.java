package io.raftlog.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.Admin;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests that invalid uses of the extension fail with a helpful message. */
class RefusedTest {
    @Test
    void aClusterThatCannotStartFailsItsTestsWithTheReason() {
        var summary = Plan.run(Map.of(), TooManyNodes.class);

        assertThat(summary.getTestsFailedCount()).isEqualTo(2);
        assertThat(Plan.failures(summary))
                .contains("99 nodes: a local cluster has 1 to 20")
                .contains("the cluster of 99 nodes could not be started for an earlier test");
    }

    @RaftlogCluster(nodes = 99)
    static class TooManyNodes {
        @Test
        void one() {}

        @Test
        void another() {}
    }

    @Test
    void parametersAreNotInjectedIntoBeforeAll() {
        var summary = Plan.run(Map.of(), ForAll.class);

        assertThat(summary.getTestsStartedCount()).isZero();
        assertThat(Plan.failures(summary))
                .contains("an injected Admin belongs to one test: take it in the test method");
    }

    @RaftlogCluster(nodes = 1)
    static class ForAll {
        @BeforeAll
        static void prepare(Admin admin) {
            admin.listTopics();
        }

        @Test
        void one() {}
    }
}
