package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.docs.OperationsClients.Loss;
import io.raftlog.tier.LongRunning;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Installs the chart with Helm into {@link Kubernetes}, and operates it while {@link OperationsClients} write and read. The values
 * are those of {@code docs/how-to/kubernetes.md}.
 */
@LongRunning("a control plane of Kubernetes, and four nodes in podman")
class HelmChartTest {
    private static final Map<String, String> ZONES = Map.of("rl1", "a", "rl2", "b", "rl3", "c", "rl4", "a");
    private static final String CLIENT = "rl5";
    private static final String CONTROL = "rl6";
    private static final String DOMAIN = "raftlog." + Kubernetes.NAMESPACE + ".svc";
    private static final Pattern VALUES = Pattern.compile("(?ms)^```yaml\n# (\\S+)\n(.*?)^```$");

    /** The operators do not run, so their kinds accept any fields. */
    private static final String KIND = """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: %2$s.%1$s}
            spec:
              group: %1$s
              scope: Namespaced
              names: {plural: %2$s, kind: %3$s}
              versions:
                - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
            """;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private final ClusterAuthority companyCa = ClusterAuthority.create(Instant.now());
    private NetworkHosts hosts;
    private Podman podman;
    private Kubernetes kubernetes;

    @BeforeEach
    void start() throws Exception {
        assumeTrue(Kubernetes.unavailable().isEmpty(), () -> "no Kubernetes: " + Kubernetes.unavailable());
        hosts = NetworkHosts.on(folder, 6);
        podman = new Podman(hosts, CONTROL, folder);
        podman.run("podman tag " + Podman.IMAGE + " registry.example.com/" + Podman.IMAGE);
        kubernetes = new Kubernetes(hosts, podman, CONTROL, ZONES, folder);
        kubernetes.create(KIND.formatted("cert-manager.io", "certificates", "Certificate"));
        kubernetes.create(KIND.formatted("monitoring.coreos.com", "podmonitors", "PodMonitor"));
        for (MatchResult file : VALUES.matcher(Repository.read("docs/how-to/kubernetes.md"))
                .results()
                .toList()) {
            kubernetes.run("echo " + NetworkHosts.quote(file.group(2)) + " >" + file.group(1));
        }
        kubernetes.run("ln -s '" + Chart.SOURCE + "' chart");
        Files.writeString(
                folder.resolve("ca.pem"),
                ClusterAuthority.read(folder.resolve("cluster.pem")).certificatesPem() + companyCa.certificatesPem());
    }

    @AfterEach
    void stop() {
        if (hosts != null) {
            hosts.close();
        }
    }

