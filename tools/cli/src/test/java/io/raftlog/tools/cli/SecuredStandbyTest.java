package io.raftlog.tools.cli;

import static io.raftlog.tools.admin.output.ExitCode.CHECK_FAILED;
import static io.raftlog.tools.admin.output.ExitCode.DENIED;
import static io.raftlog.tools.admin.output.ExitCode.FAILED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tools.cli.local.SecuredNodes;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Mirrors and restores between two clusters that enforce security, with the users of the how-to. Each test has names of its own. */
@Slow("starts two secured nodes")
class SecuredStandbyTest {
    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final String STATE = "__raftlog_mirror";

    @TempDir
    static Path folder;

    private static Site east;
    private static Site west;

    private record Site(String name, SecuredNodes nodes, Operator admin) {
        static Site start(String name) throws Exception {
            Path directory = Files.createDirectory(folder.resolve(name));
            var nodes = new SecuredNodes(directory);
            nodes.start(
                    1,
                    id -> Map.of(
                            "cluster.id",
                            name,
                            "default.replication.factor",
                            "1",
                            "kafka.listen",
                            nodes.address("kafka", id).toString()));
            var site = new Site(
                    name,
                    nodes,
                    new Operator(
                            folder,
                            Map.of(
                                    "RAFTLOG_BOOTSTRAP",
                                    nodes.address("default", 1).toString(),
                                    "RAFTLOG_SECURITY_FILE",
                                    name + "/cluster.pem"),
                            ""));
            site.create("source", "--export");
            site.create(
                    "target",
                    "",
                    "all topic *",
                    "all topic " + STATE,
                    "read,describe-configs,alter-configs group *",
                    "read group raftlog-mirror",
                    "describe-configs,alter,alter-configs cluster");
            return site;
        }

        Operator create(String user, String options, String... rules) {
            admin.run("user create " + user + " --no-password " + options);
            Stream.of(rules).forEach(rule -> admin.run("acl add " + user + " " + rule));
            admin.run("user config " + user + " --for raftlog --to " + profile(user));
            return as(user);
        }

        Operator as(String user) {
            return new Operator(folder, Map.of("RAFTLOG_PROFILE", profile(user)), "");
        }

        String profile(String user) {
            return "./" + name + "/" + user + ".profile";
        }

        String from(String user) {
            return " --from " + nodes.address("kafka", 1) + " --from-profile " + profile(user);
        }

        Properties kafkaSettings(String user) throws IOException {
            var settings = new Properties();
            settings.load(new StringReader(admin.run("user config " + user + " --for java")));
            return settings;
        }
    }

    /** The command {@code mirror} from east to west, on a thread of its own. */
    private record Following(TestStdio stdio, Thread thread) implements AutoCloseable {
        static Following start(String options) {
            TestStdio stdio = west.as("target").stdio();
            String command = "mirror --apply" + east.from("source") + " " + options;
            return new Following(stdio, Thread.ofPlatform().start(() -> stdio.run(command.split(" "))));
        }

        void awaitOutput(String text) {
            await().atMost(DEADLINE).until(() -> stdio.stderr().contains(text) || !thread.isAlive());
            assertThat(stdio.stderr()).contains(text);
        }

        @Override
        public void close() throws InterruptedException {
            thread.interrupt();
            thread.join();
        }
    }

    @BeforeAll
    static void start() throws Exception {
        east = Site.start("east");
        west = Site.start("west");
    }

    @AfterAll
    static void stop() {
        east.nodes().close();
        west.nodes().close();
    }

    @Test
    void noTeamKeepsARevocationFromTheStandbyAndAMirrorThatEndsThemFailsItsStatus() throws Exception {
        Operator ann = east.create("ann", "", "all topic ann.*");
        Operator annInWest = west.create("ann", "", "all topic ann.*");
        east.admin().run("acl add bob read topic ann.a");
        ann.run("topic create ann.a -p 1");
        ann.run("topic create ann.b -p 1");
        assertThat(ann.fails(DENIED, "topic create ann.x -c mirror.source=west/anything"))
                .contains("only a mirror");
        // As a node of 0.10.0 would have accepted it.
        east.admin().run("topic create ann.x -p 1 -c mirror.source=west/anything");

        try (var mirror = Following.start("--with-acls -t ann.*")) {
            mirror.awaitOutput("in sync");
            assertThat(west.admin().run("acl list")).contains("bob");
            annInWest.fails(DENIED, "topic alter ann.a --unset mirror.source");
            east.admin().run("acl remove bob read topic ann.a");
            await().atMost(DEADLINE).until(() -> !west.admin().run("acl list").contains("bob"));
            west.admin().run("mirror status");

            west.admin().withInput("promotion/x\thello\n").run("produce " + STATE + " --key-separator \t");
            west.as("target").run("mirror promote --force --at end --apply -t ann.a");

            mirror.awaitOutput("users, ACLs and quotas are not copied");
            awaitStatus(text -> assertThat(text).contains("ann.b/0", "ACLs and quotas are not copied"));
        } finally {
            west.admin().run("topic delete ann.b --yes");
        }
    }

