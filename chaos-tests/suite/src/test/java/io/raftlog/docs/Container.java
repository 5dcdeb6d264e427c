package io.raftlog.docs;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * The container of one node, as Compose would start it from {@code docs/containers/compose.yaml}.
 *
 * @param host the name at which other containers reach it
 * @param ports the ports in the container that the file publishes
 */
record Container(String host, String image, Map<String, String> environment, List<Integer> ports) {
    static final String ENTRYPOINT = "tools/release/src/image/entrypoint";

    /** The services of the Compose file. SnakeYAML parses it, because Jackson does not resolve anchors. */
    static JsonNode services() throws IOException {
        Object document = new Yaml().load(Repository.read("docs/containers/compose.yaml"));
        return new ObjectMapper().valueToTree(document).required("services");
    }

    static List<Container> ofCompose() throws IOException {
        List<Container> containers = new ArrayList<>();
        for (Map.Entry<String, JsonNode> service : services().properties()) {
            JsonNode spec = service.getValue();
            if (!spec.has("entrypoint")) {
                containers.add(new Container(
                        service.getKey(),
                        spec.required("image").asString(),
                        spec.required("environment")
                                .propertyStream()
                                .collect(Collectors.toMap(
                                        Map.Entry::getKey,
                                        each -> each.getValue().asString())),
                        spec.required("ports")
                                .valueStream()
                                .map(port -> Integer.valueOf(port.asString().replaceAll(".*:", "")))
                                .toList()));
            }
        }
        return containers;
    }
}
