package io.raftlog.broker.listener.grpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.Leader;
import io.raftlog.protocol.v1.NodeInfo;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Makes the responses of a named listener name that listener's addresses. Handlers know only the default listener. This
 * class finds leader hints by their type, wherever they are, so a new response cannot be forgotten.
 *
 * <p>Thread-safe.
 *
 * @param addressOf the address of a node's listener; empty if it is not known
 */
record ListenerAddresses(IntFunction<Optional<NodeAddress>> addressOf) implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    @SuppressWarnings("unchecked") // A translated message has the type of its original.
                    public void sendMessage(R response) {
                        super.sendMessage((R) translate((Message) response));
                    }
                },
                headers);
    }

    /** Returns the message itself if it has no address. */
    Message translate(Message message) {
        if (message instanceof Leader leader) {
            return translateHint(leader);
        }
        Message result = message instanceof GetMetadataResponse metadata ? translateNodes(metadata) : message;
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
                continue;
            }
            if (field.isRepeated()) {
                List<?> entries = (List<?>) result.getField(field);
                List<Message> translated = entries.stream()
                        .map(entry -> translate((Message) entry))
                        .toList();
                result = translated.equals(entries) ? result : with(result, field, translated);
            } else if (result.hasField(field)) {
                Message translated = translate((Message) result.getField(field));
                result = translated.equals(result.getField(field)) ? result : with(result, field, translated);
            }
        }
        return result;
    }

    private static Message with(Message message, FieldDescriptor field, Object value) {
        return message.toBuilder().setField(field, value).build();
    }

    /** A hint without an address makes the client ask for the metadata. */
    private Leader translateHint(Leader hint) {
        Leader.Builder translated = hint.toBuilder().clearHost().clearPort();
        if (hint.getPort() != 0) {
            addressOf
                    .apply(hint.getNodeId())
                    .ifPresent(at -> translated.setHost(at.host()).setPort(at.port()));
        }
        return translated.build();
    }

    /** Leaves out the nodes whose address on this listener is not known. */
    private GetMetadataResponse translateNodes(GetMetadataResponse metadata) {
        GetMetadataResponse.Builder translated = metadata.toBuilder().clearNodes();
        for (NodeInfo node : metadata.getNodesList()) {
            addressOf
                    .apply(node.getNodeId())
                    .ifPresent(at -> translated.addNodes(
                            node.toBuilder().setHost(at.host()).setPort(at.port())));
        }
        return translated.build();
    }
}
