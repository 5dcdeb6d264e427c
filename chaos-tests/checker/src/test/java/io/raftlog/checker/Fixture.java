package io.raftlog.checker;

import io.raftlog.history.Histories;
import io.raftlog.history.History;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A history, and exactly the anomalies that the checker must find in it. */
record Fixture(String name, Set<String> expected, Settings settings, History history) {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Returns all fixtures: first the basic ones, then the corner cases. */
    static Stream<Fixture> all() {
        return Stream.of("fixtures.jsonl", "more-fixtures.jsonl").flatMap(Fixture::in);
    }

    private static Stream<Fixture> in(String resource) {
        try (InputStream in = Fixture.class.getResourceAsStream(resource)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().map(Fixture::parse);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Fixture parse(String line) {
        JsonNode fixture = JSON.readTree(line);
        Set<String> expected = new TreeSet<>();
        fixture.get("expect").forEach(name -> expected.add(name.asString()));
        return new Fixture(
                fixture.get("name").asString(),
                expected,
                Settings.parse(fixture.get("cfg").toString()),
                Histories.read(fixture.get("h").toString()));
    }

    /** The labels of the anomalies in a verdict. */
    static Set<String> names(Verdict verdict) {
        Set<String> names = new TreeSet<>();
        verdict.anomalies().forEach(anomaly -> names.add(anomaly.label()));
        return names;
    }

    @Override
    public String toString() {
        return name;
    }
}
