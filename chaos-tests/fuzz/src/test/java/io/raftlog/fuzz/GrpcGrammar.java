package io.raftlog.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.raftlog.fuzz.Grammar.Template;
import io.raftlog.fuzz.Variables.Symbol;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.QueuesGrpc;
import io.raftlog.protocol.v1.SecurityGrpc;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Generates the requests of every gRPC method.
 */
record GrpcGrammar(Role role, Choices choices) {
    /** The kind of client that the unmutated request appears to come from. */
    enum Role {
        MEMBER,
        /** A group member that uses the transaction from an earlier response. */
        TRANSACTIONAL,
        /** A client that is no member of the group. */
        STANDALONE
    }

    private static final ByteString MEMBER = ProtoGenerator.bytes("ID-OF-THE-MEMBER");

    /** The gRPC methods, keyed by name without the service prefix. */
    static final NavigableMap<String, MethodDescriptor<?, ?>> METHODS = new TreeMap<>();

    static {
        Stream.of(
                        BrokerGrpc.getServiceDescriptor(),
                        ClusterGrpc.getServiceDescriptor(),
                        GroupsGrpc.getServiceDescriptor(),
                        TransactionsGrpc.getServiceDescriptor(),
                        QueuesGrpc.getServiceDescriptor(),
                        SecurityGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .forEach(method -> METHODS.put(proto(method).getName(), method));
    }

    static final Grammar GRAMMAR = new Grammar(templates());

    static Descriptors.MethodDescriptor proto(MethodDescriptor<?, ?> method) {
        return ((ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor()))
                .getMethodDescriptor();
    }

    private static List<Template> templates() {
        List<Template> templates = new ArrayList<>();
        List<String> security = SecurityGrpc.getServiceDescriptor().getMethods().stream()
                .map(method -> proto(method).getName())
                .toList();
        List<String> later = List.of(
                "AwaitMarkers",
                "HoldTransactions",
                "QueueHeartbeat",
                "AcquireRecords",
                "AcknowledgeRecords",
                "ListDeadRecords",
                "RetryDeadRecords",
                "TruncateCopy",
                "TakeMoment",
                "ExportQueue",
                "ImportQueue");
        for (String method : METHODS.keySet()) {
            if (!security.contains(method) && !later.contains(method)) {
                templates.add(template(method, method, predecessors(method), Role.MEMBER));
            }
        }
        for (String method : List.of("Produce", "CommitOffsets")) {
            templates.add(
                    template(method + "+", method, List.of("GroupHeartbeat", "BeginTransaction"), Role.TRANSACTIONAL));
        }
        templates.add(template("GroupHeartbeat+", "GroupHeartbeat", List.of("GroupHeartbeat"), Role.MEMBER));
        templates.add(template("CommitOffsets-", "CommitOffsets", List.of(), Role.STANDALONE));
        // A saved recipe selects a template by its index, so new templates come last.
        Stream.concat(security.stream(), later.stream())
                .forEach(method -> templates.add(template(method, method, predecessors(method), Role.MEMBER)));
        return templates;
    }

    /** Returns the calls that create the state which the given method needs. */
    private static List<String> predecessors(String method) {
        return switch (method) {
            case "AwaitAssignmentChange", "CommitOffsets", "DescribeGroup", "GetGroupHistory", "ListGroups" ->
                List.of("GroupHeartbeat");
            case "FetchOffsets", "GetGroupLag" -> List.of("GroupHeartbeat", "CommitOffsets");
            case "ResetOffsets" -> List.of("CommitOffsets-");
            case "UndoReset", "DeleteGroup" -> List.of("CommitOffsets-", "ResetOffsets");
            case "AbortTransaction", "ListTransactions" -> List.of("BeginTransaction", "Produce+");
            case "AcquireRecords" -> List.of("Produce", "QueueHeartbeat");
            case "AcknowledgeRecords" -> List.of("Produce", "QueueHeartbeat", "AcquireRecords");
            case "ListDeadRecords", "RetryDeadRecords", "ExportQueue", "ImportQueue" ->
                List.of("Produce", "QueueHeartbeat", "AcquireRecords", "AcknowledgeRecords");
            case "Fetch", "TrimPartition", "TruncateCopy", "TakeMoment" -> List.of("Produce");
            case "AlterUser", "DeleteUser", "ListUsers", "ListAcls", "ExplainAccess" -> List.of("CreateUser");
            default -> List.of();
        };
    }

    private static Template template(String name, String method, List<String> after, Role role) {
        Descriptors.Descriptor request =
                proto(Objects.requireNonNull(METHODS.get(method))).getInputType();
        return new Template(
                name,
                after,
                choices -> Inputs.named(
                        method, new ProtoGenerator(choices, new GrpcGrammar(role, choices)::usual).generate(request)));
    }

    private @Nullable Object usual(FieldDescriptor field) {
        boolean transactional = role == Role.TRANSACTIONAL;
        String message = field.getContainingType().getName();
        return switch (field.getName()) {
            case "member_id" -> role == Role.STANDALONE ? ByteString.EMPTY : MEMBER;
            case "member_epoch" -> Symbol.MEMBER_EPOCH.placeholder();
            case "producer_id" -> (long) Symbol.PRODUCER_ID.placeholder();
            case "producer_epoch" -> Symbol.PRODUCER_EPOCH.placeholder();
            case "offset", "before_offset" ->
                field.getFullName().contains("AcknowledgeRecords") ? 0L : (long) Symbol.OFFSET.placeholder();
            case "transactional_id" ->
                message.equals("ProduceRequest") && !transactional
                        ? ""
                        : Vocabulary.GROUP + "/" + ByteStrings.uuid(MEMBER);
            case "transaction" -> transactional || message.startsWith("Abort") ? null : ProtoGenerator.ABSENT;
            case "batches" ->
                ByteString.copyFrom(Batches.generate(choices, transactional ? Symbol.PRODUCER_ID.placeholder() : -1));
            // A joining member must not report any owned partitions.
            case "partitions" ->
                switch (message) {
                    case "OwnedPartitions" -> ProtoGenerator.ABSENT;
                    case "CreateTopicRequest" -> 1;
                    default -> null;
                };
            case "name" -> message.equals("CreateTopicRequest") ? Vocabulary.NEW_TOPIC : null;
            case "topic_id" -> message.equals("GetNodeStatusRequest") ? ByteString.EMPTY : null;
            case "unset_configs" -> ProtoGenerator.ABSENT;
            case "key" -> field.getFullName().contains("GroupConfigs") ? "consumer.session.timeout.ms" : null;
            case "apply" -> true;
            case "queue" -> field.getJavaType() == FieldDescriptor.JavaType.STRING ? Vocabulary.GROUP : false;
            case "start" -> message.equals("QueueHeartbeatRequest") ? ProtoGenerator.ABSENT : null;
            case "max_records" -> 10;
            default -> usualInSecurity(field);
        };
    }

    /** Returns the values that make a credential or an ACL valid, or null for any other field. */
    static @Nullable Object usualInSecurity(FieldDescriptor field) {
        return switch (field.getName()) {
            case "stored_key", "server_key" -> ByteString.copyFrom(new byte[ScramMechanism.SCRAM_SHA_256.keyBytes()]);
            case "iterations" -> ScramCredential.MIN_ITERATIONS;
            case "principal" -> "User:" + FuzzedNode.TOPIC;
            default -> null;
        };
    }
}
