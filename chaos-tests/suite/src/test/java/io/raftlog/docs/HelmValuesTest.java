package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.fault.system.SystemTool;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Checks what {@code helm template} renders from the values that fit the chart to a platform. */
@LongRunning("needs Helm")
class HelmValuesTest {
    @TempDir
    private Path folder;

    @Test
    void theValuesOfAPlatformReachThePod() throws IOException {
        Chart chart = render("""
                image: {repository: old.example.com:5000/team/raftlog, tag: "1", digest: "sha256:0", pullPolicy: Always, pullSecrets: [{name: own}]}
                global: {imageRegistry: new.example.com, imagePullSecrets: [shared, {name: own}]}
                serviceAccount: {create: true, automount: true, annotations: {role: backup}}
                podSecurityContext: {runAsUser: 7, fsGroup: null}
                securityContext: {runAsGroup: 8}
                priorityClassName: high
                runtimeClassName: sandbox
                env: [{name: OLD, value: a}]
                extraEnv: [{name: NEW, value: b}]
                extraEnvFrom: [{secretRef: {name: variables}}]
                extraVolumes: [{name: plugins, emptyDir: {}}]
                extraVolumeMounts: [{name: plugins, mountPath: /opt/raftlog/plugins}]
                initContainers: [{name: first}]
                extraContainers: [{name: beside}]
                affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: shelf}]}}
                topologySpreadConstraints: [{topologyKey: room}]
                """);
        JsonNode pod = chart.podTemplate().required("spec");
        JsonNode node = Pod.container(chart.podTemplate());

        assertThat(node.path("image").asString()).isEqualTo("new.example.com/team/raftlog:1@sha256:0");
        assertThat(node.path("imagePullPolicy").asString()).isEqualTo("Always");
        assertThat(pod.path("imagePullSecrets").findValuesAsString("name")).containsExactly("own", "shared");
        assertThat(pod.path("serviceAccountName"))
                .isEqualTo(chart.only("ServiceAccount").requiredAt("/metadata/name"));
        assertThat(chart.only("ServiceAccount").at("/metadata/annotations/role").asString())
                .isEqualTo("backup");
        assertThat(pod.path("automountServiceAccountToken").asBoolean()).isTrue();
        assertThat(fields(pod.path("securityContext")))
                .contains("runAsUser", "runAsNonRoot")
                .doesNotContain("fsGroup");
        assertThat(fields(node.path("securityContext"))).contains("runAsGroup", "readOnlyRootFilesystem");
        assertThat(pod.path("priorityClassName").asString()).isEqualTo("high");
        assertThat(pod.path("runtimeClassName").asString()).isEqualTo("sandbox");
        assertThat(node.path("env").findValuesAsString("name")).endsWith("OLD", "NEW");
        assertThat(node.path("envFrom").findValuesAsString("name")).containsExactly("variables");
        assertThat(pod.path("volumes").findValuesAsString("name")).contains("keys", "plugins");
        assertThat(node.path("volumeMounts").findValuesAsString("name")).contains("data", "plugins");
        assertThat(pod.at("/initContainers/0/name").asString()).isEqualTo("first");
        assertThat(pod.at("/containers/1/name").asString()).isEqualTo("beside");
        assertThat(pod.findValuesAsString("topologyKey"))
                .containsExactly("kubernetes.io/hostname", "shelf", "topology.kubernetes.io/zone", "room");
    }

    @Test
    void aRoleThatNoAccountWouldGetIsRefused() {
        assertThatThrownBy(() -> render("serviceAccount: {annotations: {role: archive}}"))
                .hasMessageContaining("serviceAccount.create=true");
    }

