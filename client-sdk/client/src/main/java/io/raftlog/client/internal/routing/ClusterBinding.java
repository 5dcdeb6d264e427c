package io.raftlog.client.internal.routing;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.protocol.v1.CallHeaders;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Binds a client to one cluster id, which is either configured or taken from the first response. Every call carries the
 * cluster id in a header, which the node checks. Checking once per connection would not be enough, because gRPC may
 * reconnect between two calls.
 *
 * <p>Thread-safe.
 */
final class ClusterBinding implements ClientInterceptor {
    private final AtomicReference<@Nullable String> clusterId;

    ClusterBinding(@Nullable String clusterId) {
        this.clusterId = new AtomicReference<>(clusterId);
    }

    /**
     * Binds the client to the first cluster id that is reported. Throws {@link CallFailedException} for any other id.
     */
    void require(NodeAddress node, String reported) {
        clusterId.compareAndSet(null, reported);
        String own = clusterId.get();
        if (!reported.equals(own)) {
            throw new CallFailedException(
                    wrongCluster(node, "it belongs to cluster \"" + reported + "\", not to \"" + own + "\""));
        }
    }

    static Failure wrongCluster(NodeAddress node, String why) {
        return Failure.of(
                ErrorCode.WRONG_CLUSTER,
                "node at " + node + ": " + why,
                "another cluster uses this address now:  "
                        + ShellCommand.of("cluster info").with("-b", node));
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                String own = clusterId.get();
                if (own != null) {
                    headers.put(CallHeaders.CLUSTER_ID, own);
                }
                super.start(listener, headers);
            }
        };
    }
}
