package io.raftlog.programs;

import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Writes the running total of the numbers in the topic {@code numbers} to {@code totals}, exactly once. The total and the
 * offsets are in Flink's state.
 *
 * <p>The arguments are {@code bootstrap.servers}, the uid of the sink, and a folder. When the file {@code stop} appears there,
 * the job stops with a savepoint, and names it in the file {@code savepoint}. A job starts from that savepoint if there is one.
 */
public final class FlinkTotals {
    private static final long CHECKPOINT_INTERVAL_MS = 500;
    private static final int TRANSACTION_TIMEOUT_MS = 600_000;

    private FlinkTotals() {}

    public static void main(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[2]);
        Path savepoint = folder.resolve("savepoint");
        var source = KafkaSource.<String>builder()
                .setBootstrapServers(arguments[0])
                .setTopics("numbers")
                .setProperty("isolation.level", "read_committed")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        var sink = KafkaSink.<String>builder()
                .setBootstrapServers(arguments[0])
                .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder()
                        .setTopic("totals")
                        .setValueSerializationSchema(new SimpleStringSchema())
                        .build())
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setProperty("transaction.timeout.ms", String.valueOf(TRANSACTION_TIMEOUT_MS))
                .setTransactionalIdPrefix("totals")
                .build();
        var settings = new Configuration();
        if (Files.exists(savepoint)) {
            settings.set(StateRecoveryOptions.SAVEPOINT_PATH, Files.readString(savepoint));
            settings.set(StateRecoveryOptions.SAVEPOINT_IGNORE_UNCLAIMED_STATE, true);
        }

        var flink = StreamExecutionEnvironment.createLocalEnvironment(1, settings);
        flink.enableCheckpointing(CHECKPOINT_INTERVAL_MS);
        flink.fromSource(source, WatermarkStrategy.noWatermarks(), "numbers")
                .uid("numbers")
                .keyBy(number -> "all")
                .reduce((total, number) -> String.valueOf(Long.parseLong(total) + Long.parseLong(number)))
                .uid("total")
                .sinkTo(sink)
                .uid(arguments[1]);
        JobClient job = flink.executeAsync("totals");
        while (!Files.deleteIfExists(folder.resolve("stop"))) {
            Thread.sleep(CHECKPOINT_INTERVAL_MS);
        }
        Files.writeString(
                savepoint,
                job.stopWithSavepoint(false, folder.toUri().toString(), SavepointFormatType.CANONICAL)
                        .get());
    }
}
