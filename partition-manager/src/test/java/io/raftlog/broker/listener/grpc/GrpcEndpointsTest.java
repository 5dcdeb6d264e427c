package io.raftlog.broker.listener.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Permissions;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.DescribeGroupResponse;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.GroupMember;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that every gRPC method of the client services goes through {@link Api}. */
class GrpcEndpointsTest {
    /**
     * The expected permissions of each method. The name in parentheses is the request field that identifies the
     * resource.
     */
    private static final String PERMISSIONS = """
            Produce: WRITE TopicId, WRITE TransactionalId(transactional_id)
            AppendCopies: WRITE TopicId, ALTER TopicId
            Fetch: READ TopicId
            ListOffsets: DESCRIBE TopicId
            TrimPartition: DELETE TopicId
            InitProducer: IDEMPOTENT_WRITE Cluster
            GetMetadata: DESCRIBE Topic(topics)
            GetNodeStatus: DESCRIBE Cluster; at any time
            CreateTopic: CREATE Topic(name)
            AlterTopic: ALTER_CONFIGS Topic(name)
            DeleteTopic: DELETE Topic(name)
            GetCompaction: DESCRIBE TopicId
            MoveReplicas: ALTER Cluster
            CancelMove: ALTER Cluster
            ChangeNode: ALTER Cluster
            RaiseLevel: ALTER Cluster
            Recover: ALTER Cluster; at any time
            GroupHeartbeat: READ Group(group_id), DESCRIBE Topic(topics)
            AwaitAssignmentChange: READ Group(group_id)
            CommitOffsets: READ Group(group_id), READ TopicId, WRITE TransactionalId(transactional_id)
            FetchOffsets: DESCRIBE Group(group_id)
            ListGroups: DESCRIBE Group(*)
            DescribeGroup: DESCRIBE Group(group_id)
            GetGroupLag: DESCRIBE Group(group_ids)
            GetGroupHistory: DESCRIBE Group(group_id)
            ResetOffsets: READ Group(group_id)
            UndoReset: READ Group(group_id)
            DeleteGroup: DELETE Group(group_id)
            ListGroupConfigs: DESCRIBE_CONFIGS Group(*)
            SetGroupConfigs: ALTER_CONFIGS Group(group_id)
            BeginTransaction: WRITE TransactionalId(group_id/12c500ed-0b78-3910-9fb4-6af000000000), WRITE TopicId
            ListTransactions: DESCRIBE TransactionalId(*)
            AbortTransaction: WRITE TransactionalId(transactional_id)
            """;

    private static final List<MethodDescriptor<?, ?>> METHODS = Stream.of(
                    BrokerGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    GroupsGrpc.getServiceDescriptor(),
                    TransactionsGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .toList();

    @Test
    void everyMethodNeedsItsPermissionsAndAllButTheStatusNeedAReadyNode() throws IOException {
        List<Permission> checked = new CopyOnWriteArrayList<>();
        Authorizer recording = (caller, permission) -> {
            checked.add(permission);
            return true;
        };
        var table = new StringBuilder();
        try (var server = new MemoryGrpcServer(1 << 20, recording, NodeMeter.NONE)) {
            server.node.gate.stop();
            for (MethodDescriptor<?, ?> method : METHODS) {
                checked.clear();
                boolean refused = call(server, method).contains("the node is stopping");
                table.append(method.getBareMethodName() + ": " + Permissions.text(checked)
                        + (refused ? "" : "; at any time") + "\n");
            }
        }

        assertThat(table.toString()).isEqualTo(PERMISSIONS);
    }

    @Test
    void aDeniedRequestReachesNoHandlerAndIsCounted() throws IOException {
        List<String> counted = new CopyOnWriteArrayList<>();
        var meter = new NodeMeter() {
            @Override
            public void recordResponse(String method, String code) {
                counted.add(method + " " + code);
            }
        };
        Authorizer denying = (caller, permission) -> false;
        try (var server = new MemoryGrpcServer(1 << 20, denying, meter)) {
            for (MethodDescriptor<?, ?> method : METHODS) {
                assertThat(call(server, method)).as(method.getFullMethodName()).contains("denied for 127.0.0.1");
            }

            assertThat(server.node.proposed).isEmpty();
            assertThat(server.partition.appends).isEmpty();
            await().atMost(MemoryGrpcServer.DEADLINE)
                    .untilAsserted(() -> assertThat(counted)
                            .containsExactlyInAnyOrderElementsOf(METHODS.stream()
                                    .map(method -> method.getBareMethodName() + " " + ErrorCode.LIMIT_EXCEEDED.label())
                                    .toList()));
        }
    }

    /**
     * A response can be huge although it takes little memory, because members can share one subscription. The last two
     * sizes overflow the int in which protobuf computes a message's size.
     */
    @ParameterizedTest
    @ValueSource(ints = {25, 2_049, 4_097})
    void aResponseAboveTheLimitIsRefused(int mebibytes) {
        GroupMember member =
                GroupMember.newBuilder().setClientId("c".repeat(1 << 20)).build();
        DescribeGroupResponse response = DescribeGroupResponse.newBuilder()
                .setGroup(GroupInfo.newBuilder().addAllMembers(Collections.nCopies(mebibytes, member)))
                .build();

        assertThatThrownBy(() -> GrpcEndpoints.requireAtMost(24 << 20, response))
                .isInstanceOfSatisfying(
                        RequestException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED));
        assertThatCode(() -> GrpcEndpoints.requireAtMost((mebibytes + 1L) << 20, response))
                .doesNotThrowAnyException();
    }

    /** Calls a method, and returns its first response or its error status as text. */
    @SuppressWarnings("unchecked") // The builder of a message builds the same type.
    private static <Q, R> String call(MemoryGrpcServer server, MethodDescriptor<Q, R> method) {
        var prototype = (Message)
                Objects.requireNonNull(((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype());
        var options = CallOptions.DEFAULT.withDeadlineAfter(MemoryGrpcServer.DEADLINE.toSeconds(), TimeUnit.SECONDS);
        try {
            return String.valueOf(ClientCalls.blockingUnaryCall(
                    server.channel, method, options, (Q) filled(prototype.toBuilder(), server.id.getTopicId())));
        } catch (StatusRuntimeException e) {
            return e.toString();
        }
    }

    /**
     * Populates a request: each string is set to its field name, each byte string to an id, and each list gets one
     * entry.
     */
    private static Message filled(Message.Builder message, ByteString id) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            Object value = switch (field.getJavaType()) {
                case STRING -> field.getName();
                case BYTE_STRING -> id;
                case MESSAGE -> filled(message.newBuilderForField(field), id);
                default -> null;
            };
            if (value != null && field.isRepeated()) {
                message.addRepeatedField(field, value);
            } else if (value != null) {
                message.setField(field, value);
            }
        }
        return message.build();
    }
}
