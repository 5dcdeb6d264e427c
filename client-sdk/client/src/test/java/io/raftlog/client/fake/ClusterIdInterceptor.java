package io.raftlog.client.fake;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.raftlog.protocol.v1.CallHeaders;

/** Refuses calls that are meant for another cluster, as real nodes do. */
record ClusterIdInterceptor(FakeCluster cluster) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String meant = headers.get(CallHeaders.CLUSTER_ID);
        if (meant == null || meant.equals(cluster.id())) {
            return next.startCall(call, headers);
        }
        if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.BIDI_STREAMING) {
            cluster.foreignStreams().incrementAndGet();
        }
        call.close(Status.FAILED_PRECONDITION.withDescription("it belongs to " + cluster.id()), new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
