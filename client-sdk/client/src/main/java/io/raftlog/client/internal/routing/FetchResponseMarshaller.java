package io.raftlog.client.internal.routing;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Parses a fetch response, and copies its records only once: from the network's buffers into one array for each
 * partition. gRPC's own marshaller copies them twice. One array for the whole response would not do, because a paused
 * partition would then retain the records of all others, beyond the prefetch limits.
 *
 * <p>Thread-safe.
 */
final class FetchResponseMarshaller implements MethodDescriptor.Marshaller<FetchResponse> {
    /** The fetch method with this marshaller. */
    static final MethodDescriptor<FetchRequest, FetchResponse> METHOD = BrokerGrpc.getFetchMethod().toBuilder()
            .setResponseMarshaller(new FetchResponseMarshaller())
            .build();

    private static final int PARTITIONS_TAG = lengthDelimited(FetchResponse.PARTITIONS_FIELD_NUMBER);
    private static final int BATCHES_TAG = lengthDelimited(FetchedPartition.BATCHES_FIELD_NUMBER);

    private FetchResponseMarshaller() {}

    private static int lengthDelimited(int field) {
        return field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    }

    @Override
    public InputStream stream(FetchResponse response) {
        return BrokerGrpc.getFetchMethod().streamResponse(response);
    }

    @Override
    public FetchResponse parse(InputStream stream) {
        CodedInputStream in = CodedInputStream.newInstance(stream);
        FetchResponse.Builder response = FetchResponse.newBuilder();
        var fields = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(fields);
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (tag == PARTITIONS_TAG) {
                    ByteString batches = split(in, out);
                    response.addPartitionsBuilder()
                            .mergeFrom(fields.toByteArray())
                            .setBatches(batches);
                    fields.reset();
                } else {
                    require(in.skipField(tag));
                }
            }
            return response.build();
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("an invalid fetch response")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /** Reads one partition. Returns its batches, and writes its other fields to {@code others}. */
    private static ByteString split(CodedInputStream in, CodedOutputStream others) throws IOException {
        ByteString batches = ByteString.EMPTY;
        int outerLimit = in.pushLimit(in.readRawVarint32());
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == BATCHES_TAG) {
                batches = UnsafeByteOperations.unsafeWrap(in.readByteArray());
            } else {
                require(in.skipField(tag, others));
            }
        }
        require(in.getBytesUntilLimit() == 0);
        in.popLimit(outerLimit);
        others.flush();
        return batches;
    }

    private static void require(boolean wellFormed) throws InvalidProtocolBufferException {
        if (!wellFormed) {
            throw new InvalidProtocolBufferException("a message ends too early");
        }
    }
}
