package io.raftlog.docs;

import io.raftlog.fault.system.SystemTool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A real control plane of Kubernetes, whose machines are {@link NetworkHosts}. This class takes the place of the kubelets and
 * of the cluster's DNS: it runs each scheduled pod as a {@link Pod} in the network of its machine. Each new pod gets a new address.
 *
 * <p>Confined to one thread. Pods change only during {@link #await}.
 */
@SuppressWarnings("InlineFormatString") // A long template reads better with a name.
final class Kubernetes {
    static final String NAMESPACE = "shop";

    private static final ObjectMapper JSON = new ObjectMapper();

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

    private final NetworkHosts hosts;
    private final Podman podman;
    private final String controlHost;
    private final Path folder;
    private final Map<String, Pod> pods = new HashMap<>();
    private final Map<String, Boolean> reportedReady = new HashMap<>();
    private final Set<String> terminating = new HashSet<>();
    private final Set<String> heldBack = new HashSet<>();

    /** @param zones the zone of each machine that can run pods */
    Kubernetes(NetworkHosts hosts, Podman podman, String controlHost, Map<String, String> zones, Path folder) {
        this.hosts = hosts;
        this.podman = podman;
        this.controlHost = controlHost;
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
                                "openssl")));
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
        return Objects.requireNonNull(pods.get(pod), pod).exec(script);
    }

    /** The names of the pods whose command runs. */
    Set<String> running() {
        return pods.entrySet().stream()
                .filter(pod -> pod.getValue().isRunning())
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
        NetworkHosts.await(description, () -> {
            sync();
            return condition.call();
        });
    }

    private void sync() throws IOException {
        List<JsonNode> objects = get("services,endpointslices,secrets,configmaps,pods")
                .required("items")
                .valueStream()
                .toList();
        publishNames(objects);
        for (JsonNode object : objects) {
            if (!object.required("kind").asString().equals("Pod")) {
                continue;
            }
            String name = object.at("/metadata/name").asString();
            String machine = object.at("/spec/nodeName").asString();
            Pod pod = pods.get(name);
            if (object.at("/metadata").has("deletionTimestamp")) {
                terminate(name, pod);
            } else if (pod != null) {
                pod.updateVolumes(objects);
                report(name, pod);
            } else if (!machine.isEmpty() && !heldBack.contains(name) && Pod.canMount(object, objects)) {
                hosts.changeAddress(machine);
                pods.put(name, new Pod(hosts, podman, object, objects, folder));
            }
        }
    }

    /** Sets the pod's address and readiness, from which the controllers derive endpoints, budgets and the next step of an update. */
    private void report(String name, Pod pod) {
        boolean ready = pod.isReady();
        if (!Objects.equals(reportedReady.put(name, ready), ready)) {
            run("""
                    kubectl patch pod %s --subresource status -p '{"status": {"phase": "Running", "podIP": "%s",
                        "conditions": [{"type": "Ready", "status": "%s", "lastTransitionTime": "%s"}]}}'
                    """.formatted(name, pod.address(), ready ? "True" : "False", Instant.now()));
        }
    }

    private void terminate(String name, @Nullable Pod pod) throws IOException {
        if (pod == null || !pod.isRunning()) {
            pods.remove(name);
            reportedReady.remove(name);
            terminating.remove(name);
            run("kubectl delete pod --grace-period 0 --force --wait=false " + name);
        } else if (terminating.add(name)) {
            pod.terminate();
        }
    }

    /**
     * Writes the ready endpoints to {@code /etc/hosts}. A load balancer's name, which is in an annotation for external-dns, leads
     * directly to its pod.
     */
    private void publishNames(List<JsonNode> objects) throws IOException {
        Map<String, String> external = new HashMap<>();
        var lines = new StringBuilder();
        for (JsonNode item : objects) {
            JsonNode hostname = item.at("/metadata/annotations/external-dns.alpha.kubernetes.io~1hostname");
            if (hostname.isString()) {
                external.put(item.at("/metadata/name").asString(), hostname.asString());
            }
            String service =
                    item.at("/metadata/labels/kubernetes.io~1service-name").asString();
            String domain = service + "." + NAMESPACE + ".svc";
            for (JsonNode endpoint : item.path("endpoints")) {
                if (endpoint.at("/conditions/ready").asBoolean()) {
                    String address = endpoint.at("/addresses/0").asString();
                    String own = endpoint.has("hostname")
                            ? endpoint.required("hostname").asString() + "." + domain
                            : external.get(service);
                    lines.append(address + " " + own + " " + domain + " " + service + "\n");
                }
            }
        }
        hosts.publishNames(NAMESPACE, lines.toString());
    }
}
