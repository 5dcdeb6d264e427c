package io.raftlog.examples.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/**
 * A source connector that follows a growing file and makes a record of each line. Every record carries the byte position
 * after its line. Connect stores that position, and a restarted task continues from it.
 */
public final class FileSource extends SourceConnector {
    private static final String VERSION = "1";

    private Map<String, String> settings = Map.of();

    @Override
    public ConfigDef config() {
        return new ConfigDef()
                .define("file", ConfigDef.Type.STRING, Importance.HIGH, "The file to follow. It must only grow.")
                .define("topic", ConfigDef.Type.STRING, Importance.HIGH, "The topic for its lines.");
    }

    /** Supports exactly-once delivery, because the source offset alone determines what is read next. */
    @Override
    public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> settings) {
        return ExactlyOnceSupport.SUPPORTED;
    }

    @Override
    public void start(Map<String, String> settings) {
        this.settings = settings;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return Reader.class;
    }

    /** Uses one task, so that the lines stay in order. */
    @Override
    public List<Map<String, String>> taskConfigs(int maxTasks) {
        return List.of(settings);
    }

    @Override
    public void stop() {}

    @Override
    public String version() {
        return VERSION;
    }

    /** Reads the file. Confined to the thread that Connect gives it. */
    public static final class Reader extends SourceTask {
        private static final int MAX_RECORDS_PER_POLL = 1_000;
        private static final long IDLE_BACKOFF_MS = 100;

        private Path file;
        private String topic;
        private Map<String, String> sourcePartition;
        private long position;

        @Override
        public void start(Map<String, String> settings) {
            file = Path.of(settings.get("file"));
            topic = settings.get("topic");
            sourcePartition = Map.of("file", file.toString());
            Map<String, Object> stored = context.offsetStorageReader().offset(sourcePartition);
            position = stored == null ? 0 : (Long) stored.get("position");
        }

        @Override
        public List<SourceRecord> poll() throws InterruptedException {
            List<SourceRecord> records = readLines();
            if (records.isEmpty()) {
                Thread.sleep(IDLE_BACKOFF_MS);
            }
            return records;
        }

        /**
         * Reads the complete lines after the current position. A last line without a line feed is left for a later
         * poll.
         */
        private List<SourceRecord> readLines() {
            try (var in = new BufferedInputStream(Files.newInputStream(file))) {
                in.skipNBytes(position);
                var records = new ArrayList<SourceRecord>();
                var line = new ByteArrayOutputStream();
                for (int next = in.read(); next != -1 && records.size() < MAX_RECORDS_PER_POLL; next = in.read()) {
                    if (next != '\n') {
                        line.write(next);
                        continue;
                    }
                    position += line.size() + 1;
                    var offset = Map.of("position", position);
                    records.add(new SourceRecord(
                            sourcePartition, offset, topic, Schema.STRING_SCHEMA, line.toString(UTF_8)));
                    line.reset();
                }
                return List.copyOf(records);
            } catch (NoSuchFileException notYetCreated) {
                return List.of();
            } catch (IOException e) {
                throw new ConnectException("cannot read " + file + " from byte " + position, e);
            }
        }

        @Override
        public void stop() {}

        @Override
        public String version() {
            return VERSION;
        }
    }
}
