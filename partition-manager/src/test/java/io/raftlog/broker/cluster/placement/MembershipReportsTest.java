package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.v1.Command;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class MembershipReportsTest {
    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic orders = node.topic("orders", 2);
    private final Command first = Commands.replicasBegun(1, List.of(orders.partitionId(0)));
    private final Command both = Commands.replicasBegun(1, List.of(orders.partitionId(0), orders.partitionId(1)));
    private final MembershipReports reports = new MembershipReports(node, node.images);

    @Test
    void aReportIsProposedOnceWhileItIsInFlight() {
        Command deleted = Commands.replicaDeleted(orders.partitionId(0), 1);
        Command other = Commands.replicaDeleted(orders.partitionId(1), 1);
        var slow = node.holdProposals();

        List.of(first, deleted, both, deleted, other).forEach(reports::report);
        slow.complete(null);
        reports.report(both);

        assertThat(node.proposed).containsExactly(first, deleted, other, both);
    }

    @Test
    void aFailedReportCanBeRepeated() {
        var slow = node.holdProposals();
        reports.report(first);

        slow.completeExceptionally(new TimeoutException());
        reports.report(first);

        assertThat(node.proposed).containsExactly(first, first);
    }

    @Test
    void aNodeWhoseMetadataLagsDoesNotRepeatACommittedReport() {
        var lagging = new MembershipReports(node, new LatestMetadata());

        lagging.report(first);
        lagging.report(first);

        assertThat(node.proposed).containsExactly(first);
    }
}
