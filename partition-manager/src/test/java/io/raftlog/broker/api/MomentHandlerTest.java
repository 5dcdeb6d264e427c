package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.CLUSTER_ACTION;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.TakeMomentRequest;
import io.raftlog.protocol.v1.TakeMomentResponse;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MomentHandlerTest {
    private final MemoryNode node = new MemoryNode();
    private final TransactionCoordinator transactions = node.transactions();
    private final PartitionId output = node.topic("output", 1).partitionId(0);

    /** Nothing writes markers here, so the moments are of another topic. */
    private final TakeMomentRequest.Builder request = TakeMomentRequest.newBuilder()
            .addTopicIds(ByteStrings.of(node.topic("mirrored", 1).id()));

    private boolean disturbs;
    private int commits;
    private long nanos;

    /** The groups are read between the two fingerprints, so a commit at that time disturbs the attempt. */
    private final GroupCoordinator groups = Reflection.newProxy(GroupCoordinator.class, (self, method, arguments) -> {
        if (disturbs) {
            disturbs = false;
            var _ = transactions
                    .init(
                            TransactionalProducer.uninitialized("id-" + commits++),
                            1_000,
                            "",
                            () -> TransactionCoordinator.ANY_EPOCH)
                    .thenCompose(producer -> transactions
                            .add(producer, Set.of(output), false, TransactionCoordinator.ANY_EPOCH)
                            .thenCompose(open -> transactions.end(producer, true)));
        }
        return Set.of();
    });

    private final MomentHandler moments = new MomentHandler(
            MemoryNode.NODE,
            new TransactionHandler(transactions, () -> 1, node.metadata, Authorizer.ALLOW_ALL, InstantSource.system()),
            groups,
            node.leaderQueries(),
            node.metadata,
            PeerPorts.DISCONNECTED,
            other -> true,
            InstantSource.system(),
            () -> nanos += 1_000);

    @Test
    void aReaderCannotUseUpTheHoldsOfAMirror() {
        disturbs = true;
        boolean ofReader = take(Set.of()).getConsistent();
        disturbs = true;
        boolean ofMirror = take(Set.of(CLUSTER_ACTION.cluster())).getConsistent();

        assertThat(ofReader).as("the reader's moment, without a hold").isFalse();
        assertThat(ofMirror).as("the mirror's moment").isTrue();
    }

    @Test
    void theGroupsOfOneUserCannotExceedWhatAMirrorMayAskFor() {
        IntStream.range(0, 10_001).forEach(number -> request.addGroupIds("hog-" + number));

        assertThat(take(Set.of(CLUSTER_ACTION.cluster())).getConsistent()).isTrue();
    }

    private TakeMomentResponse take(Set<Permission> granted) {
        CompletableFuture<TakeMomentResponse> moment = moments.take(
                request.build(),
                new CallerView(
                        (caller, permission) -> granted.contains(permission),
                        Caller.anonymous(InetAddress.getLoopbackAddress(), "test")));
        for (int round = 0; round < 100 && !moment.isDone(); round++) {
            node.runTimers();
        }
        assertThat(moment).isCompleted();
        return moment.join();
    }
}
