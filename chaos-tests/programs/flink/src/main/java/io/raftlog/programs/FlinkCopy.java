package io.raftlog.programs;

import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copies the topic {@code input} to {@code output} exactly once. The sink keeps its defaults: a transaction timeout of one
 * hour, and a new transactional id for each subtask and checkpoint. The argument is {@code bootstrap.servers}.
 */
public final class FlinkCopy {
    private static final int PARALLELISM = 2;
    private static final long CHECKPOINT_INTERVAL_MS = 1_000;

    private FlinkCopy() {}

    public static void main(String[] arguments) throws Exception {
        var source = KafkaSource.<String>builder()
                .setBootstrapServers(arguments[0])
                .setTopics("input")
                .setGroupId("flink")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        var sink = KafkaSink.<String>builder()
                .setBootstrapServers(arguments[0])
                .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder()
                        .setTopic("output")
                        .setKeySerializationSchema(new SimpleStringSchema())
                        .setValueSerializationSchema(new SimpleStringSchema())
                        .build())
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix("flink")
                .build();

        var flink = StreamExecutionEnvironment.createLocalEnvironment(PARALLELISM);
        flink.enableCheckpointing(CHECKPOINT_INTERVAL_MS);
        flink.fromSource(source, WatermarkStrategy.noWatermarks(), "input").sinkTo(sink);
        flink.execute("copy");
    }
}
