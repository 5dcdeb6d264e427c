package io.raftlog.docs;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The pods of a rendered {@link Chart}, without a control plane: the test starts and stops each {@link Pod}. Several clusters can share
 * the machines' network and one {@link Podman}. No pod has a zone, so the chart needs {@code spread=hosts}.
 *
 * <p>Confined to one thread.
 */
final class ChartPods {
    private final NetworkHosts hosts;
    private final Podman podman;
    private final JsonNode statefulSet;
    private final List<String> machines;
    private final Path folder;
    private final List<JsonNode> sources;
    private final Map<Integer, Pod> pods = new HashMap<>();

    /** @param machines those of the pods 1, 2 and so on */
    ChartPods(NetworkHosts hosts, Podman podman, Chart chart, List<String> machines, Path folder) throws IOException {
        this.hosts = hosts;
        this.podman = podman;
        this.statefulSet = chart.only("StatefulSet");
        this.machines = machines;
        this.folder = folder;
        this.sources = new ArrayList<>(chart.all("ConfigMap"));
        var names = new StringBuilder();
        for (int id = 1; id <= machines.size(); id++) {
            names.append(
                    "%1$s %2$s.%3$s %2$s %3$s\n".formatted(hosts.address(machines.get(id - 1)), name(id), domain()));
        }
        hosts.publishNames(domain(), names.toString());
    }

    /** The name of the headless service, from which clients bootstrap. */
    String domain() {
        return statefulSet.requiredAt("/spec/serviceName").asString() + "." + namespace() + ".svc";
    }

    private String namespace() {
        return statefulSet.requiredAt("/metadata/namespace").asString();
    }

    private String name(int id) {
        return statefulSet.requiredAt("/metadata/name").asString() + "-" + id;
    }

    void createSecret(String name, Map<String, String> files) {
        ObjectNode secret = JsonNodeFactory.instance.objectNode().put("kind", "Secret");
        secret.putObject("metadata").put("name", name);
        files.forEach((file, text) -> secret.withObjectProperty("data").put(file, text.getBytes(UTF_8)));
        sources.add(secret);
    }

    /** Starts a pod as the controller of the StatefulSet would create it, and does not wait until it is ready. */
    void start(int id) throws IOException {
        ObjectNode pod = (ObjectNode) statefulSet.requiredAt("/spec/template").deepCopy();
        pod.withObject("/metadata").put("name", name(id)).put("namespace", namespace());
        pod.withObject("/metadata/labels").put("apps.kubernetes.io/pod-index", Integer.toString(id));
        pod.withObject("/spec").put("nodeName", machines.get(id - 1));
        for (JsonNode claim : statefulSet.requiredAt("/spec/volumeClaimTemplates")) {
            pod.withArray("/spec/volumes")
                    .addObject()
                    .put("name", claim.requiredAt("/metadata/name").asString())
                    .putObject("persistentVolumeClaim");
        }
        pods.put(id, new Pod(hosts, podman, pod, sources, folder));
    }

    /** Starts the pod of a CronJob on the first machine. */
    Pod startJob(JsonNode cronJob) throws IOException {
        ObjectNode pod = (ObjectNode)
                cronJob.requiredAt("/spec/jobTemplate/spec/template").deepCopy();
        pod.withObject("/metadata").put("name", "job").put("namespace", namespace());
        pod.withObject("/spec").put("nodeName", machines.get(0));
        return new Pod(hosts, podman, pod, sources, folder);
    }

    /** Starts all pods, and waits until they are ready. */
    void startAll() throws IOException {
        for (int id = 1; id <= machines.size(); id++) {
            start(id);
        }
        pods.forEach((id, pod) -> NetworkHosts.await("the readiness of " + name(id), pod::isReady));
    }

    /** The latest incarnation of a pod. */
    Pod pod(int id) {
        return Objects.requireNonNull(pods.get(id), name(id));
    }
}
