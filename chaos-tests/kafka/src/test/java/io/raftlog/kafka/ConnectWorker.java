package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.TestPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The Connect worker of {@code docs/how-to/kafka-clients.md}, with exactly-once support for sources. Only one can run
 * at a time.
 */
final class ConnectWorker {
    private static final String LISTENER = "http://127.0.0.1:" + TestPorts.next();

    private ConnectWorker() {}

    /** Writes the worker's properties file into the folder, and returns its path for {@code ConnectDistributed}. */
    static String settings(String servers, Path folder) throws IOException {
        return settings(servers, Map.of(), folder);
    }

    /** @param security the settings with which the worker and its connectors log in */
    static String settings(String servers, Map<String, ?> security, Path folder) throws IOException {
        Map<String, String> settings = Page.settings("config.storage.topic");
        for (String client : List.of("", "producer.", "consumer.", "admin.")) {
            security.forEach((key, value) -> settings.put(client + key, value.toString()));
        }
        settings.put("bootstrap.servers", servers);
        settings.put("listeners", LISTENER);
        settings.put("exactly.once.source.support", "enabled");
        // Do not scan the whole class path for connectors.
        settings.put("plugin.discovery", "service_load");
        return Application.writeSettings(folder.resolve("worker.properties"), settings);
    }

    /** Waits for the worker, and creates the connector that the JSON describes. */
    static void create(String connector) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(LISTENER + "/connectors"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(connector))
                .build();
        await().atMost(KafkaClients.DEADLINE)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> {
                    HttpResponse<String> response =
                            HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
                    assertThat(response.statusCode()).as(response.body()).isEqualTo(201);
                });
    }
}
