package io.raftlog.broker.cluster.recovery;

import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.storage.Founding;
import io.raftlog.broker.storage.Generation;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataReplay;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.v1.NodeAt;
import io.raftlog.metadata.v1.NodeSurvey;
import io.raftlog.metadata.v1.RecoveryOrder;
import io.raftlog.metadata.v1.SurveyRequest;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@code raftlog cluster recover} on the node that received the command. It queries the state of all nodes, plans
 * the recovery, and sends each surviving node its instructions (a {@code RecoveryOrder}). It keeps no state, so after a
 * failure the command can be repeated on any node.
 *
 * <p>Thread-safe. One request runs at a time, on a thread of its own.
 */
public final class RecoveryCoordinator {

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryCoordinator.class);

    /** Exceeds {@link LostMajorityCheck#TIMEOUT}, because a surveyed node may wait that long for its own calls. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(6);

    private static final Duration RESTART_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);

    /**
     * The limit on attempts to propose the recovery. A proposal is refused if the metadata has changed since the nodes
     * were queried.
     */
    private static final int MAX_PROPOSALS = 20;

    private final int nodeId;
    private final HostedMetadataGroup metadata;
    private final Survivor self;
    private final Founding founding;
    private final Generation generation;
    private final InstantSource clock;
    private final PeerPort port;
    private final AtomicBoolean running = new AtomicBoolean();

    public RecoveryCoordinator(
            int nodeId,
            HostedMetadataGroup metadata,
            Survivor self,
            Founding founding,
            Generation generation,
            InstantSource clock) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.self = self;
        this.founding = founding;
        this.generation = generation;
        this.clock = clock;
        this.port = metadata.host().peers().port();
    }

    /**
     * Plans a recovery, and begins it if {@code apply} is set. Once it has begun, the nodes complete it themselves.
     *
     * @param planId the id of the plan that the operator has seen; see {@link RecoveryPlan#refusal}
     */
    public CompletableFuture<RecoveryPlan> recover(String planId, boolean apply) {
        if (!running.compareAndSet(false, true)) {
            return new RequestException(ErrorCode.BUSY, "node " + nodeId + " is planning another recovery", "")
                    .toFuture();
        }
        return CompletableFuture.supplyAsync(
                        () -> run(planId, apply), task -> DaemonThreads.start("raftlog-recovery", task))
                .whenComplete((plan, failure) -> running.set(false));
    }

    private RecoveryPlan run(String planId, boolean apply) {
        Map<Integer, RaftMember> nodes = new TreeMap<>();
        RecoveryPlan plan = planAfterRestarts(
                planId, () -> planOnce(nodes), clock, () -> LockSupport.parkNanos(RETRY_BACKOFF.toNanos()));
        RequestException.throwIfPresent(plan.refusal(planId, apply));
        if (!apply) {
            return plan;
        }
        List<RaftMember> survivors = nodes.values().stream()
                .filter(node -> plan.survivors().contains(node.nodeId()))
                .toList();
        int winner = plan.metadataWinner();
        if (winner == 0 && !plan.survivors().contains(nodeId)) {
            throw new RequestException(
                    ErrorCode.NOT_READY,
                    "node " + nodeId + " has not joined the cluster yet",
                    "name one of nodes " + plan.survivors() + " with -b");
        }
        LOG.warn("recovering from a lost majority with nodes {}, without nodes {}", plan.survivors(), plan.lost());
        RecoveryOrder order = RecoveryOrder.newBuilder()
                .setGeneration(plan.generation())
                .setCoordinator(nodeId)
                .setMetadataWinner(winner)
                .addAllSurvivors(addresses(survivors))
                .addAllAbandoned(plan.abandoned())
                .build();
        // The winner (the node whose metadata is kept) gets the recovery order last, because it then starts the new
        // cluster generation. Any other node would be fenced if it saw that generation before receiving the order.
        plan.survivors().stream().filter(id -> id != winner).forEach(id -> send(id, order, ErrorCode.NOT_READY));
        if (winner == 0) {
            recoverPartitions(plan, survivors);
        } else {
            send(
                    winner,
                    order.toBuilder().setCommand(plan.command(clock.millis())).build(),
                    ErrorCode.METADATA_UNAVAILABLE);
        }
        return plan;
    }

    /** Plans again while a node may be restarting, as nodes do when they find their directory stale. */
    public static RecoveryPlan planAfterRestarts(
            String planId, Supplier<RecoveryPlan> plans, InstantSource clock, Runnable backoff) {
        Instant deadline = clock.instant().plus(RESTART_TIMEOUT);
        while (true) {
            RecoveryPlan plan = plans.get();
            if (!plan.mayMissRestartingNode(planId) || clock.instant().isAfter(deadline)) {
                return plan;
            }
            backoff.run();
        }
    }

    private RecoveryPlan planOnce(Map<Integer, RaftMember> nodes) {
        Map<Integer, NodeSurvey> surveys = surveyAll(nodes);
        // The nodes of another founding would count as lost, although their real directories may be intact.
        RequestException.throwIfPresent(founding.notices().stream()
                .findFirst()
                .map(conflict -> new Refusal(ErrorCode.RECOVERY_REFUSED, conflict.message(), conflict.hint())));
        return plan(surveys);
    }

    /**
     * Queries the state of every known node. Further nodes that the responses name are added to {@code nodes} and
     * queried too.
     */
    private Map<Integer, NodeSurvey> surveyAll(Map<Integer, RaftMember> nodes) {
        Map<Integer, NodeSurvey> surveys = new TreeMap<>();
        List<RaftMember> found = metadata.members();
        do {
            found.forEach(node -> nodes.put(node.nodeId(), node));
            surveys.putAll(survey(found, List.of()));
            found = surveys.values().stream()
                    .flatMap(survey -> MetadataReplay.imageOf(survey).nodes().values().stream())
                    .filter(node -> !nodes.containsKey(node.nodeId()))
                    .map(node -> new RaftMember(node.nodeId(), node.raftAddress()))
                    .distinct()
                    .toList();
        } while (!found.isEmpty());
        List<RaftMember> unreachable = nodes.values().stream()
                .filter(node -> !surveys.containsKey(node.nodeId()))
                .toList();
        return unreachable.isEmpty()
                ? surveys
                : resurvey(
                        nodes.values().stream()
                                .filter(node -> !unreachable.contains(node))
                                .toList(),
                        unreachable);
    }

    /**
     * Surveys nodes that have responded before. Throws if one of them does not respond within {@link #CALL_TIMEOUT}. Calls are
     * repeated, because a survivor refuses them until it has noticed that this node has begun a new generation.
     */
    private Map<Integer, NodeSurvey> resurvey(List<RaftMember> nodes, List<RaftMember> unreachable) {
        Instant deadline = clock.instant().plus(CALL_TIMEOUT);
        while (true) {
            Map<Integer, NodeSurvey> surveys = survey(nodes, unreachable);
            Optional<RaftMember> silent = nodes.stream()
                    .filter(node -> !surveys.containsKey(node.nodeId()))
                    .findFirst();
            if (silent.isEmpty()) {
                return surveys;
            }
            if (clock.instant().isAfter(deadline)) {
                throw unavailable(ErrorCode.NOT_READY, silent.get().nodeId(), "it has stopped responding");
            }
            LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
        }
    }

    /** Queries the state of the given nodes and of the local node. */
    private Map<Integer, NodeSurvey> survey(Collection<RaftMember> nodes, List<RaftMember> unreachable) {
        SurveyRequest request = SurveyRequest.newBuilder()
                .addAllUnreachable(addresses(unreachable))
                .build();
        List<RaftMember> others =
                nodes.stream().filter(node -> node.nodeId() != nodeId).toList();
        Map<Integer, NodeSurvey> surveys = PeerResponses.of(port, others, Survivor.SURVEY, request, CALL_TIMEOUT);
        try {
            surveys.put(nodeId, self.survey(request));
        } catch (IOException e) {
            throw unavailable(ErrorCode.NOT_READY, nodeId, e.toString());
        }
        return surveys;
    }

    private RecoveryPlan plan(Map<Integer, NodeSurvey> surveys) {
        if (generation.unfinished().isPresent() || self.restart().isDone()) {
            throw unavailable(ErrorCode.NOT_READY, nodeId, "it is restarting for a recovery that has begun");
        }
        return RecoveryPlan.of(surveys)
                .orElseThrow(() -> new RequestException(
                        ErrorCode.RECOVERY_REFUSED,
                        "none of the nodes that respond, " + surveys.keySet() + ", has the metadata of the cluster",
                        "start a voter of the metadata group that has its data directory; if none is left, restore"
                                + " a backup into a new cluster"));
    }

    /** @param code the error to throw if sending fails; it tells the client whether the recovery may have begun */
    private void send(int to, RecoveryOrder order, ErrorCode code) {
        try {
            self.issue(to, order, CALL_TIMEOUT);
        } catch (IOException | CompletionException e) {
            throw unavailable(code, to, Futures.cause(e).toString());
        }
    }

    /**
     * Recovers partitions while the metadata group still has a quorum, by proposing a command to it. This node begins
     * the cluster's new generation first. Another node can therefore receive the command only after joining that
     * generation, which fences the lost nodes.
     */
    private void recoverPartitions(RecoveryPlan shown, List<RaftMember> survivors) {
        try {
            generation.begin();
            RecoveryPlan plan = shown;
            for (int attempt = 0; attempt < MAX_PROPOSALS; attempt++) {
                if (metadata.propose(plan.command(clock.millis())).join() instanceof MetadataReply.Done) {
                    return;
                }
                plan = plan(resurvey(survivors, List.of()));
                RequestException.throwIfPresent(plan.refusal(shown.id(), true));
            }
        } catch (IOException | CompletionException | RequestException e) {
            // The outcome is unknown even after a refusal: the command may have been applied, and only a retry of it
            // refused.
            throw unavailable(
                    ErrorCode.METADATA_UNAVAILABLE, nodeId, Futures.cause(e).toString());
        }
        throw unavailable(ErrorCode.METADATA_UNAVAILABLE, nodeId, "the metadata keeps changing");
    }

    private static List<NodeAt> addresses(List<RaftMember> nodes) {
        return nodes.stream()
                .map(node -> NodeAt.newBuilder()
                        .setNodeId(node.nodeId())
                        .setRaftAddress(node.address().toString())
                        .build())
                .toList();
    }

    private static RequestException unavailable(ErrorCode code, int node, String why) {
        return new RequestException(
                code, "the recovery cannot continue on node " + node + ": " + why, "run the command again");
    }
}
