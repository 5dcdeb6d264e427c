package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mirrors a Kafka with TLS, SASL and ACLs, as a user who has only the permissions that the how-to lists. */
@LongRunning("a secured Kafka broker")
@RaftlogCluster(nodes = 4)
class SecuredMirrorTest {
    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

    @TempDir
    Path folder;

    @Test
    void aUserWhoMayOnlyReadCopiesRecordsAclsAndQuotas(ClusterControl cluster) throws Exception {
        try (var broker = new KafkaBroker(folder.resolve("kafka"), brokerSettings());
                var commands = new Commands(folder, cluster.bootstrapServers());
                Admin admin = new KafkaClients(broker.address()).admin()) {
            var kafka = new KafkaClients(broker.address());
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1), new NewTopic("payroll", 1, (short) 1)))
                    .all()
                    .get();
            kafka.awaitLeaders("orders");
            try (KafkaProducer<String, String> producer = kafka.producer()) {
                producer.send(new ProducerRecord<>("orders", "first")).get();
            }
            AclBinding denial = acl("mirror", ResourceType.TOPIC, "payroll", AclOperation.READ, AclPermissionType.DENY);
            AclBinding ofShop = acl("shop", ResourceType.TOPIC, "orders", AclOperation.WRITE, AclPermissionType.ALLOW);
            List<AclBinding> acls = List.of(
                    denial,
                    ofShop,
                    acl("mirror", ResourceType.TOPIC, "*", AclOperation.READ, AclPermissionType.ALLOW),
                    acl("mirror", ResourceType.TOPIC, "*", AclOperation.DESCRIBE_CONFIGS, AclPermissionType.ALLOW),
                    acl("mirror", ResourceType.GROUP, "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW),
                    acl(
                            "mirror",
                            ResourceType.CLUSTER,
                            "kafka-cluster",
                            AclOperation.DESCRIBE,
                            AclPermissionType.ALLOW),
                    acl(
                            "mirror",
                            ResourceType.CLUSTER,
                            "kafka-cluster",
                            AclOperation.DESCRIBE_CONFIGS,
                            AclPermissionType.ALLOW));
            admin.createAcls(acls).all().get();
            admin.alterClientQuotas(List.of(new ClientQuotaAlteration(
                            new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "shop")),
                            List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6)))))
                    .all()
                    .get();
            String from = " --with-acls --from " + broker.saslAddress() + " --from-config ";

            assertThat(commands.fail("mirror" + from + clientSettings("wrong"))).contains("refuses the login");
            assertThat(commands.fail("mirror --apply" + from + clientSettings("secret")))
                    .contains("topic payroll: the source denies Read", "--partial");
            commands.start("mirror --apply --partial" + from + clientSettings("secret"))
                    .awaitOutput("in sync");

            assertThat(commands.run("mirror compare --partial" + from + clientSettings("secret")))
                    .contains("equal");
            assertThat(new KafkaClients(cluster.kafkaServers()).rows("orders")).isEqualTo(kafka.rows("orders"));
            assertThat(commands.run("acl list")).contains("shop", "payroll");
            assertThat(commands.run("quota list")).contains("shop");
            admin.deleteAcls(List.of(ofShop.toFilter(), denial.toFilter()))
                    .all()
                    .get();
            await().atMost(KafkaClients.DEADLINE).pollInSameThread().untilAsserted(() -> {
                assertThat(commands.run("acl list")).doesNotContain("shop");
                assertThat(commands.run("topic list")).contains("payroll");
            });

            commands.run("mirror promote --force --apply --topic orders");
            awaitTopic(admin, commands, "second");
            admin.createAcls(List.of(ofShop)).all().get();
            awaitTopic(admin, commands, "third");
            awaitTopic(admin, commands, "fourth");
            assertThat(commands.run("acl list")).as("ACLs after a promotion").doesNotContain("shop");
        }
    }

    /** Waits for a further round of the mirror. */
    private static void awaitTopic(Admin source, Commands commands, String name) throws Exception {
        source.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
        await().atMost(KafkaClients.DEADLINE)
                .pollInSameThread()
                .until(() -> commands.run("topic list").contains(name));
    }

    private static AclBinding acl(
            String user, ResourceType type, String name, AclOperation operation, AclPermissionType permission) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:" + user, "*", operation, permission));
    }

    private Map<String, String> brokerSettings() throws Exception {
        String keys = folder.resolve("keys.p12").toString();
        List<String> keytool = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-keystore", keys));
        keytool.addAll(List.of(
                "-genkeypair -keyalg EC -dname CN=kafka -ext san=ip:127.0.0.1 -storepass changeit".split(" ", -1)));
        assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
        return Map.of(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users", "User:ANONYMOUS",
                "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_SSL",
                "sasl.enabled.mechanisms", "PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config", LOGIN + "user_mirror=secret;",
                "ssl.keystore.location", keys,
                "ssl.keystore.password", "changeit");
    }

    private String clientSettings(String password) throws IOException {
        return Application.writeSettings(
                folder.resolve(password + ".properties"),
                Map.of(
                        "security.protocol", "SASL_SSL",
                        "sasl.mechanism", "PLAIN",
                        "sasl.jaas.config", LOGIN + "username=mirror password=" + password + ";",
                        "ssl.truststore.location", folder.resolve("keys.p12").toString(),
                        "ssl.truststore.password", "changeit"));
    }
}
