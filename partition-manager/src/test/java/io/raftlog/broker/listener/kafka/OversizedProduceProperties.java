package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.TooLongFrameException;
import io.raftlog.broker.listener.kafka.RequestFrames.Frame;
import io.raftlog.budget.MemoryPool;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Holds the streaming parser against Kafka's own, for every version of Produce. */
class OversizedProduceProperties {
    private static final int MAX_BYTES = 64 << 10;

    @Property(tries = 300)
    void eachBatchArrivesIntactOrIsRefusedAndTheNextRequestFollows(@ForAll long seed) {
        var random = new Random(seed);
        var memory = new MemoryPool(1 << 20);
        short version = version(random);
        ProduceRequestData sent = request(random, version);
        var channel = new EmbeddedChannel(new RequestFrames(memory, RequestFramesTest.slot(), MAX_BYTES));

        ByteBuf wire = framed(sent, version).writeInt(1).writeByte(42);
        while (wire.isReadable()) {
            int bytes = 1 + random.nextInt(random.nextInt(50) == 0 ? 20_000 : 3);
            channel.writeInbound(wire.readRetainedSlice(Math.min(bytes, wire.readableBytes())));
        }

        Frame frame = channel.readInbound();
        assertThat(channel.<Frame>readInbound().bytes().array()).containsExactly(42);
        assertThat(frame.bytes().capacity()).isLessThanOrEqualTo(MAX_BYTES);
        RequestHeader.parse(frame.bytes());
        var parsed = (ProduceRequest) frame.parse(RequestParserTest.context(ApiKeys.PRODUCE, version), 1_000)
                .body();
        List<PartitionProduceData> expected = partitions(sent);
        List<PartitionProduceData> actual = partitions(parsed.data());
        assertThat(actual).hasSameSizeAs(expected);
        boolean hasProgress = false;
        for (int i = 0; i < actual.size(); i++) {
            int bytes = expected.get(i).records().sizeInBytes();
            assertThat(actual.get(i).index()).isEqualTo(expected.get(i).index());
            if (actual.get(i).records() instanceof OversizedProduce.Skipped skipped) {
                assertThat(skipped.sizeInBytes()).isEqualTo(bytes);
                assertThat(skipped.refusal().code().retriable()).isEqualTo(hasProgress);
                assertThat(hasProgress || bytes > MAX_BYTES / 2)
                        .as("no small batch fails for good")
                        .isTrue();
            } else {
                assertThat(actual.get(i).records()).isEqualTo(expected.get(i).records());
                hasProgress |= bytes > 0;
            }
        }
    }

    @Property(tries = 300)
    void aGarbledRequestIsFramedOrRefusedAndReleasesItsMemory(@ForAll long seed) {
        var random = new Random(seed);
        var memory = new MemoryPool(1 << 20);
        short version = version(random);
        ByteBuf wire = framed(request(random, version), version);
        wire.setByte(Integer.BYTES + random.nextInt(60), random.nextInt());
        var channel = new EmbeddedChannel(new RequestFrames(memory, RequestFramesTest.slot(), MAX_BYTES));

        try {
            channel.writeInbound(wire);
            channel.<Frame>readInbound().memory().release();
        } catch (TooLongFrameException refused) {
            channel.close();
        }

        assertThat(memory.usedBytes()).isZero();
    }

    private static short version(Random random) {
        return (short) random.nextInt(ApiKeys.PRODUCE.oldestVersion(), ApiKeys.PRODUCE.latestVersion() + 1);
    }

    /** A request that exceeds {@link #MAX_BYTES}. */
    private static ProduceRequestData request(Random random, short version) {
        var request = new ProduceRequestData().setTransactionalId(random.nextBoolean() ? null : "id");
        for (int total = 0; total <= MAX_BYTES; ) {
            var topic =
                    new TopicProduceData().setName("t" + random.nextLong()).setTopicId(new Uuid(1, random.nextLong()));
            for (int count = random.nextInt(4); count > 0; count--) {
                byte[] batch =
                        new byte[random.nextInt(List.of(2, 300, 30_000, 200_000).get(random.nextInt(4)))];
                random.nextBytes(batch);
                total += batch.length;
                var partition = new PartitionProduceData()
                        .setIndex(random.nextInt())
                        .setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(batch)));
                if (ApiKeys.PRODUCE.requestHeaderVersion(version) > 1 && random.nextBoolean()) {
                    partition.unknownTaggedFields().add(new RawTaggedField(300, new byte[random.nextInt(3)]));
                }
                topic.partitionData().add(partition);
            }
            request.topicData().add(topic);
        }
        return request;
    }

    private static ByteBuf framed(ProduceRequestData request, short version) {
        var header = new RequestHeader(ApiKeys.PRODUCE, version, "client", 7);
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), request, version);
        return Unpooled.buffer().writeInt(bytes.remaining()).writeBytes(bytes);
    }

    private static List<PartitionProduceData> partitions(ProduceRequestData request) {
        return request.topicData().stream()
                .flatMap(topic -> topic.partitionData().stream())
                .toList();
    }
}
