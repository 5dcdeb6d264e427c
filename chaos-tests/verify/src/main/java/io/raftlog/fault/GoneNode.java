package io.raftlog.fault;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.PlacementDescription.State;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Kills a node, and waits until the cluster has created its replicas elsewhere without an operator. Healing starts the
 * node and rebalances, so that later faults find replicas on it. The nodes need the settings {@link #CONFIG}.
 *
 * @param kind {@link FaultKind#NODE_GONE}, or {@link FaultKind#VOTER_GONE}, which also waits until the node has been
 *     replaced as a voter of the metadata group
 * @param wiped whether a machine with an empty disk takes the node's place; otherwise it returns with its old data
 */
public record GoneNode(FaultKind kind, int node, boolean wiped) implements NodeFault {
    /** The delay is longer than most other faults last. Automatic balance would race with the fault {@code move}. */
    public static final Map<String, String> CONFIG = Map.of("node.down.after.ms", "20000", "auto.balance", "false");

    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    @Override
    public void inject(Testbed testbed) {
        if (wiped) {
            new WipedNode(node).inject(testbed);
        } else {
            testbed.kill(node);
        }
        await(
                testbed,
                "have all its replicas created elsewhere",
                admin -> admin.placement().describe(),
                placement -> {
                    PlacementDescription.Member gone = member(placement);
                    return gone.state() == State.DOWN && gone.replicas() == 0;
                });
        if (kind == FaultKind.VOTER_GONE) {
            await(testbed, "get replaced as a voter", Admin::describeCluster, this::isReplacedAsVoter);
        }
    }

    /** Whether another node votes in this node's place. If all nodes vote, as five do, there is none to wait for. */
    boolean isReplacedAsVoter(ClusterDescription cluster) {
        List<Integer> voters = cluster.nodes().stream()
                .filter(ClusterDescription.Node::voter)
                .map(ClusterDescription.Node::nodeId)
                .toList();
        // The number is even during the change, and if the node was dropped without a replacement.
        return voters.size() % 2 == 1
                && (!voters.contains(node) || voters.size() == cluster.nodes().size());
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.startIfStopped(node);
        await(
                testbed,
                "become active",
                admin -> admin.placement().describe(),
                placement -> member(placement).state() == State.ACTIVE);
        await(testbed, "get a plan for its share", admin -> admin.placement().evenOut(ChangeMode.APPLY), moves -> true);
    }

    private PlacementDescription.Member member(PlacementDescription placement) {
        return placement.nodes().stream()
                .filter(member -> member.nodeId() == node)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("node " + node + " is no longer registered"));
    }

    /** Repeats a request until its response passes the test. A request may fail, because leaders change meanwhile. */
    private <T> void await(
            Testbed testbed, String what, Function<Admin, CompletableFuture<T>> request, Predicate<T> done) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        Object last = "no response";
        try (RaftlogClient client = RaftlogClient.connect(testbed.cluster().clientConfig())) {
            while (System.nanoTime() - deadline < 0) {
                try {
                    T response = request.apply(client.admin()).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                    if (done.test(response)) {
                        return;
                    }
                    last = response;
                } catch (ExecutionException | TimeoutException e) {
                    last = e;
                }
                Thread.sleep(POLL_INTERVAL.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
        throw new IllegalStateException(
                "node " + node + " did not " + what + " in " + TIMEOUT.toSeconds() + " s: " + last);
    }

    @Override
    public String description() {
        return (kind == FaultKind.VOTER_GONE ? "the metadata's voter on node " : "node ") + node
                + " gone until the cluster has repaired itself, then back " + (wiped ? "empty" : "with its old data");
    }
}
