package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftlog.fault.system.SystemTool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A real control plane of Kubernetes, whose machines are {@link NetworkHosts}. This class takes the place of the kubelets and
 * of the cluster's DNS: it runs the command, the readiness probe and the hook {@code preStop} of each scheduled pod on its machine,
 * with the pod's variables and secrets. Each new pod gets a new address. There is no container, so the pod's user, limits and
 * read-only file system do not apply.
 *
 * <p>Confined to one thread. Pods change only during {@link #await}.
 */
final class Kubernetes {
    static final String NAMESPACE = "shop";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");
    private static final Pattern LABEL = Pattern.compile("metadata\\.labels\\['(.+)']");

    private static final String CONTROL_PLANE = """
            start() { setsid "$@" </dev/null >"/var/log/$1.txt" 2>&1 & }
            openssl genrsa -out key.pem 2048
            echo secret,admin,admin,system:masters >tokens.csv
            kubectl config set-cluster test --server https://127.0.0.1:6443 --insecure-skip-tls-verify
            kubectl config set-credentials admin --token secret
            kubectl config set-context test --cluster test --user admin --namespace %2$s
            kubectl config use-context test
            start etcd --data-dir /var/lib/etcd
            # Without kubelets, nobody would remove the taints of new machines.
            start kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir /var/lib/kubernetes --token-auth-file tokens.csv \\
                --bind-address 127.0.0.1 --advertise-address %1$s --service-cluster-ip-range 10.96.0.0/24 \\
                --service-account-issuer test --service-account-key-file key.pem --service-account-signing-key-file key.pem \\
                --disable-admission-plugins TaintNodesByCondition --feature-gates PodTopologyLabelsAdmission=true
            until kubectl get --raw /readyz >/dev/null 2>&1; do kill -0 $!; sleep 0.5; done
            start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
            start kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \\
                --controllers statefulset,endpointslice,disruption,serviceaccount,persistentvolume-binder
            kubectl create namespace %2$s
            kubectl label namespace %2$s pod-security.kubernetes.io/enforce=restricted
            """;

    private static final String STORAGE_CLASS = """
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata:
              name: local
              annotations: {storageclass.kubernetes.io/is-default-class: "true"}
            provisioner: kubernetes.io/no-provisioner
            volumeBindingMode: WaitForFirstConsumer
            """;

    /** A machine and its disk. */
    private static final String MACHINE = """
            apiVersion: v1
            kind: Node
            metadata:
              name: %1$s
              labels: {kubernetes.io/hostname: %1$s, topology.kubernetes.io/zone: %2$s}
            status:
              capacity: {cpu: "16", memory: 64Gi, pods: "10"}
            ---
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: %1$s}
            spec:
              storageClassName: local
              capacity: {storage: 1Ti}
              accessModes: [ReadWriteOnce]
              local: {path: /var/lib/raftlog}
              nodeAffinity:
                required:
                  nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%1$s]}]}]
            """;

    /** A pod that has been started. */
    private static final class Pod {
        final JsonNode object;
        final Map<String, String> environment;
        final Process container;

        @Nullable
        Process termination;

        String reported = "";

        Pod(JsonNode object, Map<String, String> environment, Process container) {
            this.object = object;
            this.environment = environment;
            this.container = container;
        }
    }

    private final NetworkHosts hosts;
    private final String controlHost;
    private final List<String> dnsClients;
    private final Path folder;
    private final Map<String, Pod> pods = new HashMap<>();
    private final Set<String> heldBack = new HashSet<>();
    private String names = "";

    /**
     * @param zones the zone of each machine that can run pods
     * @param clientHost a further machine that resolves the names of services
     */
    Kubernetes(NetworkHosts hosts, String controlHost, Map<String, String> zones, String clientHost, Path folder)
            throws IOException {
        this.hosts = hosts;
        this.controlHost = controlHost;
        this.dnsClients =
                Stream.concat(zones.keySet().stream(), Stream.of(clientHost)).toList();
        this.folder = folder;
        run(CONTROL_PLANE.formatted(hosts.address(controlHost), NAMESPACE));
        create(STORAGE_CLASS);
        zones.forEach((machine, zone) -> create(MACHINE.formatted(machine, zone)));
    }

    static Optional<String> unavailable() {
        return NetworkHosts.unavailable()
                .or(() -> SystemTool.missingFor(
                        "Kubernetes (see docs/how-to/testing.md)",
                        List.of(
                                "helm",
                                "kubectl",
                                "etcd",
                                "kube-apiserver",
                                "kube-controller-manager",
                                "kube-scheduler",
                                "openssl",
                                "pgrep",
                                "wget")));
    }

    /** Runs a script in which {@code kubectl} and {@code helm} reach the cluster, and returns its output. */
    String run(String script) {
        return hosts.run(controlHost, "export HOME=/var/download KUBECONFIG=/var/download/kubeconfig\n" + script);
    }

    void create(String yaml) {
        run("kubectl create -f - <<'END'\n" + yaml + "\nEND");
    }

    JsonNode get(String objects) throws IOException {
        return JSON.readTree(run("kubectl get -o json " + objects));
    }

    /** Runs a script in a pod, as {@code kubectl exec} does. */
    String exec(String pod, String script) {
        Pod running = Objects.requireNonNull(pods.get(pod), pod);
        return hosts.run(machine(running.object), NetworkHosts.exports(running.environment) + script);
    }

    /** The names of the pods whose command runs. */
    Set<String> running() {
        return pods.entrySet().stream()
                .filter(pod -> pod.getValue().container.isAlive())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** While a pod is held back, its next incarnation does not start, as if its image were being pulled. */
    void holdBack(String pod) {
        heldBack.add(pod);
    }

    void release(String pod) {
        heldBack.remove(pod);
    }

    /** Runs the pods until the condition holds. */
    void await(String description, Callable<Boolean> condition) {
        Awaitility.await(description)
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(1))
                .atMost(Duration.ofMinutes(5))
                .until(() -> {
                    sync();
                    return condition.call();
                });
    }

    private void sync() throws IOException {
        publishNames();
        for (JsonNode object : get("pods").required("items")) {
            String name = object.at("/metadata/name").asText();
            Pod pod = pods.get(name);
            if (object.at("/metadata").has("deletionTimestamp")) {
                terminate(name, pod);
            } else if (pod != null) {
                assertThat(pod.container.isAlive())
                        .as("%s runs; its output is in %s", name, folder)
                        .isTrue();
                report(name, pod);
            } else if (!machine(object).isEmpty() && !heldBack.contains(name) && mountVolumes(object)) {
                start(name, object);
            }
        }
    }

    private void start(String name, JsonNode object) throws IOException {
        String machine = machine(object);
        hosts.changeAddress(machine);
        Map<String, String> environment = environment(object, hosts.address(machine));
        String script = NetworkHosts.exports(environment) + "hostname " + name
                + "; echo $$ >/var/container.pid; cd /var/lib/raftlog\n" + "LOGS_DIRECTORY=/var/log exec "
                + command(container(object).required("command"), environment);
        Process container = hosts.command(machine, script)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        folder.resolve(name + ".txt").toFile()))
                .start();
        pods.put(name, new Pod(object, environment, container));
    }

    /** Returns false if one of the pod's secrets does not exist yet. */
    private boolean mountVolumes(JsonNode pod) throws IOException {
        Map<String, String> paths = new HashMap<>();
        container(pod)
                .required("volumeMounts")
                .forEach(mount -> paths.put(
                        mount.required("name").asText(),
                        mount.required("mountPath").asText()));
        for (JsonNode volume : pod.at("/spec/volumes")) {
            boolean isSecret = volume.has("secret");
            if (!isSecret && !volume.has("configMap")) {
                continue;
            }
            JsonNode source = volume.required(isSecret ? "secret" : "configMap");
            JsonNode files = get(
                    isSecret
                            ? "secret --ignore-not-found "
                                    + source.required("secretName").asText()
                            : "configmap " + source.required("name").asText());
            if (files.isMissingNode()) {
                return false;
            }
            var script = new StringBuilder("mkdir -p %1$s; cd %1$s\n"
                    .formatted(paths.get(volume.required("name").asText())));
            files.required("data")
                    .forEachEntry((file, content) -> script.append("echo %s %s >%s\n"
                            .formatted(NetworkHosts.quote(content.asText()), isSecret ? "| base64 -d" : "", file)));
            hosts.run(
                    machine(pod),
                    script
                            + "chmod %o *"
                                    .formatted(source.required("defaultMode").asInt()));
        }
        return true;
    }

    /** Sets the pod's address and readiness, from which the controllers derive endpoints, budgets and the next step of an update. */
    private void report(String name, Pod pod) {
        JsonNode probe = container(pod.object).at("/readinessProbe/httpGet");
        String address = hosts.address(machine(pod.object));
        String url = address + ":" + port(pod.object, probe.required("port").asText())
                + probe.required("path").asText();
        String ready = run("curl -fs --max-time 5 -o /dev/null " + url + " && echo True || echo False")
                .strip();
        if (!ready.equals(pod.reported)) {
            pod.reported = ready;
            run("""
                    kubectl patch pod %s --subresource status -p '{"status": {"phase": "Running", "podIP": "%s",
                        "conditions": [{"type": "Ready", "status": "%s", "lastTransitionTime": "%s"}]}}'
                    """.formatted(name, address, ready, Instant.now()));
        }
    }

    private void terminate(String name, @Nullable Pod pod) throws IOException {
        if (pod == null || !pod.container.isAlive()) {
            pods.remove(name);
            run("kubectl delete pod --grace-period 0 --force --wait=false " + name);
        } else if (pod.termination == null) {
            String hook = command(container(pod.object).at("/lifecycle/preStop/exec/command"), Map.of());
            pod.termination = hosts.command(machine(pod.object), hook + " || true; kill $(cat /var/container.pid)")
                    .start();
        }
    }

    /**
     * Writes the ready endpoints to {@code /etc/hosts}. A load balancer's name, which is in an annotation for external-dns, leads
     * directly to its pod.
     */
    private void publishNames() throws IOException {
        Map<String, String> external = new HashMap<>();
        var lines = new StringBuilder("127.0.0.1 localhost\n");
        for (JsonNode item : get("services,endpointslices").required("items")) {
            JsonNode hostname = item.at("/metadata/annotations/external-dns.alpha.kubernetes.io~1hostname");
            if (hostname.isTextual()) {
                external.put(item.at("/metadata/name").asText(), hostname.asText());
            }
            String service =
                    item.at("/metadata/labels/kubernetes.io~1service-name").asText();
            String domain = service + "." + NAMESPACE + ".svc";
            for (JsonNode endpoint : item.path("endpoints")) {
                if (endpoint.at("/conditions/ready").asBoolean()) {
                    String address = endpoint.at("/addresses/0").asText();
                    String own = endpoint.has("hostname")
                            ? endpoint.required("hostname").asText() + "." + domain
                            : external.get(service);
                    lines.append(address + " " + own + " " + domain + " " + service + "\n");
                }
            }
        }
        if (!names.contentEquals(lines)) {
            names = lines.toString();
            dnsClients.forEach(machine ->
                    hosts.run(machine, "echo '" + names + "' >/etc/hosts.new; mv /etc/hosts.new /etc/hosts"));
        }
    }

    /** Resolves the variables of a pod or a pod template. As in Kubernetes, {@code $(NAME)} can refer only to an earlier one. */
    static Map<String, String> environment(JsonNode pod, String hostAddress) {
        Map<String, String> environment = new LinkedHashMap<>();
        for (JsonNode variable : container(pod).required("env")) {
            String field = variable.at("/valueFrom/fieldRef/fieldPath").asText();
            Matcher label = LABEL.matcher(field);
            String value;
            if (label.matches()) {
                value = pod.at("/metadata/labels").path(label.group(1)).asText();
            } else {
                value = field.equals("status.hostIP")
                        ? hostAddress
                        : expand(variable.required("value").asText(), environment);
            }
            environment.put(variable.required("name").asText(), value);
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
                .filter(port -> port.required("name").asText().equals(name))
                .findAny()
                .orElseThrow()
                .required("containerPort")
                .asInt();
    }

    private static String machine(JsonNode pod) {
        return pod.at("/spec/nodeName").asText();
    }

    /** Returns the arguments as a shell command. */
    static String command(JsonNode arguments, Map<String, String> environment) {
        return arguments
                .valueStream()
                .map(each -> NetworkHosts.quote(expand(each.asText(), environment)))
                .collect(Collectors.joining(" "));
    }
}
