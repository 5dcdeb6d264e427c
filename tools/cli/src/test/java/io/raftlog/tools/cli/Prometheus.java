package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.TestPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A real Prometheus that scrapes every second. */
final class Prometheus implements AutoCloseable {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    /** The download folder, which is kept between test runs. */
    private static final Path PROGRAMS = Path.of("target", "prometheus").toAbsolutePath();

    private final HttpClient http = HttpClient.newHttpClient();
    private final Process process;
    private final int port;

    private Prometheus(Process process, int port) {
        this.process = process;
        this.port = port;
    }

    /** The folder with the binaries. Skips the test if they cannot be downloaded. */
    static Path programs() {
        try {
            run("../../.ci/prometheus", PROGRAMS.toString());
        } catch (UncheckedIOException e) {
            Assumptions.abort("no Prometheus here: " + e.getMessage());
        }
        return PROGRAMS;
    }

    static Prometheus scraping(Path folder, List<String> targets, String rules) throws IOException {
        Path programs = programs();
        Files.createDirectories(folder);
        Files.writeString(folder.resolve("rules.yml"), rules);
        Path config = Files.writeString(folder.resolve("prometheus.yml"), """
                global: {scrape_interval: 1s, evaluation_interval: 1s}
                rule_files: [rules.yml]
                scrape_configs:
                - job_name: raftlog
                  static_configs: [{targets: %s}]
                """.formatted(targets));
        int port = TestPorts.next();
        Process process = new ProcessBuilder(
                        programs.resolve("prometheus").toString(),
                        "--config.file=" + config,
                        "--storage.tsdb.path=" + folder.resolve("data"),
                        "--web.listen-address=127.0.0.1:" + port)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        return new Prometheus(process, port);
    }

    /** Waits until an expression has a value that is a number. */
    void awaitNumber(String expression) {
        await().atMost(DEADLINE)
                .pollDelay(Duration.ZERO)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(values(expression))
                        .as(expression)
                        .anySatisfy(
                                value -> assertThat(Double.parseDouble(value)).isNotNaN()));
    }

    private List<String> values(String expression) throws IOException {
        String response = get(
                        http,
                        "http://127.0.0.1:" + port + "/api/v1/query?query=" + URLEncoder.encode(expression, UTF_8))
                .body();
        JsonNode result = new ObjectMapper().readTree(response).at("/data/result");
        return result.findValues("value").stream()
                .map(value -> value.get(1).asString())
                .toList();
    }

    static HttpResponse<String> get(HttpClient http, String address) {
        try {
            return http.send(HttpRequest.newBuilder(URI.create(address)).build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(address, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    /** Runs a program to its end and returns its output. Throws if it fails. */
    static String run(String... command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (process.onExit().join().exitValue() != 0) {
                throw new IOException(String.join(" ", command) + " failed: " + output);
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