    @Test
    void aClusterIsInstalledRolledAndGrownUnderLoad() throws Exception {
        kubernetes.run("""
                echo a-password-of-the-admin >admin.password
                kubectl create secret generic raftlog-keys --from-file=cluster.pem --from-file=admin.password
                helm install raftlog ./chart -f values.yaml -f metrics.yaml --set rollout.minReadySeconds=5,podTopologyLabels=true
                """);
        awaitRollout(3);
        assertRacks("a", "b", "c");
        kubernetes.exec("raftlog-1", """
                raftlog acl add load all topic '*'; raftlog acl add load all group '*'
                echo a-password-of-prometheus | raftlog user create prometheus --monitor --password-from -
                """);
        String arguments = DOMAIN + ":9401 " + DOMAIN + ":9092 " + Loss.NONE + " " + folder.resolve("ca.pem");
        var clients = OperationsClients.start(hosts, CLIENT, arguments, folder);
        clients.check("the installation");
        assertScrapesSucceed();

        kubernetes.holdBack("raftlog-1");
        kubernetes.run(eviction("raftlog-1"));
        kubernetes.await("the eviction", () -> !kubernetes.running().contains("raftlog-1"));
        assertThat(kubernetes.run("! " + eviction("raftlog-2"))).contains("disruption budget");

        // The update begins while a pod is down, and the controller deletes the last pod regardless.
        kubernetes.run("helm upgrade raftlog ./chart --reuse-values -f certificate.yaml -f outside.yaml");
        issueCertificate();
        kubernetes.await(
                "the update",
                () -> kubernetes.get("pod raftlog-3").at("/metadata").has("deletionTimestamp"));
        kubernetes.await(
                "the hook of the last pod",
                () -> !kubernetes
                        .exec("raftlog-3", "grep -ls 'pre-sto[p]' /proc/[0-9]*/cmdline || true")
                        .isEmpty());
        clients.check("an update while a pod is down");
        kubernetes.release("raftlog-1");
        kubernetes.await("the rolling update", () -> {
            assertThat(kubernetes.running()).hasSizeGreaterThanOrEqualTo(2);
            return isRolledOut(3);
        });
        clients.check("the rolling update");
        assertThat(kubernetes.exec("raftlog-2", "raftlog cluster health --wait 60s"))
                .contains("healthy");
        assertOutsideClientsAreServed(3);
        assertScrapesSucceed();

        List<String> before = kubernetes.get("pods").findValuesAsString("uid");
        kubernetes.run("helm upgrade raftlog ./chart --reuse-values --set replicas=4");
        issueCertificate();
        awaitRollout(4);
        assertThat(kubernetes.get("pods").findValuesAsString("uid")).containsAll(before);
        assertRacks("a", "a", "b", "c");
        kubernetes.exec("raftlog-4", "raftlog cluster rebalance --apply --yes --wait");
        clients.check("the growth");
        assertOutsideClientsAreServed(4);

        assertThat(kubernetes.run("! helm upgrade raftlog ./chart --reuse-values --set replicas=3"))
                .contains("raftlog node drain");
        kubernetes.exec("raftlog-1", "raftlog node drain 4 --yes --wait; raftlog node remove 4 --yes");
        kubernetes.run("helm upgrade raftlog ./chart --reuse-values --set replicas=3 --set nodesRemoved=true");
        kubernetes.await(
                "the removal", () -> kubernetes.get("pods").required("items").size() == 3);
        clients.check("the removal");
    }

    @Test
    void otherValuesAreValidOrRefusedWithTheReason() throws Exception {
        kubernetes.run("helm lint --strict ./chart");
        for (String values : List.of("spread=hosts", "spread=none -f platform.yaml", "external.type=NodePort")) {
            kubernetes.run("helm template raftlog ./chart --set " + values
                    + " | kubectl apply --dry-run=server --warnings-as-errors -f -");
        }
        Map.of(
                        "replicas=1",
                        "replicas",
                        "replica=5",
                        "replica",
                        "fullnameOverride=Raft_log",
                        "fullnameOverride",
                        "fullnameOverride=" + "a".repeat(53),
                        "52 characters",
                        "config.default.partitions=3",
                        "config",
                        "external.type=LoadBalancer",
                        "{id}",
                        "external.type=NodePort,certManager.issuerRef.name=ca",
                        "cert-manager")
                .forEach((values, reason) -> assertThat(
                                kubernetes.run("! helm template raftlog ./chart --set " + values))
                        .contains(reason));

        assertThat(kubernetes.run("! helm install raftlog ./chart")).contains("spread=hosts");

        assertThat(startOfSecondPod("--set spread=none,external.type=NodePort -f values.yaml")
                        .lines())
                .contains(
                        "RAFTLOG_KAFKA_ADVERTISED=external://192.0.2.7:30102",
                        "RAFTLOG_ADVERTISED=external://192.0.2.7:30402",
                        "RAFTLOG_NODE_DOWN_AFTER_MS=1800000");
        assertThat(startOfSecondPod("")).contains("spread=hosts").doesNotContain("RAFTLOG_");
    }

