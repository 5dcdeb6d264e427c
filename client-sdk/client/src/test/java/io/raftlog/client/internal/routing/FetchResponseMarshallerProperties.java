package io.raftlog.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.StatusRuntimeException;
import io.raftlog.client.fake.Nonsense;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import java.io.ByteArrayInputStream;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class FetchResponseMarshallerProperties {
    @Property
    void aResponseIsReadAsItWasSentAndNoPartitionRetainsTheRecordsOfAnother(@ForAll long seed) {
        FetchResponse sent = response(new Random(seed), 10_000);

        FetchResponse read = parse(sent.toByteArray()).orElseThrow();

        assertThat(read).isEqualTo(sent);
        for (FetchedPartition partition : read.getPartitionsList()) {
            assertThat(ByteStrings.arrayBacked(partition.getBatches()).array())
                    .hasSize(partition.getBatches().size());
        }
    }

    @Property
    void damagedBytesAreReadOrRefusedAsByProtobuf(@ForAll long seed) {
        byte[] damaged = new Nonsense(seed).of(response(new Random(seed), 20).toByteArray());

        assertThat(parse(damaged).flatMap(read -> knownFields(read.toByteArray())))
                .isEqualTo(knownFields(damaged));
    }

    @Property(tries = 50)
    void eachPrefixIsReadOrRefusedAsByProtobuf(@ForAll long seed) {
        byte[] whole = response(new Random(seed), 20).toByteArray();

        for (int length = 0; length < whole.length; length++) {
            byte[] prefix = Arrays.copyOf(whole, length);
            assertThat(parse(prefix)).isEqualTo(knownFields(prefix));
        }
    }

    private static FetchResponse response(Random random, int maxBatchBytes) {
        FetchResponse.Builder response = FetchResponse.newBuilder();
        for (int left = random.nextInt(5); left > 0; left--) {
            byte[] batches = new byte[random.nextBoolean() ? random.nextInt(maxBatchBytes) : 0];
            random.nextBytes(batches);
            FetchedPartition.Builder partition = response.addPartitionsBuilder()
                    .setHighWatermark(random.nextLong())
                    .setBatches(ByteString.copyFrom(batches))
                    .setLeaderEpoch(random.nextInt(3));
            if (random.nextBoolean()) {
                partition.setError(Error.newBuilder().setCode(random.nextInt()));
            }
        }
        return response.build();
    }

    private static Optional<FetchResponse> parse(byte[] bytes) {
        try {
            return Optional.of(FetchResponseMarshaller.METHOD.parseResponse(new ByteArrayInputStream(bytes)));
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    private static Optional<FetchResponse> knownFields(byte[] bytes) {
        try {
            return Optional.of(
                    DiscardUnknownFieldsParser.wrap(FetchResponse.parser()).parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty();
        }
    }
}
