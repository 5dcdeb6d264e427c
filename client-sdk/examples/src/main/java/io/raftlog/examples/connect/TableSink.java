package io.raftlog.examples.connect;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;

/**
 * A sink connector that executes an SQL statement for each record, through JDBC. Connect commits the offsets afterwards,
 * so a crash can repeat records. The statement should therefore be an upsert.
 */
public final class TableSink extends SinkConnector {
    private static final String VERSION = "1";

    private Map<String, String> settings = Map.of();

    @Override
    public ConfigDef config() {
        return new ConfigDef()
                .define("url", ConfigDef.Type.STRING, Importance.HIGH, "The JDBC URL.")
                .define("statement", ConfigDef.Type.STRING, Importance.HIGH, "SQL with a ? for each field.")
                .define("fields", ConfigDef.Type.LIST, Importance.HIGH, "The fields of the value, in order.");
    }

    @Override
    public void start(Map<String, String> settings) {
        this.settings = settings;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return Writer.class;
    }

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

    /** Writes the rows. Confined to the thread that Connect gives it. */
    public static final class Writer extends SinkTask {
        private Map<String, String> settings;

        @Override
        public void start(Map<String, String> settings) {
            this.settings = settings;
        }

        /** Commits one database transaction, so that nothing is left to flush before an offset commit. */
        @Override
        public void put(Collection<SinkRecord> records) {
            String[] fields = settings.get("fields").split(",");
            try (var database = DriverManager.getConnection(settings.get("url"));
                    var statement = database.prepareStatement(settings.get("statement"))) {
                database.setAutoCommit(false);
                for (var record : records) {
                    if (!(record.value() instanceof Map<?, ?> row)) {
                        throw new DataException("the value at offset " + record.kafkaOffset() + " is not an object");
                    }
                    for (int i = 0; i < fields.length; i++) {
                        statement.setObject(i + 1, row.get(fields[i].strip()));
                    }
                    statement.executeUpdate();
                }
                database.commit();
            } catch (SQLException e) {
                throw new ConnectException("cannot write " + records.size() + " rows", e);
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
