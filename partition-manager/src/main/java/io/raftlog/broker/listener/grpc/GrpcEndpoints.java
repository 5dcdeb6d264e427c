package io.raftlog.broker.listener.grpc;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Endpoint;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.common.Futures;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.QueuesGrpc;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntBiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Binds gRPC methods to handlers. Every bound method passes through the {@link Api}.
 *
 * <p>Methods are bound before the server starts; the object is immutable from then on.
 */
final class GrpcEndpoints {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcEndpoints.class);
    private static final String ERROR_FIELD = "error";
    /** The methods whose handlers hand all slow work to other threads. */
    private static final Set<String> LOOP_METHODS = Set.of(
            BrokerGrpc.getProduceMethod().getFullMethodName(),
            BrokerGrpc.getFetchMethod().getFullMethodName());

    private static final Set<String> DATA_METHODS = Set.of(
            BrokerGrpc.getProduceMethod().getFullMethodName(),
            BrokerGrpc.getFetchMethod().getFullMethodName(),
            QueuesGrpc.getAcquireRecordsMethod().getFullMethodName());

    /**
     * For each message type, the fields to search for an error: its own error field, then the repeated fields whose
     * entries have an error field.
     */
    private static final Map<Descriptor, List<FieldDescriptor>> ERROR_FIELDS = new ConcurrentHashMap<>();

    /**
     * The methods that answer topic by topic. Their handlers run if only topics are denied, and check each topic again.
     * So one deleted topic does not fail the others.
     */
    private static final Set<MethodDescriptor<?, ?>> PER_TOPIC_METHODS = Set.of(
            BrokerGrpc.getFetchMethod(),
            BrokerGrpc.getListOffsetsMethod(),
            ClusterGrpc.getGetMetadataMethod(),
            GroupsGrpc.getCommitOffsetsMethod(),
            GroupsGrpc.getFetchOffsetsMethod());

    /** An endpoint of the gRPC protocol. */
    record Method<Q, R>(
            MethodDescriptor<Q, ?> descriptor,
            boolean requiresReadyNode,
            Function<Q, List<Permission>> needs,
            BiFunction<Caller, Q, CompletableFuture<R>> handler,
            BiConsumer<R, Consumer<String>> results)
            implements Endpoint<Q, R> {
        @Override
        public String name() {
            return String.valueOf(descriptor.getBareMethodName());
        }

        @Override
        public List<Permission> permissions(Q request) {
            return needs.apply(request);
        }

        @Override
        public CompletableFuture<R> handle(Caller caller, Q request) {
            return handler.apply(caller, request);
        }

        @Override
        public CompletableFuture<R> handleDenied(Caller caller, Q request, Denials denials) {
            return denials.permissions().stream()
                    .filter(denied -> !PER_TOPIC_METHODS.contains(descriptor)
                            || !(denied.resource() instanceof Resource.Topic
                                    || denied.resource() instanceof Resource.TopicId))
                    .findFirst()
                    .map(denied -> refuse(request, denials.refusal(denied)))
                    .orElseGet(() -> handle(caller, request));
        }

        @Override
        public void reportResult(R response, Consumer<String> result) {
            results.accept(response, result);
        }
    }

    private final Api api;
    private final KeyedExecutor turns;
    private final Map<String, ServerServiceDefinition.Builder> services = new LinkedHashMap<>();

    GrpcEndpoints(Api api, Executor executor) {
        this.api = api;
        this.turns = new KeyedExecutor(executor);
    }

    Api api() {
        return api;
    }

    /**
     * Returns the executor of a call. Produce streams and fetches stay on their event loop, and the fetches of queues use all threads. All
     * other calls run one at a time per user or address. A small request can be expensive to answer, so a flood of such requests would
     * otherwise fill the thread pool's queue.
     */
    Executor executorOf(ServerCall<?, ?> call) {
        if (LOOP_METHODS.contains(call.getMethodDescriptor().getFullMethodName())) {
            return Runnable::run;
        }
        return DATA_METHODS.contains(call.getMethodDescriptor().getFullMethodName())
                ? turns.executor()
                : CallLogin.caller().map(this::executorOf).orElse(turns.executor());
    }

    /**
     * Returns an executor that queues tasks under the caller's user, or its IP address if it has not logged in. The
     * queues are served round-robin.
     */
    Executor executorOf(Caller caller) {
        return task -> turns.supply(caller.isAnonymous() ? caller.address() : caller.principal(), () -> {
            task.run();
            return true;
        });
    }

    /** Binds a unary method that needs a ready node. A failure is sent in the response's field {@code error}. */
    <Q, R extends Message> void unary(
            MethodDescriptor<Q, R> method,
            Function<Q, List<Permission>> permissions,
            BiFunction<Caller, Q, CompletableFuture<R>> handler) {
        unary(method, true, permissions, handler, errorField(method));
    }

    /** @param errorResponse creates the response to a failed request; it may throw a gRPC status instead */
    <Q, R extends Message> void unary(
            MethodDescriptor<Q, R> method,
            boolean requiresReadyNode,
            Function<Q, List<Permission>> permissions,
            BiFunction<Caller, Q, CompletableFuture<R>> handler,
            BiFunction<Q, Error, R> errorResponse) {
        bindUnary(
                method,
                requiresReadyNode,
                permissions,
                (caller, request) -> whileCounted(() -> handler.apply(caller, request)),
                errorResponse);
    }

    /**
     * Binds a unary method whose cost depends on the node's state instead of on the request's size. Its calls run one
     * at a time, and a call that ends while it waits is dropped.
     */
    <Q, R extends Message> void bulk(
            MethodDescriptor<Q, R> method,
            Function<Q, List<Permission>> permissions,
            BiFunction<Caller, Q, CompletableFuture<R>> handler) {
        bulk(method, (caller, request) -> 0, permissions, handler);
    }

    /**
     * Binds an expensive unary method whose calls are spread over several queues. Each queue runs one call at a time.
     *
     * @param queue selects the queue for a request, by number
     */
    <Q, R extends Message> void bulk(
            MethodDescriptor<Q, R> method,
            ToIntBiFunction<Caller, Q> queue,
            Function<Q, List<Permission>> permissions,
            BiFunction<Caller, Q, CompletableFuture<R>> handler) {
        bindUnary(
                method,
                true,
                permissions,
                (caller, request) -> inTurn(
                        List.of(method, queue.applyAsInt(caller, request)), () -> handler.apply(caller, request)),
                errorField(method));
    }

    /**
     * Binds a long poll. The handler must keep little in memory while it waits. If the call is evicted, whatever the
     * handler still holds is outside the memory budget.
     */
    <Q, R extends Message> void longPoll(
            MethodDescriptor<Q, R> method,
            Function<Q, List<Permission>> permissions,
            BiFunction<Caller, Q, CompletableFuture<R>> handler) {
        bindUnary(method, true, permissions, handler, errorField(method));
    }

    /**
     * Runs the current call's handler. The request counts against the {@link CallBudget} until the handler is done, even
     * if the call is cancelled. Otherwise a caller could start unlimited work by cancelling its calls.
     */
    private static <R> CompletableFuture<R> whileCounted(Supplier<CompletableFuture<R>> handler) {
        CompletableFuture<Void> done = CallBudget.current().retainRequestUntil(new CompletableFuture<>());
        CompletableFuture<R> response = Context.current().isCancelled()
                ? callEnded().toFuture()
                : CompletableFuture.completedFuture(handler).thenCompose(Supplier::get);
        response.whenComplete((result, failure) -> done.complete(null));
        return response;
    }

    private <R> CompletableFuture<R> inTurn(Object key, Supplier<CompletableFuture<R>> handler) {
        Context call = Context.current();
        // The queue holds the request only through this reference. The reference is cleared when the call ends, so that
        // the request can be garbage-collected.
        var waiting = new AtomicReference<@Nullable Supplier<CompletableFuture<R>>>(handler);
        CompletableFuture<R> response = turns.submit(key, () -> {
            Context previous = call.attach();
            try {
                return whileCounted(Objects.requireNonNullElse(waiting.getAndSet(null), callEnded()::toFuture));
            } finally {
                call.detach(previous);
            }
        });
        call.addListener(
                ended -> {
                    if (waiting.getAndSet(null) != null) {
                        response.completeExceptionally(callEnded());
                    }
                },
                Runnable::run);
        return response;
    }

    private static RequestException callEnded() {
        return new RequestException(ErrorCode.TIMED_OUT, "the call has ended before its turn", "");
    }

    private <Q, R extends Message> void bindUnary(
            MethodDescriptor<Q, R> method,
            boolean requiresReadyNode,
            Function<Q, List<Permission>> permissions,
            BiFunction<Caller, Q, CompletableFuture<R>> handler,
            BiFunction<Q, Error, R> errorResponse) {
        var endpoint = new Method<Q, R>(
                method,
                requiresReadyNode,
                permissions,
                (caller, request) -> handler.apply(caller, request)
                        .thenApply(response -> requireAtMost(NodeBudgets.MAX_RESPONSE_BYTES, response)),
                (response, result) -> result.accept(label(response)));
        bind(
                method,
                caller -> ServerCalls.asyncUnaryCall((request, out) -> respond(
                        api.call(endpoint, caller, request)
                                .exceptionally(
                                        failure -> errorResponse.apply(request, error(endpoint.name(), failure))),
                        out)));
    }

    /**
     * Refuses an oversized response before it is serialized. A response may contain the same object many times, so its
     * serialized size can far exceed its heap.
     */
    static <R extends Message> R requireAtMost(long maxBytes, R response) {
        long bytes = size(response);
        if (bytes > maxBytes) {
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "the response would have " + bytes + " bytes, more than " + maxBytes,
                    "ask for less at a time, or give the node more heap");
        }
        return response;
    }

    /**
     * The serialized size. Protobuf's own size is an int and overflows at 2 GiB, so the summed size of the nested
     * messages is used if it is larger.
     */
    private static long size(Message message) {
        long nested = 0;
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
                continue;
            }
            if (field.isRepeated()) {
                for (Object entry : (List<?>) message.getField(field)) {
                    nested += size((Message) entry);
                }
            } else if (message.hasField(field)) {
                nested += size((Message) message.getField(field));
            }
        }
        return Math.max(nested, message.getSerializedSize());
    }

    /** Sends the response of the current call. If the call has ended by then, the response is not even serialized. */
    private static <R> void respond(CompletableFuture<R> result, StreamObserver<R> out) {
        Context call = Context.current();
        result.whenComplete((response, status) -> {
            if (status != null) {
                out.onError(status);
            } else if (!call.isCancelled()) {
                out.onNext(response);
                out.onCompleted();
            }
        });
    }

    /** Binds a method that streams or can be cancelled. Its handler must pass each request to {@link Api#call}. */
    <Q, R> void bind(MethodDescriptor<Q, R> method, Function<Caller, ServerCallHandler<Q, R>> handler) {
        services.computeIfAbsent(String.valueOf(method.getServiceName()), ServerServiceDefinition::builder)
                .addMethod(method, (call, headers) -> {
                    Caller caller = CallLogin.caller().orElseThrow();
                    CallBudget.current().assignTo(caller);
                    return handler.apply(caller).startCall(call, headers);
                });
    }

    List<ServerServiceDefinition> services() {
        return services.values().stream()
                .map(ServerServiceDefinition.Builder::build)
                .toList();
    }

    /** Whether a call's path is that of a produce stream or a fetch. */
    static boolean carriesRecords(@Nullable CharSequence path) {
        return path != null
                && !path.isEmpty()
                && DATA_METHODS.contains(path.toString().substring(1));
    }

    /** Creates error responses for a method whose response has the field {@code error}. */
    @SuppressWarnings("unchecked") // The builder of a message builds the same type.
    static <Q, R extends Message> BiFunction<Q, Error, R> errorField(MethodDescriptor<Q, R> method) {
        R prototype =
                Objects.requireNonNull(((PrototypeMarshaller<R>) method.getResponseMarshaller()).getMessagePrototype());
        FieldDescriptor field = Objects.requireNonNull(
                prototype.getDescriptorForType().findFieldByName(ERROR_FIELD), method.getFullMethodName());
        return (request, error) ->
                (R) prototype.toBuilder().setField(field, error).build();
    }

    /** Converts a failure to the error for the response. This is the only place that logs unexpected exceptions. */
    static Error error(String method, Throwable failure) {
        return RequestException.find(failure).map(Protos::error).orElseGet(() -> {
            Throwable cause = Futures.cause(failure);
            LOG.error("{} failed", method, cause);
            return Protos.error(new Refusal(
                    ErrorCode.INTERNAL, method + " failed on this node: " + cause, "see the node's log for details"));
        });
    }

    /** The metrics label of the first error in a response or in one of its entries. */
    private static String label(Message response) {
        int id = firstError(response);
        return id == 0 ? Api.OK : ErrorCode.ofId(id).map(ErrorCode::label).orElse("unknown");
    }

    private static int firstError(Message message) {
        for (FieldDescriptor field :
                ERROR_FIELDS.computeIfAbsent(message.getDescriptorForType(), GrpcEndpoints::errorFields)) {
            if (!field.isRepeated() && message.hasField(field)) {
                return ((Error) message.getField(field)).getCode();
            }
            for (int i = 0; field.isRepeated() && i < message.getRepeatedFieldCount(field); i++) {
                int code = firstError((Message) message.getRepeatedField(field, i));
                if (code != 0) {
                    return code;
                }
            }
        }
        return 0;
    }

    private static List<FieldDescriptor> errorFields(Descriptor type) {
        return Stream.concat(
                        Stream.ofNullable(type.findFieldByName(ERROR_FIELD)),
                        type.getFields().stream()
                                .filter(field -> field.isRepeated()
                                        && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                                        && field.getMessageType().findFieldByName(ERROR_FIELD) != null))
                .toList();
    }
}
