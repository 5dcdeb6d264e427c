package io.raftlog.protocol.v1;

import io.grpc.Metadata;
import io.grpc.protobuf.ProtoUtils;

/** The headers of a client's calls. */
public final class CallHeaders {
    /**
     * The id of the cluster that the call is meant for. A node of another cluster ends the call with {@code
     * FAILED_PRECONDITION} and does nothing else. The header is missing in the first call of a client, which may not
     * know the id yet.
     */
    public static final Metadata.Key<String> CLUSTER_ID =
            Metadata.Key.of("raftlog-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

    /** The credentials of a call: {@code Basic} (RFC 7617) or {@code Bearer} (RFC 6750). Sent only over TLS. */
    public static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /** The trailer of a call that a node has refused before it read any message, because the login failed. */
    public static final Metadata.Key<Error> REFUSAL =
            Metadata.Key.of("raftlog-refusal-bin", ProtoUtils.metadataMarshaller(Error.getDefaultInstance()));

    private CallHeaders() {}
}
