package io.raftlog.broker.listener.grpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.raftlog.broker.access.Caller;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.CallHeaders;
import io.raftlog.protocol.v1.Error;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Carries the outcome of a login from {@link ConnectionLogin} into the context of a gRPC call: the caller, or the reason
 * why the call is refused.
 *
 * <p>Immutable.
 */
final class CallLogin extends ServerStreamTracer {
    /** The login of the call whose headers gRPC is handling on this thread. The tracer factory takes it from here. */
    static final ThreadLocal<@Nullable CallLogin> STARTING = new ThreadLocal<>();

    private static final Context.Key<CallLogin> CURRENT = Context.key("raftlog-login");

    private final @Nullable Caller caller;
    private final Error refusal;

    private CallLogin(@Nullable Caller caller, Error refusal) {
        this.caller = caller;
        this.refusal = refusal;
    }

    static CallLogin admitted(Caller caller) {
        return new CallLogin(caller, Error.getDefaultInstance());
    }

    static CallLogin refused(Error refusal) {
        return new CallLogin(null, refusal);
    }

    /** Makes the server end each refused call. Must be called after all other interceptors are added, to run first. */
    static NettyServerBuilder install(NettyServerBuilder server) {
        return server.intercept(new Gate()).addStreamTracerFactory(new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return Objects.requireNonNull(STARTING.get(), "a call has bypassed the login");
            }
        });
    }

    /** Returns the caller of the call whose handler runs on this thread; empty if the call is refused. */
    static Optional<Caller> caller() {
        return Optional.ofNullable(Objects.requireNonNull(CURRENT.get()).caller);
    }

    boolean isRefused() {
        return caller == null;
    }

    @Override
    public Context filterContext(Context parent) {
        return parent.withValue(CURRENT, this);
    }

    private static final class Gate implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            CallLogin login = Objects.requireNonNull(CURRENT.get());
            if (!login.isRefused()) {
                return next.startCall(call, headers);
            }
            boolean retriable = ErrorCode.ofId(login.refusal.getCode())
                    .filter(ErrorCode::retriable)
                    .isPresent();
            var trailers = new Metadata();
            trailers.put(CallHeaders.REFUSAL, login.refusal);
            call.close(
                    (retriable ? Status.UNAVAILABLE : Status.UNAUTHENTICATED)
                            .withDescription(login.refusal.getMessage()),
                    trailers);
            return new ServerCall.Listener<>() {};
        }
    }
}
