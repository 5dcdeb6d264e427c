package io.raftlog.examples;

import io.raftlog.examples.support.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.connect.cli.ConnectStandalone;

/**
 * An example of Kafka Connect, which carries the rows of a shop's database through a topic into a warehouse's database.
 * The settings in the folder {@code connect} do that. This program only starts the worker, inserts orders into the
 * one database, and prints what arrives in the other. It runs in a copy of that folder.
 */
public final class Connect {
    private Connect() {}

    public static void main(String[] args) throws Exception {
        String servers = Cluster.kafkaServers(args, new NewTopic("shop.orders", Optional.of(3), Optional.empty()));
        Files.writeString(Path.of("worker.properties"), "bootstrap.servers=" + servers, StandardOpenOption.APPEND);
        try (var shop = create("shop.db", "id INTEGER PRIMARY KEY AUTOINCREMENT, customer, quantity, item");
                var warehouse =
                        create("warehouse.db", "id INTEGER UNIQUE, customer, quantity, item, partition, offset")) {
            String[] settings = {"worker.properties", "source.properties", "sink.properties"};
            var worker = new Thread(() -> ConnectStandalone.main(settings), "worker");
            worker.start();
            for (long printed = 0; worker.isAlive(); printed = printArrivals(warehouse, printed)) {
                sell(shop);
                Thread.sleep(1_000);
            }
        }
    }

    private static Connection create(String file, String columns) throws SQLException {
        // In SQLite's WAL mode, readers do not block the writer.
        var database = DriverManager.getConnection("jdbc:sqlite:" + file + "?journal_mode=WAL&busy_timeout=60000");
        try (var statement = database.createStatement()) {
            statement.execute("CREATE TABLE orders (" + columns + ")");
        }
        return database;
    }

    private static void sell(Connection shop) throws SQLException {
        var random = new Random();
        try (var insert =
                shop.prepareStatement("INSERT INTO orders (customer, quantity, item) VALUES (?, ?, ?) RETURNING *")) {
            insert.setString(1, List.of("ann", "bob", "eve", "joe", "kim").get(random.nextInt(5)));
            insert.setInt(2, 1 + random.nextInt(3));
            insert.setString(3, List.of("tea", "scone", "mug").get(random.nextInt(3)));
            try (var row = insert.executeQuery()) {
                row.next();
                System.out.println("shop.db       " + order(row));
            }
        }
    }

    /** Prints the rows after the given row id, and returns the last row id. */
    private static long printArrivals(Connection warehouse, long after) throws SQLException {
        long last = after;
        try (var select = warehouse.prepareStatement("SELECT rowid, * FROM orders WHERE rowid > ? ORDER BY rowid")) {
            select.setLong(1, after);
            try (var row = select.executeQuery()) {
                while (row.next()) {
                    last = row.getLong("rowid");
                    String record = "shop.orders/" + row.getInt("partition") + "@" + row.getLong("offset");
                    System.out.printf("warehouse.db  %-32s from %s%n", order(row), record);
                }
            }
        }
        return last;
    }

    private static String order(ResultSet row) throws SQLException {
        return "order " + row.getLong("id") + ": " + row.getString("customer") + " buys " + row.getInt("quantity")
                + " x " + row.getString("item");
    }
}
