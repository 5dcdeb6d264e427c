package io.raftlog.tools.search;

import com.google.protobuf.TextFormat;
import io.grpc.MethodDescriptor;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.AlterTopicResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.ChangeNodeResponse;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GetCompactionRequest;
import io.raftlog.protocol.v1.GetCompactionResponse;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.MoveReplicasRequest;
import io.raftlog.protocol.v1.MoveReplicasResponse;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.protocol.v1.ReplicaCompaction;
import io.raftlog.protocol.v1.ReplicaMove;
import io.raftlog.protocol.v1.SkipLostRecordsRequest;
import io.raftlog.protocol.v1.SkipLostRecordsResponse;
import io.raftlog.protocol.v1.TrimPartitionRequest;
import io.raftlog.protocol.v1.TrimPartitionResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the commands of an operator through the gRPC ports. Each returns the response as text.
 *
 * <p>Confined to one thread.
 */
final class Operator {
    static final String DONE = "done";

    private static final Duration COMPACTION_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(4);
    private static final Pattern SKIP =
            Pattern.compile("partition skip topic-(\\d)/0 --offsets (\\d+)(?:-(\\d+))? --apply$");
    private static final Pattern TRIM = Pattern.compile("topic trim topic-(\\d) --partition 0 --before (\\d+) --apply");

    private final Machines machines;
    private final Clients clients;
    private final List<PartitionId> partitions;
    private final Ledger ledger;

    Operator(Machines machines, Clients clients, List<PartitionId> partitions, Ledger ledger) {
        this.ledger = ledger;
        this.machines = machines;
        this.clients = clients;
        this.partitions = partitions;
    }

    String move(int partition, List<Integer> nodes) throws IOException {
        return move(MoveReplicasRequest.newBuilder()
                .addMoves(ReplicaMove.newBuilder()
                        .setTopic(History.topicOf(partition))
                        .addAllTo(nodes)));
    }

    String setReplicationFactor(int partition, int factor) throws IOException {
        return move(MoveReplicasRequest.newBuilder()
                .setTopic(History.topicOf(partition))
                .setReplicationFactor(factor));
    }

    private String move(MoveReplicasRequest.Builder request) throws IOException {
        return outcome(callReadyNode(ClusterGrpc.getMoveReplicasMethod(), request.build())
                .map(MoveReplicasResponse::getError));
    }

    /** Makes the topics that are not compacted keep on the disks only what they must. */
    void enableTiering() throws IOException {
        for (int partition = 0; partition < History.COMPACTED; partition++) {
            var request = AlterTopicRequest.newBuilder()
                    .setName(History.topicOf(partition))
                    .putAllSetConfigs(Map.of("remote.storage.enable", "true", "local.retention.ms", "500"))
                    .build();
            if (!machines.await(
                    Duration.ofMinutes(1),
                    () -> outcome(callReadyNode(ClusterGrpc.getAlterTopicMethod(), request)
                                    .map(AlterTopicResponse::getError))
                            .equals(DONE))) {
                throw new AssertionError("cannot enable tiering");
            }
        }
    }

    /** Gives up this many of the oldest records that are still owed. */
    String trimOldest(int partition, int records) throws IOException {
        OptionalLong last = ledger.missing(partition, Map.of()).stream()
                .mapToLong(entry -> entry.offset)
                .sorted()
                .limit(records)
                .max();
        return last.isPresent() && clients.awaitLeader(partition)
                ? trim(partition, last.getAsLong() + 1)
                : "no record, or no leader";
    }

    private String trim(int partition, long beforeOffset) {
        ledger.mayTrim(partition, beforeOffset);
        var request = TrimPartitionRequest.newBuilder()
                .setPartition(partitions.get(partition))
                .setBeforeOffset(beforeOffset);
        return outcome(clients.leader(partition)
                .map(clients.nodes()::get)
                .flatMap(leader -> leader.call(BrokerGrpc.getTrimPartitionMethod(), request.build()))
                .map(TrimPartitionResponse::getError));
    }

    /** Runs each {@code topic trim} that a node names, unless it would give up a record that is owed. */
    List<String> trimLostObjects() {
        List<String> outcomes = new ArrayList<>();
        for (MatchResult hint :
                TRIM.matcher(String.join("\n", problems())).results().toList()) {
            int partition = Integer.parseInt(hint.group(1));
            long before = Long.parseLong(hint.group(2));
            if (ledger.missing(partition, Map.of()).stream().allMatch(entry -> entry.offset >= before)) {
                outcomes.add(hint.group() + ": " + trim(partition, before));
            }
        }
        return outcomes;
    }

    String drain(int nodeId) throws IOException {
        var request = ChangeNodeRequest.newBuilder().setNodeId(nodeId).setChange(ChangeNodeRequest.Change.DRAIN);
        return outcome(callReadyNode(ClusterGrpc.getChangeNodeMethod(), request.build())
                .map(ChangeNodeResponse::getError));
    }

    private <Q, R> Optional<R> callReadyNode(MethodDescriptor<Q, R> method, Q request) throws IOException {
        machines.await(READY_TIMEOUT, () -> readyNode().isPresent());
        return readyNode().flatMap(node -> node.call(method, request));
    }

    private Optional<NodeProcess> readyNode() {
        return clients.statuses().values().stream()
                .filter(GetNodeStatusResponse::getReady)
                .findFirst()
                .map(status -> clients.nodes().get(status.getNodeId()));
    }

