package io.raftlog.programs;

import org.apache.spark.sql.SparkSession;

/**
 * Copies the topic {@code input} to {@code output} at least once, which is the guarantee of Spark's Kafka sink. The
 * source leaves {@code failOnDataLoss} enabled, so the query fails if offsets go back or records are missing. The
 * arguments are {@code bootstrap.servers} and a folder for checkpoints.
 */
public final class SparkCopy {
    private SparkCopy() {}

    public static void main(String[] arguments) throws Exception {
        SparkSession.builder()
                .master("local[2]")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.ui.enabled", false)
                .getOrCreate()
                .readStream()
                .format("kafka")
                .option("kafka.bootstrap.servers", arguments[0])
                .option("subscribe", "input")
                .option("startingOffsets", "earliest")
                .load()
                .select("key", "value")
                .writeStream()
                .format("kafka")
                .option("kafka.bootstrap.servers", arguments[0])
                .option("topic", "output")
                .option("checkpointLocation", arguments[1])
                .start()
                .awaitTermination();
    }
}
