package io.raftlog.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.record.RecordBatchValidator.Valid;
import java.nio.ByteBuffer;
import java.util.Optional;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.domains.Domain;
import net.jqwik.api.domains.DomainContext;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.utils.Utils;

/** Tests that raftlog and Kafka's client library encode and decode batches identically. */
@Domain(SampleDomain.class)
@Domain(DomainContext.Global.class)
class KafkaOracleProperties {

    @Property(tries = 500)
    void kafkaReadsWhatWeWrite(@ForAll SampleBatch sample) {
        ByteBuffer bytes = sample.encode();

        MutableRecordBatch kafka = KafkaOracle.read(bytes);

        kafka.ensureValid();
        assertThat(KafkaOracle.records(kafka)).isEqualTo(sample.records());
        assertThat(kafka.sizeInBytes()).isEqualTo(bytes.remaining());
        assertSameHeader(RecordBatch.of(bytes), kafka);
    }

    @Property(tries = 500)
    void weReadWhatKafkaWrites(@ForAll SampleBatch sample) {
        ByteBuffer bytes = KafkaOracle.write(sample);

        RecordBatch ours = RecordBatch.of(bytes);

        assertThat(Forgery.refusal(bytes, bytes.remaining())).isEmpty();
        assertThat(ours.compression()).isEqualTo(sample.codec());
        assertThat(SampleBatch.decode(ours)).isEqualTo(sample.records());
        assertSameHeader(ours, KafkaOracle.read(bytes));
    }

    @Property(tries = 300)
    void kafkaReadsWhatWeRecompress(
            @ForAll SampleBatch sample, @ForAll CompressionCodec codec, @ForAll @IntRange(min = 1, max = 9) int level) {
        var rules = new BatchRules(
                RecordBatch.MAX_BYTES,
                Integer.MAX_VALUE,
                false,
                false,
                timestamp -> Optional.empty(),
                Optional.of(new CodecAndLevel(codec, level)));
        ByteBuffer sent = KafkaOracle.write(sample);

        ByteBuffer stored = ((Valid) RecordBatchValidator.validate(sent, rules)).batch();

        MutableRecordBatch kafka = KafkaOracle.read(stored);
        assertThat(kafka.compressionType().id).isEqualTo((byte) codec.id());
        assertThat(KafkaOracle.records(kafka)).isEqualTo(sample.records());
        assertThat(SampleBatch.decode(RecordBatch.of(stored))).isEqualTo(sample.records());
        assertThat(kafka.maxTimestamp()).isEqualTo(KafkaOracle.read(sent).maxTimestamp());
        assertThat(kafka.baseSequence()).isEqualTo(sample.baseSequence());
        assertSameHeader(RecordBatch.of(stored), kafka);
    }

    @Property
    void ourUncompressedBytesAreKafkas(@ForAll SampleBatch any) {
        SampleBatch sample = new SampleBatch(
                CompressionCodec.NONE, any.records(), any.producerId(), any.producerEpoch(), any.baseSequence());

        assertThat(sample.encode()).isEqualTo(KafkaOracle.write(sample));
    }

    @Property
    void keysArePartitionedAsInKafka(@ForAll byte[] key) {
        assertThat(KeyPartitioner.murmur2(ByteBuffer.wrap(key))).isEqualTo(Utils.murmur2(key));
        assertThat(KeyPartitioner.partitionFor(key, 7)).isEqualTo(Utils.toPositive(Utils.murmur2(key)) % 7);
    }

    private static void assertSameHeader(RecordBatch ours, MutableRecordBatch kafka) {
        assertThat(ours.crcMatches()).isTrue();
        assertThat(ours.crc()).isEqualTo((int) kafka.checksum());
        assertThat(ours.baseOffset()).isEqualTo(kafka.baseOffset());
        assertThat(ours.lastOffset()).isEqualTo(kafka.lastOffset());
        assertThat(ours.nextOffset()).isEqualTo(kafka.nextOffset());
        assertThat(ours.leaderEpoch()).isEqualTo(kafka.partitionLeaderEpoch());
        assertThat(ours.maxTimestamp()).isEqualTo(kafka.maxTimestamp());
        assertThat(ours.producerId()).isEqualTo(kafka.producerId());
        assertThat(ours.producerEpoch()).isEqualTo(kafka.producerEpoch());
        assertThat(ours.baseSequence()).isEqualTo(kafka.baseSequence());
        assertThat(ours.lastSequence()).isEqualTo(kafka.lastSequence());
        assertThat(ours.count()).isEqualTo(kafka.countOrNull());
        assertThat(ours.compression().id()).isEqualTo(kafka.compressionType().id);
        assertThat(ours.isTransactional()).isEqualTo(kafka.isTransactional());
        assertThat(ours.isControl()).isEqualTo(kafka.isControlBatch());
    }
}