    private static String outcome(Optional<io.raftlog.protocol.v1.Error> error) {
        return error.map(refusal -> refusal.getCode() == 0 ? DONE : refusal.getMessage())
                .orElse("no response");
    }

    String compact() throws IOException {
        var request = GetCompactionRequest.newBuilder()
                .setTopicId(partitions.get(History.COMPACTED).getTopicId());
        isCompacting(request.setWithoutDelay(true).build());
        return machines.await(
                        COMPACTION_TIMEOUT,
                        () -> !isCompacting(request.setWithoutDelay(false).build()))
                ? "done"
                : "pending";
    }

    private boolean isCompacting(GetCompactionRequest request) {
        List<GetCompactionResponse> responses = clients.nodes().values().stream()
                .flatMap(node -> node.call(ClusterGrpc.getGetCompactionMethod(), request).stream())
                .toList();
        return responses.stream()
                .flatMap(response -> response.getReplicasList().stream())
                .anyMatch(ReplicaCompaction::getRequested);
    }

    /** Returns the plan of {@code cluster recover} from the first node that has one, or else the last refusal. */
    Optional<RecoverResponse> planRecovery() {
        Optional<RecoverResponse> response = Optional.empty();
        for (NodeProcess node : clients.nodes().values()) {
            response = node.call(ClusterGrpc.getRecoverMethod(), RecoverRequest.getDefaultInstance());
            if (response.filter(plan -> !plan.hasError()).isPresent()) {
                break;
            }
        }
        return response;
    }

    String recover(RecoverResponse plan) {
        var request = RecoverRequest.newBuilder().setPlanId(plan.getPlanId()).setApply(true);
        return outcome(plan.getSurvivorsList().stream()
                        .flatMap(nodeId -> Stream.ofNullable(clients.nodes().get(nodeId)))
                        .findFirst()
                        .flatMap(node -> node.call(ClusterGrpc.getRecoverMethod(), request.build()))
                        .map(RecoverResponse::getError))
                + ": " + TextFormat.printer().emittingSingleLine(true).printToString(plan);
    }

    /** Runs each {@code partition skip} that a node names, unless it needs {@code --force}. */
    List<String> skipLostRecords() {
        List<String> outcomes = new ArrayList<>();
        clients.statuses().forEach((nodeId, status) -> {
            for (Notice notice : status.getNoticesList()) {
                Matcher hint = SKIP.matcher(notice.getHint());
                if (hint.find()) {
                    var request = SkipLostRecordsRequest.newBuilder()
                            .setPartition(partitions.get(Integer.parseInt(hint.group(1))))
                            .setFromOffset(Long.parseLong(hint.group(2)))
                            .setToOffset(Long.parseLong(Objects.requireNonNullElse(hint.group(3), hint.group(2))) + 1)
                            .setTransactions(SkipLostRecordsRequest.Outcome.OUTCOME_COMMIT)
                            .build();
                    outcomes.add(hint.group() + " on node " + nodeId + ": "
                            + outcome(Optional.ofNullable(clients.nodes().get(nodeId))
                                    .flatMap(node -> node.call(ClusterGrpc.getSkipLostRecordsMethod(), request))
                                    .map(SkipLostRecordsResponse::getError)));
                }
            }
        });
        return outcomes;
    }

    /** The problems that {@code cluster health} would print, with their hints. */
    List<String> problems() {
        return clients.statuses().values().stream()
                .flatMap(status -> status.getNoticesList().stream()
                        .filter(notice -> !notice.getOver() && !notice.getWarning())
                        .map(notice ->
                                "node " + status.getNodeId() + ": " + notice.getMessage() + "; " + notice.getHint()))
                .toList();
    }

    /** What each node says about its replica of a partition, and about the moves. */
    List<String> describe(int partition) {
        var request = GetNodeStatusRequest.newBuilder()
                .setTopicId(partitions.get(partition).getTopicId())
                .build();
        TextFormat.Printer printer = TextFormat.printer().emittingSingleLine(true);
        List<String> lines = new ArrayList<>();
        clients.nodes().forEach((nodeId, node) -> {
            node.call(ClusterGrpc.getGetNodeStatusMethod(), request)
                    .ifPresent(status -> status.getReplicasList()
                            .forEach(
                                    replica -> lines.add("node " + nodeId + " has " + printer.printToString(replica))));
            node.call(ClusterGrpc.getGetMetadataMethod(), GetMetadataRequest.getDefaultInstance())
                    .ifPresent(metadata -> metadata.getMovesList()
                            .forEach(move ->
                                    lines.add("node " + nodeId + " knows the move " + printer.printToString(move))));
        });
        return lines;
    }

    /** Whether all nodes are ready, and no replica is moved or repaired. */
    boolean isSettled() {
        Collection<GetNodeStatusResponse> statuses = clients.statuses().values();
        return statuses.size() == machines.ids().size()
                && statuses.stream().allMatch(GetNodeStatusResponse::getReady)
                && problems().isEmpty()
                && readyNode()
                        .flatMap(node ->
                                node.call(ClusterGrpc.getGetMetadataMethod(), GetMetadataRequest.getDefaultInstance()))
                        .filter(metadata -> metadata.getMovesCount() == 0)
                        .isPresent();
    }
}
