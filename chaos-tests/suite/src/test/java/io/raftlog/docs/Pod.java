package io.raftlog.docs;

import static io.raftlog.docs.NetworkHosts.quote;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.fault.system.SystemTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * One incarnation of a pod in {@link Podman}. This class does the work of a kubelet: the pod's first container gets its image,
 * command, variables, volumes and security context from the pod's object. The volume of a claim outlives the pod.
 *
 * <p>Confined to one thread.
 */
final class Pod {
    private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");
    private static final Pattern LABEL = Pattern.compile("metadata\\.labels\\['(.+)']");
    private static final int DEFAULT_MODE = 0644;

    private final Podman podman;
    private final JsonNode object;
    private final String address;
    private final String name;
    private final Path volumes;
    private final Process container;

    /**
     * Starts a pod for which {@link #canMount} holds.
     *
     * @param sources the secrets and config maps of the pod's namespace
     */
    Pod(NetworkHosts hosts, Podman podman, JsonNode object, List<JsonNode> sources, Path folder) throws IOException {
        this.podman = podman;
        this.object = object;
        String machine = object.requiredAt("/spec/nodeName").asString();
        String host = object.requiredAt("/metadata/name").asString();
        address = hosts.address(machine);
        name = host + "." + object.requiredAt("/metadata/namespace").asString();
        volumes = folder.resolve(name);

        Map<String, String> environment = environmentFrom(sources);
        environment.putAll(environment(object, address));
        String options = "--hostname " + host + securityOptions() + createVolumes();
        updateVolumes(sources);
        container =
                podman.startContainer(name, machine, environment, options + " " + imageAndCommand(object, environment));
    }

    private Map<String, String> environmentFrom(List<JsonNode> sources) {
        Map<String, String> variables = new LinkedHashMap<>();
        for (JsonNode from : container(object).path("envFrom")) {
            sources.stream()
                    .filter(source -> source.requiredAt("/metadata/name").equals(from.requiredAt("/secretRef/name")))
                    .flatMap(secret -> secret.required("data").propertyStream())
                    .forEach(entry -> variables.put(
                            entry.getKey(),
                            new String(
                                    Base64.getDecoder().decode(entry.getValue().asString()), UTF_8)));
        }
        return variables;
    }

    /** Whether all secrets and config maps of a pod exist. */
    static boolean canMount(JsonNode pod, List<JsonNode> sources) {
        return pod.requiredAt("/spec/volumes")
                .valueStream()
                .filter(volume -> volume.has("secret") || volume.has("configMap"))
                .allMatch(volume -> source(volume, sources).isPresent());
    }

    private static Optional<JsonNode> source(JsonNode volume, List<JsonNode> sources) {
        String kind = volume.has("secret") ? "Secret" : "ConfigMap";
        JsonNode name = volume.at(volume.has("secret") ? "/secret/secretName" : "/configMap/name");
        return sources.stream()
                .filter(source -> source.required("kind").asString().equals(kind)
                        && source.requiredAt("/metadata/name").equals(name))
                .findAny();
    }

    /** As under containerd, a user that the image does not know gets no name, and has the group 0. */
    private String securityOptions() {
        JsonNode ofPod = object.requiredAt("/spec/securityContext");
        JsonNode own = container(object).required("securityContext");
        var options = new StringBuilder(" --passwd=false --read-only-tmpfs=false");
        if (ofPod.has("runAsUser")) {
            options.append(" --user " + ofPod.path("runAsUser").asLong() + ":"
                    + ofPod.path("runAsGroup").asLong());
        }
        if (ofPod.has("fsGroup")) {
            options.append(" --group-add " + ofPod.path("fsGroup").asLong());
        }
        if (!own.path("allowPrivilegeEscalation").asBoolean(true)) {
            options.append(" --security-opt no-new-privileges");
        }
        own.at("/capabilities/drop").forEach(capability -> options.append(" --cap-drop " + capability.asString()));
        return options + " --read-only=" + own.path("readOnlyRootFilesystem").asBoolean();
    }

    /** Returns the options that mount the volumes. They belong to root and the pod's {@code fsGroup}. */
    private String createVolumes() throws IOException {
        Map<String, JsonNode> declared = new HashMap<>();
        object.requiredAt("/spec/volumes")
                .forEach(volume -> declared.put(volume.required("name").asString(), volume));
        JsonNode group = object.at("/spec/securityContext/fsGroup");
        var options = new StringBuilder();
        for (JsonNode mount : container(object).required("volumeMounts")) {
            String volume = mount.required("name").asString();
            Path directory = volumes.resolve(volume);
            JsonNode spec = Objects.requireNonNull(declared.get(volume), volume);
            if (!spec.has("persistentVolumeClaim")) {
                SystemTool.run("rm", "-rf", directory.toString());
            }
            String mode = spec.has("emptyDir") ? "2777" : group.isMissingNode() ? "755" : "2775";
            SystemTool.run("install", "-d", "-m", mode, "-g", Long.toString(group.asLong()), directory.toString());
            String access = mount.path("readOnly").asBoolean() ? ":ro" : "";
            options.append(" --volume "
                    + quote(directory + ":" + mount.required("mountPath").asString() + access));
        }
        return options.toString();
    }

