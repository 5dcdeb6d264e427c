package io.raftlog.broker.listener.grpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.raftlog.protocol.v1.CallHeaders;

/**
 * Refuses calls that are meant for another cluster. Such calls arrive if this node has taken over the address of one of
 * that cluster's nodes.
 */
record ClusterIdInterceptor(String clusterId) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String expected = headers.get(CallHeaders.CLUSTER_ID);
        if (expected == null || expected.equals(clusterId)) {
            return next.startCall(call, headers);
        }
        call.close(
                Status.FAILED_PRECONDITION.withDescription(
                        "it belongs to cluster \"" + clusterId + "\", not to \"" + expected + "\""),
                new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
