package io.raftlog.examples.connect;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/**
 * A source connector that polls a table through JDBC, and makes a record of each new row. The row's id is the record's
 * key and its source offset. So rows must be committed in the order of their ids, and updates and deletes are not seen.
 */
public final class TableSource extends SourceConnector {
    private static final String VERSION = "1";

    private Map<String, String> settings = Map.of();

    @Override
    public ConfigDef config() {
        return new ConfigDef()
                .define("url", ConfigDef.Type.STRING, Importance.HIGH, "The JDBC URL.")
                .define("query", ConfigDef.Type.STRING, Importance.HIGH, "Selects the rows after id ?, by id.")
                .define("topic", ConfigDef.Type.STRING, Importance.HIGH, "The topic for the rows.");
    }

    @Override
    public void start(Map<String, String> settings) {
        this.settings = settings;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return Reader.class;
    }

    /** Uses one task, because there is one query. */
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

    /** Reads the rows. Confined to the thread that Connect gives it. */
    public static final class Reader extends SourceTask {
        private static final int MAX_RECORDS_PER_POLL = 1_000;
        private static final long POLL_INTERVAL_MS = 200;

        private Map<String, String> settings;
        private Map<String, String> sourcePartition;
        private long lastId;

        @Override
        public void start(Map<String, String> settings) {
            this.settings = settings;
            sourcePartition = Map.of("query", settings.get("query"));
            Map<String, Object> stored = context.offsetStorageReader().offset(sourcePartition);
            lastId = stored == null ? 0 : (Long) stored.get("id");
        }

        @Override
        public List<SourceRecord> poll() throws InterruptedException {
            Thread.sleep(POLL_INTERVAL_MS);
            try (var database = DriverManager.getConnection(settings.get("url"))) {
                return newRows(database);
            } catch (SQLException e) {
                throw new ConnectException("cannot read the rows after id " + lastId, e);
            }
        }

        private List<SourceRecord> newRows(Connection database) throws SQLException {
            var records = new ArrayList<SourceRecord>();
            try (var query = database.prepareStatement(settings.get("query"))) {
                query.setLong(1, lastId);
                query.setMaxRows(MAX_RECORDS_PER_POLL);
                try (var rows = query.executeQuery()) {
                    var columns = rows.getMetaData();
                    while (rows.next()) {
                        var row = new LinkedHashMap<String, Object>();
                        for (int column = 1; column <= columns.getColumnCount(); column++) {
                            row.put(columns.getColumnLabel(column), rows.getObject(column));
                        }
                        lastId = rows.getLong("id");
                        records.add(new SourceRecord(
                                sourcePartition, Map.of("id", lastId), settings.get("topic"), null, lastId, null, row));
                    }
                }
            }
            return records;
        }

        @Override
        public void stop() {}

        @Override
        public String version() {
            return VERSION;
        }
    }
}
