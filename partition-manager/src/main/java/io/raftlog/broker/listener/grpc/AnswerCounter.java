package io.raftlog.broker.listener.grpc;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.Error;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts answers by method and error. On a stream each answer counts.
 *
 * <p>Thread-safe.
 */
final class AnswerCounter implements ServerInterceptor {
    private final NodeMeter meter;
    private final Map<Descriptor, ErrorFields> fields = new ConcurrentHashMap<>();

    /** Where a message can have an error: in itself, or in its parts, such as the partitions of a fetch. */
    private record ErrorFields(Optional<FieldDescriptor> own, List<FieldDescriptor> parts) {
        static ErrorFields of(Descriptor type) {
            return new ErrorFields(
                    Optional.ofNullable(type.findFieldByName("error")),
                    type.getFields().stream()
                            .filter(field -> field.isRepeated()
                                    && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                                    && field.getMessageType().findFieldByName("error") != null)
                            .toList());
        }
    }

    AnswerCounter(NodeMeter meter) {
        this.meter = meter;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String method = String.valueOf(call.getMethodDescriptor().getBareMethodName());
        return next.startCall(
                new SimpleForwardingServerCall<Q, A>(call) {
                    @Override
                    public void sendMessage(A answer) {
                        meter.answered(method, code((Message) answer));
                        super.sendMessage(answer);
                    }

                    @Override
                    public void close(Status status, Metadata trailers) {
                        if (!status.isOk()) {
                            meter.answered(method, status.getCode().name());
                        }
                        super.close(status, trailers);
                    }
                },
                headers);
    }

    private String code(Message answer) {
        int id = errorIn(answer);
        return id == 0 ? "ok" : ErrorCode.ofId(id).map(ErrorCode::label).orElse("unknown");
    }

    /** The number of the first error; 0 if there is none. */
    private int errorIn(Message answer) {
        ErrorFields places = fields.computeIfAbsent(answer.getDescriptorForType(), ErrorFields::of);
        if (places.own().filter(answer::hasField).isPresent()) {
            return ((Error) answer.getField(places.own().get())).getCode();
        }
        for (FieldDescriptor parts : places.parts()) {
            for (int i = 0; i < answer.getRepeatedFieldCount(parts); i++) {
                int code = errorIn((Message) answer.getRepeatedField(parts, i));
                if (code != 0) {
                    return code;
                }
            }
        }
        return 0;
    }
}
