package io.raftlog.docs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.Yaml;

/**
 * The container of one node, as Compose or Kubernetes would start it from the files in {@code docs/containers}.
 *
 * @param host the name at which other containers reach it
 * @param ports the ports in the container that the file publishes or declares
 */
record Container(String host, String image, Map<String, String> environment, List<Integer> ports) {
    static final String ENTRYPOINT = "tools/release/src/image/entrypoint";
    static final String NAMESPACE = "shop";

    private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");

    /** The services of the Compose file. */
    static JsonNode services() throws IOException {
        return documents("compose.yaml").get(0).required("services");
    }

    static List<Container> ofCompose() throws IOException {
        List<Container> containers = new ArrayList<>();
        for (Map.Entry<String, JsonNode> service : services().properties()) {
            JsonNode spec = service.getValue();
            if (!spec.has("entrypoint")) {
                containers.add(new Container(
                        service.getKey(),
                        spec.required("image").asText(),
                        spec.required("environment")
                                .propertyStream()
                                .collect(Collectors.toMap(
                                        Map.Entry::getKey,
                                        each -> each.getValue().asText())),
                        spec.required("ports")
                                .valueStream()
                                .map(port -> Integer.valueOf(port.asText().replaceAll(".*:", "")))
                                .toList()));
            }
        }
        return containers;
    }

    /** The pods of the StatefulSet in {@link #NAMESPACE}. */
    static List<Container> ofStatefulSet() throws IOException {
        JsonNode set = documents("kubernetes.yaml").stream()
                .filter(document -> document.required("kind").asText().equals("StatefulSet"))
                .findFirst()
                .orElseThrow();
        JsonNode spec = set.requiredAt("/spec/template/spec/containers/0");
        int first = set.at("/spec/ordinals/start").asInt(0);
        List<Container> pods = new ArrayList<>();
        for (int index = first; index < first + set.requiredAt("/spec/replicas").asInt(); index++) {
            String pod = set.requiredAt("/metadata/name").asText() + "-" + index;
            Map<String, String> fields = Map.of(
                    "metadata.name", pod,
                    "metadata.namespace", NAMESPACE,
                    "metadata.labels['apps.kubernetes.io/pod-index']", Integer.toString(index));
            pods.add(new Container(
                    pod + "." + set.requiredAt("/spec/serviceName").asText() + "." + NAMESPACE + ".svc",
                    spec.required("image").asText(),
                    expand(spec.required("env"), fields),
                    spec.required("ports")
                            .valueStream()
                            .map(port -> port.required("containerPort").asInt())
                            .toList()));
        }
        return pods;
    }

    /** Resolves a pod's variables. As in Kubernetes, {@code $(NAME)} can refer only to an earlier one. */
    private static Map<String, String> expand(JsonNode variables, Map<String, String> fields) {
        Map<String, String> environment = new LinkedHashMap<>();
        for (JsonNode variable : variables) {
            String value = variable.has("value")
                    ? REFERENCE
                            .matcher(variable.required("value").asText())
                            .replaceAll(name -> Matcher.quoteReplacement(
                                    Objects.requireNonNull(environment.get(name.group(1)), name.group())))
                    : Objects.requireNonNull(fields.get(
                            variable.requiredAt("/valueFrom/fieldRef/fieldPath").asText()));
            environment.put(variable.required("name").asText(), value);
        }
        return environment;
    }

    /** Parses with SnakeYAML, because Jackson does not resolve anchors. */
    private static List<JsonNode> documents(String file) throws IOException {
        List<JsonNode> documents = new ArrayList<>();
        var mapper = new ObjectMapper();
        new Yaml()
                .loadAll(Repository.read("docs/containers/" + file))
                .forEach(document -> documents.add(mapper.valueToTree(document)));
        return documents;
    }
}
