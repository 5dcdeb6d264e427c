package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.stub.ClientCalls;
import io.raftlog.hostile.AnyMethod;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Calls the gRPC services. A message is the name of a method and its request. No answer may be an internal error. */
record GrpcTarget(FuzzedNode node) implements PortTarget {
    private static final Set<String> LONG_POLLS = Set.of("Fetch", "AwaitAssignmentChange");
    private static final NavigableMap<String, MethodDescriptor<?, ?>> METHODS = new TreeMap<>();

    static {
        Stream.of(
                        BrokerGrpc.getServiceDescriptor(),
                        ClusterGrpc.getServiceDescriptor(),
                        GroupsGrpc.getServiceDescriptor(),
                        TransactionsGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .forEach(method -> METHODS.put(proto(method).getName(), method));
    }

    private static Descriptors.MethodDescriptor proto(MethodDescriptor<?, ?> method) {
        return ((ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor()))
                .getMethodDescriptor();
    }

    @Override
    public List<byte[]> seeds() {
        byte[] join = requests("GroupHeartbeat").get(0);
        List<byte[]> seeds = new ArrayList<>();
        METHODS.forEach((name, method) -> {
            boolean needsMember = proto(method).getInputType().findFieldByName("member_id") != null;
            requests(name).forEach(request -> seeds.add(needsMember ? Inputs.of(List.of(join, request)) : request));
        });
        return seeds;
    }

    private static List<byte[]> requests(String method) {
        return ProtoSeeds.of(proto(Objects.requireNonNull(METHODS.get(method))).getInputType()).stream()
                .map(request -> Inputs.named(method, request))
                .toList();
    }

    @Override
    public void run(byte[] input) throws InvalidProtocolBufferException {
        for (byte[] message : Inputs.messages(input)) {
            Inputs.Named call = Inputs.Named.of(message);
            call(call.in(METHODS), Checksums.ofBatches(node.withTopicId(call.bytes())));
        }
    }

    private void call(MethodDescriptor<?, ?> method, byte[] request) throws InvalidProtocolBufferException {
        boolean longPoll = LONG_POLLS.contains(proto(method).getName());
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(
                longPoll ? FuzzedNode.LONG_POLL_MS : FuzzedNode.TIMEOUT_MS, TimeUnit.MILLISECONDS);
        try {
            var responses = ClientCalls.blockingServerStreamingCall(
                    node.channel(), AnyMethod.of(method.getFullMethodName(), method.getType()), options, request);
            while (responses.hasNext()) {
                assertNoInternalError(DynamicMessage.parseFrom(proto(method).getOutputType(), responses.next()));
            }
        } catch (StatusRuntimeException e) {
            boolean allowed = switch (e.getStatus().getCode()) {
                case INVALID_ARGUMENT, RESOURCE_EXHAUSTED -> true;
                default ->
                    longPoll
                            && Set.of(Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED)
                                    .contains(e.getStatus().getCode());
            };
            if (!allowed) {
                throw e;
            }
        }
    }

    private static void assertNoInternalError(Object value) {
        if (value instanceof List<?> list) {
            list.forEach(GrpcTarget::assertNoInternalError);
        } else if (value instanceof DynamicMessage message) {
            Descriptors.Descriptor type = message.getDescriptorForType();
            if (type.getName().equals("Error")) {
                assertThat(message.getField(type.findFieldByName("code")))
                        .as("%s", message)
                        .isNotEqualTo(ErrorCode.INTERNAL.id());
            }
            message.getAllFields().values().forEach(GrpcTarget::assertNoInternalError);
        }
    }
}
