package io.raftlog.broker.listener.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.runtime.ListEntries;
import io.raftlog.protocol.MessageEntries;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.QueuesGrpc;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Reports an unreadable message as the caller's error: {@code INVALID_ARGUMENT}, or {@code RESOURCE_EXHAUSTED} if it is
 * too large for its method. gRPC itself would return {@code UNKNOWN} and log a stack trace each time, so any
 * caller could fill the disk.
 */
final class MessageGuard {
    /** The size limit of a request without records. A fetch of 5,000 partitions has a tenth of this size. */
    private static final int MAX_CONTROL_BYTES = 2 << 20;

    private static final Set<String> WITH_RECORDS = Set.of(
            BrokerGrpc.getProduceMethod().getFullMethodName(),
            BrokerGrpc.getAppendCopiesMethod().getFullMethodName(),
            QueuesGrpc.getImportQueueMethod().getFullMethodName());

    private MessageGuard() {}

    /** A placeholder for a message that could not be parsed. */
    private record Unreadable(Status status) {}

    static ServerServiceDefinition around(ServerServiceDefinition service, Api api) {
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        service.getMethods().forEach(method -> methods.add(around(method, api)));
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder guarded = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(guarded::addMethod);
        return guarded.build();
    }

    private static <Q, A> ServerMethodDefinition<Object, A> around(ServerMethodDefinition<Q, A> method, Api api) {
        MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
        return ServerMethodDefinition.create(
                descriptor.toBuilder(new GuardedMarshaller<>(descriptor), descriptor.getResponseMarshaller())
                        .build(),
                new Handler<>(method.getServerCallHandler(), api));
    }

    private record GuardedMarshaller<Q>(MethodDescriptor<Q, ?> method) implements MethodDescriptor.Marshaller<Object> {
        @Override
        public InputStream stream(Object value) {
            throw new UnsupportedOperationException("a node does not send requests here");
        }

        @Override
        public Object parse(InputStream stream) {
            try {
                if (stream.available() > MAX_CONTROL_BYTES && !WITH_RECORDS.contains(method.getFullMethodName())) {
                    return new Unreadable(Status.RESOURCE_EXHAUSTED.withDescription("a request of " + stream.available()
                            + " bytes; " + method.getFullMethodName() + " takes at most " + MAX_CONTROL_BYTES));
                }
                return parseWithinLimits(stream);
            } catch (StatusRuntimeException e) {
                return unreadable(e.getCause() == null ? e : e.getCause());
            } catch (IOException | RuntimeException e) {
                return unreadable(e);
            }
        }

        private Object parseWithinLimits(InputStream stream) throws IOException {
            byte[] bytes = new byte[stream.available()];
            new DataInputStream(stream).readFully(bytes);
            var prototype = (Message) Objects.requireNonNull(
                    ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype());
            int entries = MessageEntries.count(
                    CodedInputStream.newInstance(bytes), prototype.getDescriptorForType(), ListEntries.MAX);
            if (entries > ListEntries.MAX) {
                return new Unreadable(Status.RESOURCE_EXHAUSTED.withDescription("a request has at most "
                        + ListEntries.MAX + " repeated or unknown fields; send fewer at a time"));
            }
            if (entries > ListEntries.FREE && !CallBudget.current().tryCountEntries(entries)) {
                return new Unreadable(Status.UNAVAILABLE.withDescription("the node has no memory for a request of "
                        + entries + " entries now; the limit is max.in.flight.bytes"));
            }
            CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
            // Requests with record batches are parsed without copying. The fields of other requests are copied, because
            // a field kept in long-lived state would otherwise retain the request's whole array.
            in.enableAliasing(WITH_RECORDS.contains(method.getFullMethodName()));
            // Unknown fields are dropped to save memory: a long poll keeps its request on the heap even after its call
            // has ended.
            return DiscardUnknownFieldsParser.wrap(prototype.getParserForType()).parseFrom(in);
        }

        private Unreadable unreadable(Throwable cause) {
            return new Unreadable(Status.INVALID_ARGUMENT.withDescription(
                    "not a request of " + method.getFullMethodName() + ": " + cause.getMessage()));
        }
    }

    private record Handler<Q, A>(ServerCallHandler<Q, A> guarded, Api api) implements ServerCallHandler<Object, A> {
        @Override
        @SuppressWarnings("unchecked") // The call only yields requests, and each was parsed as a Q.
        public ServerCall.Listener<Object> startCall(ServerCall<Object, A> call, Metadata headers) {
            ServerCall.Listener<Q> listener = guarded.startCall((ServerCall<Q, A>) (ServerCall<?, A>) call, headers);
            return new Listener<>(call, listener, api);
        }
    }

    /** Closes the call when a message is unreadable. gRPC calls this listener from one thread at a time. */
    private static final class Listener<Q> extends ForwardingServerCallListener<Object> {
        private final ServerCall<Object, ?> call;
        private final ServerCall.Listener<Q> guarded;
        private final Api api;
        private boolean refused;

        Listener(ServerCall<Object, ?> call, ServerCall.Listener<Q> guarded, Api api) {
            this.api = api;
            this.call = call;
            this.guarded = guarded;
        }

        @Override
        @SuppressWarnings("unchecked") // Every forwarded message was parsed as a Q.
        protected ServerCall.Listener<Object> delegate() {
            return (ServerCall.Listener<Object>) guarded;
        }

        @Override
        public void onMessage(Object message) {
            if (refused) {
                return;
            }
            if (message instanceof Unreadable unreadable) {
                refused = true;
                api.countMalformed(
                        String.valueOf(call.getMethodDescriptor().getBareMethodName()),
                        unreadable.status().getCode().name());
                call.close(unreadable.status(), new Metadata());
                // Notify the handler, which may have received earlier messages of this call.
                guarded.onCancel();
            } else {
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!refused) {
                super.onHalfClose();
            }
        }

        @Override
        public void onReady() {
            if (!refused) {
                super.onReady();
            }
        }

        @Override
        public void onCancel() {
            if (!refused) {
                super.onCancel();
            }
        }

        @Override
        public void onComplete() {
            if (!refused) {
                super.onComplete();
            }
        }
    }
}
