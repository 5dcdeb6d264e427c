package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.fault.system.SystemTool;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The objects that {@code helm template} renders from a chart, without a cluster. */
record Chart(List<JsonNode> objects) {
    static final Path SOURCE = Repository.ROOT.resolve("tools/release/src/helm/raftlog");

    /** @param options those of {@code helm template} */
    static Chart render(Path chart, String release, String... options) {
        assertThat(SystemTool.isInstalled("helm"))
                .as("helm is on the PATH; run: sudo .ci/install kubernetes, and add target/kubernetes/bin")
                .isTrue();
        List<String> command = new ArrayList<>(List.of("helm", "template", release, chart.toString()));
        command.addAll(List.of(options));
        List<JsonNode> objects = new ArrayList<>();
        var json = new ObjectMapper();
        for (Object document : new Yaml().loadAll(SystemTool.run(command))) {
            if (document != null) {
                objects.add(json.valueToTree(document));
            }
        }
        return new Chart(objects);
    }

    List<JsonNode> all(String kind) {
        return objects.stream()
                .filter(object -> object.required("kind").asString().equals(kind))
                .toList();
    }

    JsonNode only(String kind) {
        assertThat(all(kind)).as(kind).hasSize(1);
        return all(kind).get(0);
    }

    JsonNode podTemplate() {
        return only("StatefulSet").requiredAt("/spec/template");
    }
}