    @Test
    void labelsReachAllObjectsAndNothingThatIsImmutable() throws IOException {
        Chart plain = render("{}");
        Chart chart = render("""
                commonLabels: {team: shop, app.kubernetes.io/name: other}
                commonAnnotations: {owner: shop}
                podLabels: {tier: data, app.kubernetes.io/instance: other}
                serviceAccount: {create: true}
                external: {type: LoadBalancer, host: "node-{id}.example.com"}
                certManager: {issuerRef: {name: ca}}
                podMonitor: {secret: metrics}
                backup: {to: "s3://archive", profileSecret: login}
                """);

        assertThat(chart.objects()).allSatisfy(object -> {
            assertThat(object.at("/metadata/labels/team").asString()).isEqualTo("shop");
            assertThat(object.at("/metadata/annotations/owner").asString()).isEqualTo("shop");
        });
        assertThat(chart.podTemplate().at("/metadata/labels").properties())
                .containsAll(plain.podTemplate().at("/metadata/labels").properties())
                .map(label -> label.getKey())
                .contains("team", "tier");
        assertThat(chart.only("CronJob")
                        .requiredAt("/spec/jobTemplate/spec/template/metadata/labels/app.kubernetes.io~1name"))
                .as("the selector of the nodes does not match a backup")
                .isNotEqualTo(chart.podTemplate().requiredAt("/metadata/labels/app.kubernetes.io~1name"));
        for (String immutable : List.of("/spec/selector", "/spec/volumeClaimTemplates")) {
            assertThat(chart.only("StatefulSet").at(immutable))
                    .isEqualTo(plain.only("StatefulSet").requiredAt(immutable));
        }
    }

    @Test
    void aBackupHasNoKeyOfTheCluster() throws Exception {
        JsonNode job = render("""
                certManager: {issuerRef: {name: ca}}
                backup: {to: "s3://archive", profileSecret: login}
                """).only("CronJob");

        assertThat(job.findValuesAsString("secretName"))
                .hasSize(2)
                .contains("login")
                .doesNotContain("raftlog-keys");
        assertThat(job.findValuesAsString("key")).containsExactly("tls.crt");
    }

    @Test
    void openShiftAssignsTheUserAndTheGroup() {
        String api = "--api-versions=security.openshift.io/v1";
        JsonNode assigned = Chart.render(Chart.SOURCE, "shop", api).podTemplate();
        JsonNode chosen = Chart.render(Chart.SOURCE, "shop", api, "--set=podSecurityContext.fsGroup=7")
                .podTemplate();

        assertThat(List.of("fsGroup", "runAsUser", "runAsGroup")).noneMatch(id -> assigned.findValue(id) != null);
        assertThat(chosen.findValuesAsString("fsGroup")).containsExactly("7");
    }

    @Test
    void thePolicyIsLeftOutWhereItCannotBeInstalled() {
        for (String option : List.of("--set=admissionPolicy=false", "--kube-version=1.29.0")) {
            assertThat(Chart.render(Chart.SOURCE, "shop", "--set=spread=hosts", option)
                            .objects())
                    .allMatch(object -> object.required("metadata").has("namespace"));
        }
    }

    @Test
    void aParentChartHasTwoClustersAndSwitchesThemOff() throws IOException {
        SystemTool.run(
                "cp",
                "-r",
                Chart.SOURCE.toString(),
                Files.createDirectory(folder.resolve("charts")).toString());
        Files.writeString(folder.resolve("Chart.yaml"), """
                apiVersion: v2
                name: shop
                version: 1.0.0
                dependencies:
                  - {name: raftlog, version: %1$s, alias: east, condition: east.enabled}
                  - {name: raftlog, version: %1$s, alias: west, condition: west.enabled}
                """.formatted(Version.current()));
        Files.writeString(folder.resolve("values.yaml"), """
                global: {imageRegistry: registry.example.com, unknown: true}
                east: {enabled: true, nameOverride: east}
                west: {enabled: true, fullnameOverride: west, external: {type: NodePort}, podMonitor: {secret: metrics}}
                """);

        assertThat(Chart.render(folder, "shop").all("StatefulSet"))
                .map(set -> set.at("/spec/selector/matchLabels/app.kubernetes.io~1instance")
                        .asString())
                .containsExactlyInAnyOrder("shop-east", "west");
        assertThat(Chart.render(folder, "shop", "--set=east.enabled=false")
                        .objects()
                        .toString())
                .contains("registry.example.com/" + Podman.IMAGE, "1@west-1.west.")
                .doesNotContain("shop");
    }

    private Chart render(String values) throws IOException {
        return Chart.render(
                Chart.SOURCE, "shop", "--values=" + Files.writeString(folder.resolve("values.yaml"), values));
    }

    private static List<String> fields(JsonNode object) {
        return object.propertyStream().map(field -> field.getKey()).toList();
    }
}