    @Test
    @LongRunning("dozens of logins")
    void neitherProtocolGivesAWildcardTheStateOfMirrors() throws Exception {
        east.admin().run("topic create seen -p 1");
        try (var mirror = Following.start("-t seen")) {
            mirror.awaitOutput("in sync");
        }
        Operator etl = west.create("etl", "", "all topic *", "all group *", "create,delete cluster");
        west.create("root", "--admin");

        for (String command : List.of(
                "produce " + STATE,
                "consume -e " + STATE,
                "topic delete --yes " + STATE,
                "topic alter -c retention.ms=1 " + STATE,
                "topic alter seen -c mirror.source=other/1",
                "topic create other -c mirror.promoted=other/1",
                "group delete --yes raftlog-mirror",
                "consume seen -e -g raftlog-mirror",
                "mirror promote --force --at end --apply")) {
            assertThat(etl.withInput("forged\n").fails(DENIED, command)).contains("state of mirrors");
        }
        try (Admin admin = Admin.create(west.kafkaSettings("etl"))) {
            var unmark = new AlterConfigOp(new ConfigEntry("mirror.source", ""), AlterConfigOp.OpType.DELETE);
            assertThat(admin.listTopics().names().get()).contains("seen").doesNotContain(STATE);
            assertThat(List.of(
                            admin.createTopics(List.of(new NewTopic("other", 1, (short) 1)
                                            .configs(Map.of("mirror.source", "other/1"))))
                                    .all(),
                            admin.incrementalAlterConfigs(Map.of(
                                            new ConfigResource(ConfigResource.Type.TOPIC, "seen"), List.of(unmark)))
                                    .all(),
                            admin.deleteTopics(List.of(STATE)).all(),
                            admin.deleteConsumerGroups(List.of("raftlog-mirror"))
                                    .all()))
                    .allSatisfy(call -> assertThatThrownBy(call::get).hasCauseInstanceOf(AuthorizationException.class));
        }
        for (var user : Map.of("etl", AuthorizationException.class, "root", InvalidTopicException.class)
                .entrySet()) {
            try (var producer = new KafkaProducer<>(
                    west.kafkaSettings(user.getKey()), new StringSerializer(), new StringSerializer())) {
                assertThatThrownBy(() -> producer.send(new ProducerRecord<>(STATE, "access/east/", "forged"))
                                .get())
                        .hasCauseInstanceOf(user.getValue());
            }
        }
        west.admin().run("topic delete seen --yes");
    }

    @Test
    @LongRunning("waits for a quiet source")
    void aRestartedMirrorNamesWhatItLeavesOutAndItsPromotionFencesTheSource() throws Exception {
        east.admin().run("topic create shop.orders -p 1");
        try (var mirror = Following.start("-t shop.*")) {
            mirror.awaitOutput("in sync");
        }
        Stream.of(east, west).forEach(site -> site.admin().run("topic create shop.taken -p 1"));
        east.admin().withInput("first\n").run("produce shop.orders");

        try (var mirror = Following.start("-t shop.*")) {
            mirror.awaitOutput("incomplete");
            awaitStatus(text ->
                    assertThat(text).contains("topics or groups are refused").doesNotContain("shop.taken"));
            assertThat(west.admin().run("consume shop.orders -n 1")).isEqualTo("first\n");
        }
        String promote = "mirror promote -t shop.orders";
        assertThat(west.as("target").fails(DENIED, promote + east.from("source")))
                .contains("denies the fence");
        east.create("reader", "", "read,describe-configs topic shop.*", "describe group *");
        Files.writeString(folder.resolve("reader.properties"), east.admin().run("user config reader --for java"));
        String asOfKafka = " --from " + east.nodes().address("kafka", 1) + " --from-config reader.properties";
        assertThat(west.as("target").fails(DENIED, promote + " --apply" + asOfKafka))
                .contains("denies the fence");
        west.as("target").run(promote + " --apply" + east.from("target"));

        assertThat(east.admin().withInput("late\n").fails(FAILED, "produce shop.orders"))
                .contains("mirror");
        west.admin().withInput("second\n").run("produce shop.orders");
    }