    @Test
    void aReleaseOfTheFirstChartIsUpgradedInPlace() throws Exception {
        String commit = Pattern.compile("0\\.9\\.0\\) commit=(\\w+)")
                .matcher(Repository.read("tools/release/previous"))
                .results()
                .findAny()
                .orElseThrow()
                .group(1);
        kubernetes.run("""
                mkdir old
                git -c safe.directory='*' -C '%s' archive %s:tools/release/src/helm/raftlog | tar -x -C old
                helm install events ./old --set spread=hosts -f metrics.yaml -f outside.yaml -f certificate.yaml
                """.formatted(Repository.ROOT, commit));
        String objects = "statefulsets,services,configmaps,poddisruptionbudgets,certificates,podmonitors";
        List<String> before = kubernetes.get(objects).findValuesAsString("uid");
        Map<String, String> variables =
                Pod.environment(kubernetes.get("statefulset events").at("/spec/template"), "");

        assertThat(kubernetes.run("! helm upgrade events ./chart --reuse-values"))
                .contains("--reset-then-reuse-values");
        // The API server refuses a change of the selector or of the claim template.
        kubernetes.run("helm upgrade events ./chart --reset-then-reuse-values -f platform.yaml");

        assertThat(kubernetes.get(objects).findValuesAsString("uid")).isEqualTo(before);
        assertThat(Pod.environment(kubernetes.get("statefulset events").at("/spec/template"), ""))
                .containsAllEntriesOf(variables);
    }

    @Test
    void aRenderedTemplateDoesNotShrinkTheClusterUnconfirmed() throws Exception {
        String apply = "helm template raftlog ./chart -n " + Kubernetes.NAMESPACE
                + " --set spread=hosts,%s | kubectl apply -f -";
        kubernetes.run(apply.formatted("replicas=5"));
        // The API server loads a new policy in the background.
        NetworkHosts.await(
                "the policy",
                () -> kubernetes
                        .run("kubectl scale statefulset raftlog --replicas 3 --dry-run=server || true")
                        .contains("raftlog node drain"));

        assertThat(kubernetes.run("! " + apply.formatted("replicas=3"))).contains("raftlog node drain");
        assertReplicas(5);

        kubernetes.run("kubectl scale statefulset raftlog --replicas 0; " + apply.formatted("replicas=6"));
        assertReplicas(6);

        kubernetes.run(apply.formatted("replicas=3,nodesRemoved=true"));
        assertReplicas(3);
    }

    private void assertReplicas(int replicas) throws IOException {
        assertThat(kubernetes.get("statefulset raftlog").at("/spec/replicas").asInt())
                .isEqualTo(replicas);
        assertThat(kubernetes.get("configmap raftlog").at("/data/replicas").asInt())
                .isEqualTo(replicas);
    }

    /** Runs the command of a pod that has no zone, with a {@code raftlog} that prints its variables. */
    private String startOfSecondPod(String options) throws IOException {
        JsonNode pod = new ObjectMapper()
                .readTree(kubernetes.run("helm template raftlog ./chart -s templates/statefulset.yaml " + options
                        + " | kubectl create --dry-run=server -o json -f -"))
                .requiredAt("/spec/template");
        ((ObjectNode) pod.requiredAt("/metadata/labels")).put("apps.kubernetes.io/pod-index", "2");
        Map<String, String> environment = Pod.environment(pod, "192.0.2.7");
        podman.run("printf '#!/bin/sh\\nenv' >/var/printer; chmod 755 /var/printer");
        return podman.run(podman.runCommand(
                CLIENT,
                environment,
                "--volume /var/printer:/usr/bin/raftlog " + Pod.imageAndCommand(pod, environment) + " || true"));
    }

    private void awaitRollout(int replicas) {
        kubernetes.await(replicas + " ready pods", () -> isRolledOut(replicas));
    }

    private boolean isRolledOut(int replicas) throws IOException {
        JsonNode set = kubernetes.get("statefulset raftlog");
        JsonNode status = set.required("status");
        return status.path("observedGeneration").equals(set.at("/metadata/generation"))
                && status.path("updatedReplicas").asInt() == replicas
                && status.path("availableReplicas").asInt() == replicas;
    }

