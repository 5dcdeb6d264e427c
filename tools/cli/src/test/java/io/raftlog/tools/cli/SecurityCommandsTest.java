package io.raftlog.tools.cli;

import static io.raftlog.tools.admin.output.ExitCode.DENIED;
import static io.raftlog.tools.admin.output.ExitCode.FAILED;
import static io.raftlog.tools.admin.output.ExitCode.NOT_FOUND;
import static io.raftlog.tools.admin.output.ExitCode.USAGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.client.Profile;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.local.SecuredNodes;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands for users, ACLs, quotas and profiles, against one node that enforces security. */
@Slow("starts two nodes")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecurityCommandsTest {
    private static final String PASSWORD = "correct: \"hörse\" \\ battery";
    private static final Pattern REMEDY = Pattern.compile("raftlog acl (add|remove) .*");

    private Path folder;
    private SecuredNodes nodes;
    private Operator admin;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        nodes = new SecuredNodes(folder);
        nodes.start(
                1,
                id -> Map.of(
                        "default.replication.factor",
                        "1",
                        "kafka.listen",
                        nodes.address("kafka", id).toString()));
        admin = adminOf(nodes, folder);
        Files.writeString(folder.resolve("ca.pem"), admin.run("security ca"));
        Files.writeString(folder.resolve("password"), PASSWORD + "\n");
        admin.run("topic create orders -p 1");
        admin.withInput("first\n").run("produce orders");
    }

    @AfterAll
    void stop() {
        nodes.close();
    }

    @Test
    void aUserWorksFromItsCreationToItsDeletion() throws IOException {
        String generated = admin.json("user create shop --writes ord* --reads orders --group shop")
                .get("password")
                .asString();
        Operator shop = user("shop", generated);

        shop.withInput("second\n").run("produce orders");
        assertThat(shop.run("consume orders -g shop -n 1")).isEqualTo("first\n");
        assertThat(admin.run("user list")).containsPattern("shop +yes +3");
        assertThat(admin.run("user describe shop"))
                .containsPattern("allow +write +topic ord\\*")
                .doesNotContain(generated);
        assertThat(admin.fails(FAILED, "user create shop")).contains("exists");

        admin.run("user password shop --password-from password");
        assertThat(shop.fails(DENIED, "whoami")).startsWith(ErrorCode.AUTHENTICATION_FAILED.label());
        assertThat(user("shop", PASSWORD).run("whoami")).startsWith("shop   TLS");

        admin.run("acl add shop read topic payroll --deny");
        assertThat(admin.fails(USAGE, "user delete shop")).contains("3 rules", "--yes");
        assertThat(admin.run("user delete shop --yes")).contains("this rule stays:  deny shop read topic payroll");
        user("shop", PASSWORD).fails(DENIED, "whoami");
        admin.fails(NOT_FOUND, "user describe shop");
    }

    @Test
    void aCertificateEndsWithARevocationAndWithItsUserAndIsNotRevived() {
        Operator eve =
                new Operator(folder, Map.of("RAFTLOG_BOOTSTRAP", address(nodes), "RAFTLOG_CA_FILE", "ca.pem"), "");
        String whoami = "whoami --tls-certificate eve.pem --tls-key eve.pem";
        admin.run("user create eve --no-password");

        for (String end : List.of("user revoke eve --yes", "user delete eve --yes")) {
            admin.run("user certificate eve --to eve.pem");
            assertThat(eve.run(whoami)).startsWith("eve ");
            admin.run(end);
            assertThat(eve.fails(DENIED, whoami)).contains("revoked");
        }
        admin.run("user create eve --no-password --external");
        eve.fails(DENIED, whoami);

        for (String end : List.of("revoke eve --yes", "delete eve --dry-run")) {
            TestStdio run = admin.stdio();
            assertThat(run.run(("user " + end).split(" "))).isZero();
            assertThat(run.stderr()).contains("other CAs still log in as eve");
        }
        assertThat(admin.run("user describe eve")).contains("external");
        admin.run("user alter eve --external false");
        assertThat(admin.run("user describe eve")).doesNotContain("external");
    }

    @Test
    @LongRunning("a dozen commands, each with its own TLS connection")
    void aDryRunChangesNothing() {
        admin.run("user create dry --no-password --reads orders");
        admin.run("quota set dry --produce 1MB");
        List<String> before = access(admin);

        Stream.of(
                        "user create wet --admin",
                        "user delete dry",
                        "acl add dry write topic orders",
                        "acl remove dry read topic orders",
                        "quota set dry --consume 1MB",
                        "quota remove dry")
                .forEach(change -> assertThat(admin.run(change + " --dry-run")).contains("would "));

        assertThat(access(admin)).isEqualTo(before);
    }

    @LongRunning("dozens of commands with TLS")
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            writer    | produce orders
            reader    | consume orders -n 1
            o'hara    | consume orders -n 1 --group=-$(x)*
            User:ann  | topic create own -p 1
            trimmer   | topic trim orders --before 0 --apply --yes
            grower    | topic alter orders -p 2 --accept-key-order-break -c retention.ms=-1 --dry-run
            -auditor  | user list
            watcher   | cluster health
            limiter   | quota set somebody --produce 1MB
            """)
    void theCommandsThatOneRefusalNamesGrantAllThatIsMissing(String name, String command) throws Exception {
        admin.run("user create --no-password -- " + name);
        admin.run("user config --for raftlog --to refused.properties -- " + name);
        var user = new Operator(folder, Map.of("RAFTLOG_PROFILE", "refused.properties"), "record\n");

        grantWhatIsNamedIn(user.fails(DENIED, command));

        user.run(command);
    }

    @Test
    void theSdkNamesThePermissionForWhatItWasToDoWithAHiddenTopic() throws Exception {
        admin.run("user create sdk --no-password");
        admin.run("user config sdk --for raftlog --to sdk.properties");

        try (var client = RaftlogClient.connect(
                        Profile.read(folder.resolve("sdk.properties")).clientConfig());
                var producer = client.producer(Serdes.string(), Serdes.string()).build();
                var reader = client.consumer(Serdes.string(), Serdes.string()).build();
                var member = client.consumer(Serdes.string(), Serdes.string())
                        .group("sdk")
                        .build()) {
            var partition = new TopicPartition("orders", 0);

            assertThatThrownBy(() -> producer.send("orders", null, "denied").join())
                    .hasMessageContaining("acl add sdk write topic orders");
            assertThatThrownBy(() -> reader.assignTopic("orders"))
                    .hasMessageContaining("acl add sdk read topic orders");
            assertThatThrownBy(() -> reader.assign(List.of(partition)))
                    .hasMessageContaining("acl add sdk read topic orders");
            assertThatThrownBy(() -> member.subscribe(List.of("orders")))
                    .hasMessageContaining("acl add sdk read topic orders");
            assertThatThrownBy(client.admin().trim(partition, 0)::join)
                    .hasMessageContaining("acl add sdk delete topic orders");
            assertThatThrownBy(client.admin().compactNow("orders")::join)
                    .hasMessageContaining("acl add sdk alter topic orders");
            assertThatThrownBy(client.admin().describeTopic("orders")::join)
                    .hasMessageContaining("acl add sdk describe topic orders");
        }
    }

    @Test
    void aMonitorSeesADeadStandbyAndCanFollowTheAdviceOfEveryAlert() throws Exception {
        admin.run("topic create standby -p 1 -c mirror.source=cluster/topic");
        admin.run("consume orders -g watched -n 1");
        admin.run("user create on-call --monitor --password-from password");
        Operator monitor = user("on-call", PASSWORD);
        List<String> advice = Pattern.compile("(?m)(?<=run: \"|; )raftlog ([^;\"]+)")
                .matcher(admin.run("generate alerts"))
                .results()
                .map(command -> command.group(1)
                        .replace("{{ $labels.group }}", "watched")
                        .replace("{{ $labels.code }}", ErrorCode.NO_MAJORITY.label()))
                .distinct()
                .toList();

        assertThat(advice).contains("mirror status", "cluster health");
        for (String command : advice) {
            TestStdio run = monitor.stdio();
            ExitCode expected = command.equals("mirror status") ? ExitCode.CHECK_FAILED : ExitCode.OK;
            assertThat(run.run(command.split(" ")))
                    .as("%s: %s", command, run.stderr())
                    .isEqualTo(expected.number());
            assertThat(run.stderr()).as(command).doesNotContain("may not describe");
        }
        admin.run("acl add unseen read topic secret");
        assertThat(monitor.run("acl list")).contains("on-call").doesNotContain("unseen");
        assertThat(monitor.fails(DENIED, "acl explain unseen read topic secret"))
                .contains("describe-configs");
        assertThat(monitor.run("acl explain on-call describe topic secret")).contains("allowed");
        admin.run("acl remove unseen read topic secret");
        assertThat(monitor.fails(NOT_FOUND, "transaction describe none")).contains("is open or ending");
        assertThat(monitor.fails(DENIED, "group config watched")).contains("describe-configs group watched");
        admin.run("acl add on-call describe group raftlog-mirror --deny");
        assertThat(monitor.fails(DENIED, "mirror status")).contains("raftlog-mirror");
        admin.run("topic delete standby --yes");
    }

    @Test
    void whatAUserMayNotSeeIsNotCalledAbsentOrFine() throws Exception {
        admin.run("consume orders -g half-seen -n 1");
        admin.run("user create narrow --group half-seen --password-from password");
        admin.run("acl add narrow describe cluster");
        Operator narrow = user("narrow", PASSWORD);

        for (String list : List.of(
                "topic list",
                "partition list",
                "cluster raft",
                "group list -o json",
                "group lag",
                "group describe half-seen",
                "transaction list")) {
            TestStdio run = narrow.stdio();
            assertThat(run.run(list.split(" ")))
                    .as("%s: %s", list, run.stderr())
                    .isZero();
            assertThat(run.stderr()).as(list).contains("may not describe all").doesNotStartWith("no ");
        }
        assertThat(narrow.run("group lag half-seen")).contains("unknown");
        assertThat(Files.readString(auditLog()))
                .as("asking is no denial")
                .doesNotContainPattern("\"denied\".*User:narrow");
        assertThat(narrow.fails(DENIED, "cluster health")).contains("describe topic '*'");
        assertThat(narrow.fails(DENIED, "mirror status"))
                .contains("describe topic '*'")
                .doesNotContain("no topic is mirrored");
        narrow.fails(DENIED, "transaction describe other");
        narrow.run("debug bundle --to narrow.zip");
        try (FileSystem bundle = FileSystems.newFileSystem(folder.resolve("narrow.zip"))) {
            assertThat(Files.readString(bundle.getPath("cluster/visibility.txt")))
                    .contains("may not describe all");
        }
    }

    private Path auditLog() throws IOException {
        try (Stream<Path> files = Files.find(folder, 3, (file, attributes) -> file.endsWith("audit.log"))) {
            return files.findAny().orElseThrow();
        }
    }

    @Test
    void noSettingsArePrintedWithAWrongPassword() {
        admin.run("user create typist --password-from password");

        assertThat(admin.withInput("a typo")
                        .fails(DENIED, "user config typist --for java --password-from - --to typist"))
                .contains("not the password of typist");
        assertThat(folder.resolve("typist")).doesNotExist();
    }

    @Test
    void explainNamesTheDecidingRuleAndTheCommandThatRemovesIt() throws Exception {
        admin.run("acl add eve read topic pay*");
        admin.run("acl add eve read topic payroll --deny --host 10.0.0.1");
        String question = "acl explain eve read topic payroll --host 10.0.0.1";

        String denied = admin.run(question);
        admin.run(ShellWords.argumentsOf(remedyIn(denied)));

        assertThat(denied).startsWith("denied").contains("deny eve read topic payroll from 10.0.0.1");
        assertThat(admin.run(question)).startsWith("allowed").contains("allow eve read topic pay*");
        assertThat(admin.run("acl add eve read topic pay*")).contains("exists already");
        assertThat(admin.fails(FAILED, "acl add Group:interns read topic payslips --deny"))
                .contains("oidc.issuer");
        admin.run("acl add spiffe://corp/interns read topic payslips --deny");
        assertThat(admin.run("acl explain eve read topic payslips --with spiffe://corp/interns"))
                .startsWith("denied");
        assertThat(admin.fails(NOT_FOUND, "acl remove eve read topic pay")).contains("raftlog acl list eve");
    }

    @Test
    void settingOneRateOfAQuotaKeepsTheOther() throws IOException {
        admin.run("quota set * --client-id batch --produce 1000");
        admin.run("quota set * --client-id batch --consume 2000");

        assertThat(admin.json("quota remove * --client-id batch").get("quota"))
                .hasToString("{\"user\":\"*\",\"clientId\":\"batch\",\"produce\":1000,\"consume\":2000}");
        admin.fails(NOT_FOUND, "quota remove * --client-id batch");
    }

    @Test
    void theOptionsChooseTheLoginAndNeverFallBackToTheAdmin() throws IOException {
        admin.run("user create opt --password-from password");
        admin.run("user certificate opt");
        Files.writeString(folder.resolve("guess"), "a.guess");

        assertThat(admin.run("whoami")).contains("superuser", "cluster: test · enforce");
        assertThat(admin.run("security status")).contains("enforce");
        assertThat(admin.run("whoami --user opt --password-file password")).startsWith("opt   TLS");
        assertThat(admin.run("whoami --tls-certificate opt.pem")).startsWith("opt   TLS");
        assertOnlyTheOwnerReads("opt.pem");
        admin.fails(DENIED, "whoami --user opt --password-file guess");
        admin.fails(DENIED, "whoami --token-file guess");
        assertThat(admin.fails(USAGE, "whoami --token-file password"))
                .contains("must contain only the token")
                .doesNotContain("battery");
        assertThat(admin.fails(NOT_FOUND, "whoami --token-file absent")).contains("there is no file");
        assertThat(admin.fails(USAGE, "whoami --user opt")).contains("--password-file");
        assertThat(admin.fails(USAGE, "whoami --password-file password")).contains("needs --user");
    }

    @Test
    void aCommandWithoutALoginIsToldItsOptions() {
        var stranger = new Operator(folder, Map.of("RAFTLOG_BOOTSTRAP", address(nodes)), "");

        assertThat(stranger.fails(DENIED, "topic list"))
                .startsWith(ErrorCode.TLS_REQUIRED.label())
                .contains("--tls-ca");
        assertThat(stranger.fails(DENIED, "topic list --tls-ca ca.pem"))
                .startsWith(ErrorCode.UNAUTHENTICATED.label())
                .contains("--user");
        assertThat(stranger.fails(DENIED, "topic list --tls"))
                .startsWith(ErrorCode.TLS_HANDSHAKE_FAILED.label())
                .contains("--tls-ca");
    }

    @Test
    @LongRunning("a dozen commands, each with its own TLS connection")
    void aProfileIsSavedOnlyIfItsLoginWorksAndThenNeedsNoOption() throws IOException {
        admin.run("user create pro --password-from password");
        var laptop = new Operator(folder, Map.of("HOME", folder.resolve("home").toString()), "");
        String add = "profile add prod --tls-ca ca.pem --user pro -b " + address(nodes) + " --password-file ";

        laptop.withInput("a guess").fails(DENIED, add + "-");
        assertThat(laptop.json("profile list")).isEmpty();
        laptop.run(add + "password");
        laptop.fails(USAGE, "whoami");
        laptop.run("profile use prod");
        assertThat(laptop.run("whoami")).startsWith("pro ");

        admin.run("user config pro --for raftlog --to pro.properties");
        assertOnlyTheOwnerReads("pro.properties");
        laptop.run("profile add issued --profile pro.properties");
        assertThat(laptop.run("whoami --profile issued")).startsWith("pro ");
        assertThat(laptop.run("profile list"))
                .containsPattern("issued .* certificate")
                .containsPattern("prod +yes +test +password of pro")
                .doesNotContain("battery");

        laptop.run("profile remove prod");
        laptop.fails(NOT_FOUND, "whoami --profile prod");
    }

    /** Spring Boot hands the settings under {@code spring.kafka.properties} to Kafka's client as they are. */
    @ParameterizedTest
    @CsvSource({"java, --password-from=password", "spring, --valid=1h"})
    void kafkasClientWritesWithThePrintedSettings(String client, String login) throws Exception {
        admin.run("user create " + client + " --password-from password --writes orders");
        String printed = admin.run("user config " + client + " --for " + client + " " + login);
        var settings = new Properties();
        settings.load(new StringReader(printed.replace("spring.kafka.bootstrap-servers", "bootstrap.servers")
                .replace("spring.kafka.properties.", "")));

        assertThat(settings.getProperty("ssl.truststore.certificates"))
                .as("the CA without its key")
                .isEqualToIgnoringWhitespace(nodes.authority.certificatesPem());
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            assertThat(producer.send(new ProducerRecord<>("orders", client))
                            .get()
                            .offset())
                    .isPositive();
        }
    }

    @LongRunning("a second secured cluster")
    @Test
    void aRestoredClusterHasTheSamePasswordsRulesAndQuotas(@TempDir Path second) throws Exception {
        admin.run("user create saved --password-from password --reads ord*");
        admin.run("acl add saved read topic ordinals --deny --host 10.0.0.1");
        admin.run("user create CN=saved --reads ordinals");
        admin.run("quota set saved --consume 5MB");
        admin.run("quota set --client-id * --produce 7MB");
        assertThat(user("saved", PASSWORD).fails(DENIED, "backup --to denied")).contains("raftlog acl add saved");
        admin.run("backup --to backups");
        String restore = "restore " + folder.resolve("backups");

        try (var others = new SecuredNodes(second)) {
            others.start(1, id -> Map.of());
            Operator otherAdmin = adminOf(others, second);
            List<String> empty = access(otherAdmin);
            assertThat(otherAdmin.run(restore)).contains("user saved, with its password", "DENY User:saved");
            assertThat(access(otherAdmin)).isEqualTo(empty);

            otherAdmin.run(restore + " --apply --keep-certificates");

            assertThat(access(otherAdmin)).isEqualTo(access(admin));
            Operator saved = otherAdmin.with("RAFTLOG_USER", "saved").with("RAFTLOG_PASSWORD", PASSWORD);
            assertThat(saved.run("consume orders -n 1")).isEqualTo("first\n");
            saved.fails(DENIED, "user list");

            otherAdmin.run("user password saved");
            otherAdmin.run(restore + " --apply --continue");
            assertThat(saved.fails(DENIED, "whoami"))
                    .as("a restore brings no replaced password back")
                    .startsWith(ErrorCode.AUTHENTICATION_FAILED.label());
        }
    }

    @Test
    @LongRunning("a dozen commands, each with its own TLS connection")
    void aBackupThatCouldLackSomethingFailsUnlessAPartialOneIsAskedFor() throws Exception {
        admin.run("topic create unseen -p 1");
        admin.run("user create blind --password-from password --reads orders");
        Operator blind = user("blind", PASSWORD);
        String backup = "backup --without-users --to nightly";

        assertThat(blind.fails(DENIED, "bench consume unseen")).contains("read topic unseen");
        assertThat(blind.fails(DENIED, backup)).contains("read topic '*'", "--partial");
        assertThat(blind.fails(DENIED, backup + " -t orders")).contains("describe group '*'", "--partial");
        assertThat(folder.resolve("nightly")).doesNotExist();

        grantWhatIsNamedIn(blind.fails(DENIED, backup + " --partial"));
        assertThat(blind.json(backup + " --partial").get("topics").asInt()).isOne();

        grantWhatIsNamedIn(blind.fails(DENIED, "backup --to nightly"));
        assertThat(blind.json("backup --to nightly").get("topics").asInt())
                .isEqualTo(admin.json("topic list").size());

        admin.run("acl add blind describe topic unseen --deny");
        assertThat(blind.fails(DENIED, backup)).contains("an ACL denies it").doesNotContain("unseen");
    }

    private void grantWhatIsNamedIn(String refusal) throws Exception {
        for (MatchResult remedy : REMEDY.matcher(refusal).results().toList()) {
            admin.run(ShellWords.argumentsOf(remedy.group()));
        }
    }

    private static List<String> access(Operator operator) {
        return Stream.of("user", "acl", "quota")
                .map(kind -> operator.run(kind + " list -o json"))
                .toList();
    }

    private static String remedyIn(String text) {
        Matcher remedy = REMEDY.matcher(text);
        assertThat(remedy.find()).as(text).isTrue();
        return remedy.group();
    }

    private void assertOnlyTheOwnerReads(String file) throws IOException {
        assertThat(Files.getPosixFilePermissions(folder.resolve(file)))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    private static Operator adminOf(SecuredNodes cluster, Path directory) {
        return new Operator(
                directory, Map.of("RAFTLOG_BOOTSTRAP", address(cluster), "RAFTLOG_SECURITY_FILE", "cluster.pem"), "");
    }

    private Operator user(String name, String password) {
        return new Operator(folder, Map.of("RAFTLOG_BOOTSTRAP", address(nodes), "RAFTLOG_CA_FILE", "ca.pem"), "")
                .with("RAFTLOG_USER", name)
                .with("RAFTLOG_PASSWORD", password);
    }

    private static String address(SecuredNodes cluster) {
        return cluster.address("default", 1).toString();
    }
}