    @Test
    @LongRunning("dozens of logins")
    void aRestoreGrantsOnlyWhatItsPlanShows() throws Exception {
        Operator tom = east.create("tom", "", "all topic tom.*");
        tom.run("topic create tom.a -p 1");
        tom.run("backup --partial -t tom.a --to toms");
        west.admin().run("topic create hr -p 1");
        west.create("tom", "", "all topic tom.*").run("restore toms --apply --rename tom.a=tom.own");
        String rules = west.admin().run("acl list");

        grantAllIn("toms", "hr", json -> {});
        assertThat(west.admin().run("restore toms --apply")).doesNotContain("rule", "ACL");
        assertThat(west.admin().run("acl list")).isEqualTo(rules);

        String restore = "restore toms --rename tom.a=tom.b";
        grantAllIn("toms", "tom.b", json -> json.remove("selection"));
        assertThat(west.admin().run(restore)).contains("ALLOW User:tom from * to ALL TOPIC LITERAL \"tom.b\"");
        String planned = restore + " --apply --grants "
                + west.admin().json(restore).get("grants").asString();
        grantAllIn("toms", "*", json -> {});
        west.admin().fails(CHECK_FAILED, planned);
        west.admin().fails(CHECK_FAILED, restore + " --apply");
        grantAllIn("toms", "no topic", json -> {});
        assertThat(west.admin().fails(FAILED, restore)).contains("no records are restored");
        assertThat(west.admin().run("acl list")).isEqualTo(rules);

        grantAllIn("toms", "tom.b", json -> {});
        west.admin().run(planned);
        assertThat(west.admin().run("acl list")).contains("tom.b");
    }

    /** The cluster is its own target here, because both need the same CA. */
    @Test
    @LongRunning("dozens of logins")
    void anExportChangesNothingAndItsRestoreRevivesNoCertificate() throws Exception {
        Operator eve = east.create("eve", "");
        Operator admin = east.admin().withInput("a-password-of-the-backup\n");
        admin.run("user create backup --no-password --export");
        admin.run("user password backup --password-from -");
        Files.writeString(
                folder.resolve(east.profile("backup")),
                admin.run("user config backup --for raftlog --password-from -"));
        Operator exporter = east.as("backup");
        east.admin().run("topic create saved -p 1");
        east.admin().withInput("first\n").run("produce saved");
        for (String change : List.of(
                "produce saved",
                "consume saved -n 1 -g any",
                "topic alter saved -c retention.ms=1",
                "topic delete saved --yes",
                "topic create more",
                "acl add backup all cluster",
                "user delete eve --yes",
                "quota set eve --produce 1MB")) {
            exporter.withInput("second\n").fails(DENIED, change);
        }
        exporter.run("backup --to all");
        edit("all", json -> Stream.of("topics", "groups").forEach(json::putArray));

        for (boolean keeps : new boolean[] {false, true}) {
            east.admin().run("user delete eve --yes");
            String restore = "restore all" + (keeps ? " --keep-certificates" : "");
            east.admin()
                    .run(restore + " --apply --grants "
                            + east.admin().json(restore).get("grants").asString());

            assertThat(eve.stdio().run("whoami")).isEqualTo(keeps ? 0 : DENIED.number());
        }
    }

    private static void awaitStatus(Consumer<String> failure) {
        await().atMost(DEADLINE).untilAsserted(() -> {
            TestStdio status = west.admin().stdio();
            assertThat(status.run("mirror", "status")).isEqualTo(CHECK_FAILED.number());
            failure.accept(status.stdout());
        });
    }

    private static void grantAllIn(String backups, String topic, Consumer<ObjectNode> more) throws IOException {
        edit(backups, json -> more.accept(json.set("access", new ObjectMapper().readTree("""
                {"mode": "ENFORCE", "users": [], "quotas": [], "acls": [{"principal": "User:tom", "host": "*", "operation": "ALL",
                 "permissionType": "ALLOW", "resourceType": "TOPIC", "resourceName": "%s", "patternType": "LITERAL"}]}
                """.formatted(topic)))));
    }

    /** Rewrites the manifest as one of 0.10.0, which has no checksum. */
    private static void edit(String backups, Consumer<ObjectNode> change) throws IOException {
        try (Stream<Path> files = Files.find(folder.resolve(backups), 2, (path, _) -> path.endsWith("backup.json"))) {
            Path manifest = files.findAny().orElseThrow();
            var json = (ObjectNode) new ObjectMapper().readTree(manifest);
            change.accept(json.remove(List.of("checksum", "coverage")));
            Files.writeString(manifest, json.toString());
        }
    }
}
