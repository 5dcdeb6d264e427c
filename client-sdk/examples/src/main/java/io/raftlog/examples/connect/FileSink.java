package io.raftlog.examples.connect;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;

/**
 * A sink connector that prints the value of each record, or appends it to a file as a line. Connect commits the offsets
 * afterwards, so a crash can repeat lines but cannot lose any.
 */
public final class FileSink extends SinkConnector {
    private static final String VERSION = "1";

    private Map<String, String> settings = Map.of();

    @Override
    public ConfigDef config() {
        return new ConfigDef()
                .define("file", ConfigDef.Type.STRING, null, Importance.HIGH, "Without it, lines are printed.");
    }

    @Override
    public void start(Map<String, String> settings) {
        this.settings = settings;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return Writer.class;
    }

    /** Uses a single task, because all lines go to one file. */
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

    /** Writes the lines. Confined to the thread that Connect gives it. */
    public static final class Writer extends SinkTask {
        private Optional<Path> file = Optional.empty();

        @Override
        public void start(Map<String, String> settings) {
            file = Optional.ofNullable(settings.get("file")).map(Path::of);
        }

        /** Writes and syncs the lines, so that nothing is left to flush before an offset commit. */
        @Override
        public void put(Collection<SinkRecord> records) {
            List<String> lines = records.stream()
                    .map(record -> String.valueOf(record.value()))
                    .toList();
            if (file.isEmpty()) {
                lines.forEach(System.out::println);
                return;
            }
            try {
                Files.write(file.get(), lines, CREATE, APPEND, SYNC);
            } catch (IOException e) {
                throw new ConnectException("cannot append to " + file.get(), e);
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
