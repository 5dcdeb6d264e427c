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
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.Acl;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.CheckAccessRequest;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.DescribeGroupResponse;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.GroupMember;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.SecurityGrpc;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that every gRPC method of the client services goes through {@link Api}. {@code GrpcPermissionsTest} has their permissions. */
class GrpcEndpointsTest {
    /** The methods that need no permission. Their lists are filtered instead. */
    private static final List<String> FILTERED =
            List.of("ListGroups", "ListGroupConfigs", "ListTransactions", "WhoAmI");

    private static final List<MethodDescriptor<?, ?>> METHODS = Stream.of(
                    BrokerGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    GroupsGrpc.getServiceDescriptor(),
                    TransactionsGrpc.getServiceDescriptor(),
                    SecurityGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .toList();

    @Test
    void allMethodsButTheStatusAndTheRecoveryNeedAReadyNode() throws IOException {
        try (var server = new MemoryGrpcServer(1 << 20)) {
            server.node.gate.stop();

            assertThat(METHODS)
                    .filteredOn(method -> !call(server, method).contains("the node is stopping"))
                    .containsExactly(ClusterGrpc.getGetNodeStatusMethod(), ClusterGrpc.getRecoverMethod());
        }
    }

    /** Clients give up on a denial, and the ACLs of a node that is not ready may be old. */
    @Test
    void aNodeThatIsNotReadyDeniesNothingAndTellsAStrangerNoReason() throws IOException {
        try (var server = new MemoryGrpcServer(1 << 20, (caller, permission) -> false, NodeMeter.NONE)) {
            server.node.gate.stop();

            assertThat(METHODS)
                    .allSatisfy(
                            method -> assertThat(call(server, method)).contains("the node is starting or stopping"));
        }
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
        List<MethodDescriptor<?, ?>> guarded = METHODS.stream()
                .filter(method -> !FILTERED.contains(method.getBareMethodName()))
                .toList();
        try (var server = new MemoryGrpcServer(1 << 20, (caller, permission) -> false, meter)) {
            for (MethodDescriptor<?, ?> method : guarded) {
                assertThat(call(server, method)).as(method.getFullMethodName()).contains("User:ANONYMOUS lacks");
            }

            assertThat(server.node.proposed).isEmpty();
            assertThat(server.partition.appends).isEmpty();
            await().atMost(MemoryGrpcServer.DEADLINE)
                    .untilAsserted(() -> assertThat(counted)
                            .containsExactlyInAnyOrderElementsOf(guarded.stream()
                                    .map(method -> method.getBareMethodName() + " " + ErrorCode.NOT_AUTHORIZED.label())
                                    .toList()));
        }
    }

    @Test
    void onlyWhoMayDescribeAllTopicsAndGroupsSeesTheTextOfNotices() throws IOException {
        try (var server = new MemoryGrpcServer(
                1 << 20,
                (caller, permission) -> !permission.equals(Permission.Operation.DESCRIBE.allGroups()),
                NodeMeter.NONE)) {
            assertThat(ClusterGrpc.newBlockingStub(server.channel)
                            .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
                            .toString())
                    .contains("code: " + ErrorCode.STORAGE_FULL.id(), "quarantined")
                    .doesNotContain("it is full", "its log is short");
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
        // A fetch without a size is invalid before its topics are looked at.
        Optional.ofNullable(message.getDescriptorForType().findFieldByName("max_bytes"))
                .ifPresent(field -> message.setField(field, 1));
        // A check without a permission is invalid before the caller is looked at.
        if (message instanceof CheckAccessRequest.Builder check) {
            check.setOperation(Acl.Operation.READ).setResourceType(Acl.ResourceType.TOPIC);
        }
        return message.build();
    }
}
