package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.raftlog.hostile.AnyMethod;
import io.raftlog.protocol.ErrorCode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Calls the gRPC services. A message is the name of a method and its request. No answer may be an internal error. */
record GrpcTarget(FuzzedNode node) implements PortTarget {
    private static final Set<String> CHANGING_TOPICS = Set.of("CreateTopic", "AlterTopic", "DeleteTopic", "ChangeNode");

    @Override
    public Grammar grammar() {
        return GrpcGrammar.GRAMMAR;
    }

    @Override
    public void run(byte[] input) throws InvalidProtocolBufferException {
        Variables variables = node.newVariables();
        for (byte[] message : Inputs.messages(input)) {
            Inputs.Named call = Inputs.Named.of(message);
            call(call.in(GrpcGrammar.METHODS), variables.resolve(call.bytes()), variables);
        }
    }

    private void call(MethodDescriptor<?, ?> method, byte[] request, Variables variables)
            throws InvalidProtocolBufferException {
        Descriptors.MethodDescriptor proto = GrpcGrammar.proto(method);
        if (CHANGING_TOPICS.contains(proto.getName())) {
            node.markChanged();
        }
        boolean blocking = proto.getName().equals("AwaitAssignmentChange");
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(
                blocking ? FuzzedNode.BLOCKING_TIMEOUT_MS : FuzzedNode.TIMEOUT_MS, TimeUnit.MILLISECONDS);
        try {
            var responses = ClientCalls.blockingServerStreamingCall(
                    node.channel(), AnyMethod.of(method.getFullMethodName(), method.getType()), options, request);
            while (responses.hasNext()) {
                inspect("", DynamicMessage.parseFrom(proto.getOutputType(), responses.next()), variables);
            }
        } catch (StatusRuntimeException e) {
            boolean allowed = switch (e.getStatus().getCode()) {
                case INVALID_ARGUMENT, RESOURCE_EXHAUSTED -> true;
                case DEADLINE_EXCEEDED, CANCELLED -> blocking;
                default -> false;
            };
            if (!allowed) {
                throw e;
            }
        }
        if (proto.getName().equals("AlterQuota")) {
            node.removeQuotas();
        }
    }

    private static void inspect(String name, Object value, Variables variables) {
        if (value instanceof List<?> list) {
            list.forEach(element -> inspect(name, element, variables));
        } else if (value instanceof DynamicMessage message) {
            Descriptors.Descriptor type = message.getDescriptorForType();
            if (type.getName().equals("Error")) {
                assertThat(message.getField(type.findFieldByName("code")))
                        .as(message::toString)
                        .isNotEqualTo(ErrorCode.INTERNAL.id());
            }
            message.getAllFields().forEach((field, inner) -> inspect(field.getName(), inner, variables));
        } else {
            variables.learn(name, value);
        }
    }
}