    /** Writes the present content of the pod's secrets and config maps to their volumes. */
    void updateVolumes(List<JsonNode> sources) throws IOException {
        for (JsonNode volume : object.requiredAt("/spec/volumes")) {
            Optional<JsonNode> source = source(volume, sources);
            if (source.isEmpty()) {
                continue;
            }
            for (Map.Entry<String, JsonNode> entry :
                    source.get().required("data").properties()) {
                String text = entry.getValue().asString();
                Path file = volumes.resolve(volume.required("name").asString()).resolve(entry.getKey());
                Path next = Files.write(
                        file.resolveSibling("..next"),
                        volume.has("secret") ? Base64.getDecoder().decode(text) : text.getBytes(UTF_8));
                Files.setAttribute(
                        next, "unix:mode", volume.findPath("defaultMode").asInt(DEFAULT_MODE));
                if (Files.exists(file) && Files.mismatch(file, next) < 0) {
                    Files.delete(next);
                } else {
                    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
                }
            }
        }
    }

    String address() {
        return address;
    }

    boolean isRunning() {
        return container.isAlive();
    }

    /** Runs the readiness probe once. Fails if the container has ended. */
    boolean isReady() {
        assertThat(isRunning())
                .as("%s runs; its output is in %s.txt", name, volumes)
                .isTrue();
        JsonNode probe = container(object).requiredAt("/readinessProbe/httpGet");
        String url = address + ":" + port(object, probe.required("port").asString())
                + probe.required("path").asString();
        return podman.run("curl -fs --max-time 5 -o /dev/null " + url + " || echo no")
                .isEmpty();
    }

    /** Runs a script in the container, as {@code kubectl exec} does. */
    String exec(String script) {
        return podman.exec(name, script);
    }

    /** Runs the hook {@code preStop} in the background, and then sends SIGTERM, also if the hook has failed. */
    void terminate() throws IOException {
        String hook = command(container(object).requiredAt("/lifecycle/preStop/exec/command"), Map.of());
        podman.start(name, "podman exec %1$s %2$s || true; podman kill --signal TERM %1$s".formatted(name, hook));
    }

    /** Sends a signal, such as {@code KILL} or {@code STOP}, to the node. */
    void signal(String signal) {
        podman.run("podman kill --signal " + signal + " " + name);
    }

    /** Returns the exit code. */
    int awaitEnd() {
        NetworkHosts.await("the end of " + name, () -> !isRunning());
        return container.exitValue();
    }

    /** The last arguments of {@code podman run} for a pod or a pod template. */
    static String imageAndCommand(JsonNode pod, Map<String, String> environment) {
        return "--entrypoint '' " + container(pod).required("image").asString() + " "
                + command(container(pod).required("command"), environment);
    }

    /** Resolves the variables of a pod or a pod template. As in Kubernetes, {@code $(NAME)} can refer only to an earlier one. */
    static Map<String, String> environment(JsonNode pod, String hostAddress) {
        Map<String, String> environment = new LinkedHashMap<>();
        for (JsonNode variable : container(pod).required("env")) {
            String field = variable.at("/valueFrom/fieldRef/fieldPath").asString();
            Matcher label = LABEL.matcher(field);
            String value;
            if (label.matches()) {
                value = pod.at("/metadata/labels").path(label.group(1)).asString();
            } else {
                value = field.equals("status.hostIP")
                        ? hostAddress
                        : expand(variable.required("value").asString(), environment);
            }
            environment.put(variable.required("name").asString(), value);
        }
        return environment;
    }

    private static String expand(String text, Map<String, String> environment) {
        return REFERENCE
                .matcher(text)
                .replaceAll(name -> Matcher.quoteReplacement(environment.getOrDefault(name.group(1), name.group())));
    }

    static JsonNode container(JsonNode pod) {
        return pod.requiredAt("/spec/containers/0");
    }

    static int port(JsonNode pod, String name) {
        return container(pod)
                .required("ports")
                .valueStream()
                .filter(port -> port.required("name").asString().equals(name))
                .findAny()
                .orElseThrow()
                .required("containerPort")
                .asInt();
    }

    /** Returns the arguments as a shell command. */
    private static String command(JsonNode arguments, Map<String, String> environment) {
        return arguments
                .valueStream()
                .map(each -> NetworkHosts.quote(expand(each.asString(), environment)))
                .collect(Collectors.joining(" "));
    }
}
