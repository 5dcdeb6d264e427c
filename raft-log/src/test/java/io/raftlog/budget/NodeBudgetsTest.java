package io.raftlog.budget;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.NodeBudgets.Settings;
import org.junit.jupiter.api.Test;

class NodeBudgetsTest {
    private static final long SMALLEST_HEAP = 384 << 20;
    private static final int MAX_REQUEST_BYTES = 32 << 20;

    @Test
    void allBudgetsTogetherLeaveThreeTenthsOfTheHeap() {
        for (long heap = SMALLEST_HEAP; heap < 64L << 30; heap += heap / 7) {
            NodeBudgets budgets = NodeBudgets.of(heap, Integer.MAX_VALUE, Settings.DEFAULT);

            assertThat(budgets.maxHeapBytes(MAX_REQUEST_BYTES)).isBetween(heap * 4 / 10, heap * 7 / 10);
        }
    }

    @Test
    void allPortsTogetherStayWithinTheirFileDescriptorsWhateverIsConfigured() {
        for (int sockets = 80; sockets < 500_000; sockets += sockets / 7) {
            for (int configured : new int[] {0, Integer.MAX_VALUE}) {
                NodeBudgets budgets = NodeBudgets.of(4L << 30, sockets, new Settings(0, 0, configured, 1));

                assertThat(budgets.kafkaConnections().limit()
                                + budgets.grpcConnections().limit()
                                + budgets.peerConnections().limit()
                                + budgets.httpConnections().limit())
                        .isLessThanOrEqualTo(sockets);
            }
        }
    }

    @Test
    void theSmallestHeapServesThousandsOfKafkaClients() {
        NodeBudgets budgets = NodeBudgets.of(SMALLEST_HEAP, 5_000, Settings.DEFAULT);

        assertThat(budgets.kafkaConnections().limit()).isGreaterThan(4_000);
    }
}