    private void assertRacks(String... racks) throws IOException {
        assertThat(new ObjectMapper()
                        .readTree(kubernetes.exec("raftlog-1", "raftlog node list -o json"))
                        .findValuesAsString("rack"))
                .containsExactlyInAnyOrder(racks);
    }

    /** Both protocols name the load balancers, and the certificates fit these names. */
    private void assertOutsideClientsAreServed(int nodes) throws Exception {
        String login = " --user admin --tls-ca " + folder.resolve("ca.pem");
        String listed = hosts.run(CLIENT, """
                tar -xzf %3$s -C /opt; ln -sfn /opt/raftlog-* /opt/raftlog
                export RAFTLOG_PASSWORD=a-password-of-the-admin RAFTLOG_BOOTSTRAP=raftlog-%1$d.example.com:19401
                /opt/raftlog/bin/raftlog node list -o json %2$s
                /opt/raftlog/bin/raftlog consume load -e %2$s >/dev/null
                /opt/raftlog/bin/raftlog user config admin --for java --password-env RAFTLOG_PASSWORD --listener external %2$s
                """.formatted(
                nodes, login, NetworkHosts.quote(ReleaseFiles.get().archive().toString())));
        for (int id = 1; id <= nodes; id++) {
            assertThat(listed).contains("raftlog-" + id + ".example.com:19401", "raftlog-" + id + ".example.com:19092");
        }
    }

    /** Scrapes each pod by its address, as the PodMonitor tells Prometheus to. */
    private void assertScrapesSucceed() throws IOException {
        JsonNode spec = kubernetes.get("podmonitor raftlog").required("spec");
        JsonNode endpoint = spec.requiredAt("/podMetricsEndpoints/0");
        assertThat(endpoint.requiredAt("/relabelings/0").toString())
                .contains("\"targetLabel\":\"job\"", "\"replacement\":\"raftlog\"");
        List<String> selector = new ArrayList<>();
        spec.requiredAt("/selector/matchLabels")
                .forEachEntry((label, value) -> selector.add(label + "=" + value.asString()));
        JsonNode pods = kubernetes.get("pods -l " + String.join(",", selector)).required("items");
        assertThat(pods).hasSize(3);
        for (JsonNode pod : pods) {
            String server = endpoint.requiredAt("/tlsConfig/serverName").asString() + ":"
                    + Pod.port(pod, endpoint.required("port").asString());
            assertThat(kubernetes.run(
                            "curl -fsS -u prometheus:a-password-of-prometheus --cacert %s --resolve %s:%s %s://%s%s"
                                    .formatted(
                                            folder.resolve("ca.pem"),
                                            server,
                                            pod.at("/status/podIP").asString(),
                                            endpoint.required("scheme").asString(),
                                            server,
                                            endpoint.required("path").asString())))
                    .contains("raftlog_");
        }
    }

    /** Does the work of cert-manager. */
    private void issueCertificate() throws IOException {
        JsonNode spec = kubernetes.get("certificate raftlog").required("spec");
        CertifiedKey issued = companyCa.issueServer(
                spec.required("dnsNames").valueStream().map(JsonNode::asString).toList(), Instant.now());
        kubernetes.run("""
                kubectl create secret generic %s --from-literal=tls.crt='%s' --from-literal=tls.key='%s' --from-literal=ca.crt='%s' \\
                    --dry-run=client -o yaml | kubectl apply -f -
                """.formatted(
                        spec.required("secretName").asString(),
                        issued.chainPem(),
                        issued.keyPem(),
                        companyCa.certificatesPem()));
    }

    private static String eviction(String pod) {
        return """
                echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%1$s"}}' |
                    kubectl create --raw /api/v1/namespaces/%2$s/pods/%1$s/eviction -f -
                """.formatted(pod, Kubernetes.NAMESPACE);
    }
}
