package io.raftlog.docs;

import static io.raftlog.docs.S3Servers.BUCKET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/** The distribution's {@code backup} and {@code restore} against a real S3 server. */
@Slow("starts a node and an S3 server")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class BucketBackupTest {
    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final int MIB = 1 << 20;
    private static final Pattern HOW_TO = Pattern.compile("(?ms)^```sh\n(raftlog [^\n]*s3://.*?)^```$");

    private final int port = TestPorts.next();
    private Path folder;
    private Process server;
    private S3Client s3;
    private LocalCluster cluster;

    String serverCommand(Path directory, int s3Port) throws IOException {
        return S3Servers.s3proxy(directory, "127.0.0.1", s3Port);
    }

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        folder = directory;
        Files.createDirectory(folder.resolve("tmp"));
        server = new ProcessBuilder("sh", "-c", serverCommand(folder, port))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("server.txt").toFile())
                .start();
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()));
        cluster.start();
        s3 = S3Client.builder()
                .endpointOverride(URI.create("http://127.0.0.1:" + port))
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .credentialsProvider(() -> AwsBasicCredentials.create(S3Servers.ACCESS_KEY, S3Servers.SECRET_KEY))
                .build();
        await().atMost(DEADLINE).ignoreExceptions().untilAsserted(() -> {
            if (s3.listBuckets().buckets().isEmpty()) {
                s3.createBucket(create -> create.bucket(BUCKET));
            }
            put("ready", new byte[1]);
        });
    }

    @AfterAll
    void stop() throws InterruptedException {
        server.destroyForcibly().waitFor();
        cluster.destroy();
        s3.close();
    }

    @Test
    void theCommandsOfTheHowToRestoreADeletedTopicAndKeepOnlyTheNewestBackups() throws Exception {
        List<String> blocks = HOW_TO.matcher(Repository.read("docs/how-to/backup.md"))
                .results()
                .map(block -> block.group(1))
                .toList();
        put("raftlog/records/notes.txt", new byte[1]);
        run("raftlog topic create orders -p 2; seq 5 | raftlog produce orders; raftlog consume orders -g kitchen -n 2");
        String state = "raftlog consume orders -e -o json | sort; raftlog group describe kitchen";
        String before = run(state);
        String selective = run("raftlog backup --to s3://archive/raftlog -t orders | tail -n 1")
                .strip();
        String oldest =
                run("raftlog backup --to s3://archive/raftlog | tail -n 1").strip();

        assertThat(blocks).hasSize(2);
        assertThat(run(blocks.get(0).replace("--keep 7", "--keep 1")))
                .contains("backed up ", "deleted " + oldest, "valid ", selective);
        run("raftlog topic delete orders --yes");
        assertThat(run(blocks.get(1))).contains("restored   1 topic");

        assertThat(run(state)).isEqualTo(before);
        assertThat(run("raftlog backup --verify " + selective)).startsWith("valid ");
        assertThat(objects("raftlog/"))
                .extracting(S3Object::key)
                .contains("raftlog/records/notes.txt")
                .noneMatch(key -> key.contains(oldest.replaceAll(".*/|\\.json", "")));
    }

    @LongRunning("repeats a backup with faults")
    @Test
    void aBackupResumesUploadsOnlyWhatIsNewAndOutlastsBrokenConnections() throws Exception {
        String backup = "raftlog backup --to s3://archive/large -t scans --keep 1";
        write("scans", 84);
        try (FlakyRelay relay = relay(ServerSocketFactory.getDefault())) {
            String endpoint = " --s3-endpoint http://127.0.0.1:" + relay.port();
            // The upload of the second file never succeeds, but requests between its attempts do.
            relay.breakAt(66 * MIB, MIB);
            assertThat(fail(backup + endpoint)).contains("PutObject of s3://archive/large/records/");
            assertThat(fail("raftlog restore s3://archive/large")).contains("there is no complete backup");
            // A backup of another topic neither discards nor hides what was uploaded.
            run("raftlog topic create aside -p 1; raftlog backup --to s3://archive/large -t aside --keep 1");

            relay.bytes.set(0);
            relay.breakAt(69 * MIB, 1_000 * MIB);
            run(backup + endpoint);
            assertThat(relay.bytes.getAndSet(0))
                    .as("the first file is read, and the second is written after an attempt")
                    .isBetween(88L * MIB, 92L * MIB);

            write("scans", 1);
            run(backup + endpoint);
            assertThat(relay.bytes.get())
                    .as("both files are read, and a record is written")
                    .isBetween(84L * MIB, 87L * MIB);

            String records = run("raftlog consume scans -e | cksum; raftlog topic delete scans --yes >/dev/null");
            relay.breaks.set(0);
            relay.breakAt(7 * MIB, 7 * MIB);
            run("raftlog restore s3://archive/large --apply" + endpoint);
            assertThat(relay.breaks).hasValueGreaterThan(10);
            assertThat(run("raftlog consume scans -e | cksum; raftlog topic delete scans --yes >/dev/null"))
                    .isEqualTo(records);
        }
        assertThat(objects("large/"))
                .as("two manifests, three files, and the pin of the restore")
                .hasSize(6);
        assertThat(folder.resolve("tmp")).isDirectoryNotContaining("glob:**/raftlog-backup*");
    }

    @Test
    void aNodeTiersIntoTheBucketAndAnotherClusterRestoresItsHistory() throws Exception {
        String lost = "unset RAFTLOG_BOOTSTRAP RAFTLOG_JAVA_OPTS; export RAFTLOG_DATA=lost; ";
        String read = "raftlog consume events -n 300000 2>/dev/null | cksum";
        String expected = run("seq 300000 | cksum");
        try {
            run(lost + "raftlog local start --nodes 1 --no-console --first-port " + TestPorts.nextCluster()
                    + " --set remote.url=s3://archive/tiered --set remote.endpoint=$AWS_ENDPOINT_URL;"
                    + " raftlog topic create events -p 1 -c remote.storage.enable=true -c local.retention.bytes=0 -c segment.bytes=1048576;"
                    + " seq 600000 | raftlog produce events");
            await().atMost(DEADLINE)
                    .until(() -> run(lost + "raftlog topic describe events").matches("(?s).* 0 B waiting.*")
                            && run("find lost -name 00000000000000000000.log").isEmpty());

            assertThat(run(lost + read)).isEqualTo(expected);
            assertThat(run("grep -rl -e $AWS_SECRET_ACCESS_KEY lost || true")).isEmpty();
        } finally {
            run(lost + "raftlog local destroy --yes");
        }

        String restore = "raftlog restore --tiered s3://archive/tiered --apply";
        assertThat(fail(restore + " --topic-id " + UUID.randomUUID())).contains("none of the selected topics");
        Map<String, byte[]> manifests = new HashMap<>();
        for (S3Object object : objects("tiered/topics/")) {
            if (object.key().contains("/manifest-")) {
                manifests.put(
                        object.key(),
                        s3.getObjectAsBytes(get -> get.bucket(BUCKET).key(object.key()))
                                .asByteArray());
                s3.deleteObject(delete -> delete.bucket(BUCKET).key(object.key()));
            }
        }
        assertThat(fail(restore)).contains("segments of events/0", "no manifest");
        manifests.forEach(this::put);

        run(restore);
        assertThat(run(read + "; raftlog topic delete events --yes >/dev/null")).isEqualTo(expected);
    }

    @LongRunning("repeats a backup with faults")
    @Test
    void aDamagedObjectIsNamedAndCopiedAgainOnceItIsDeleted() throws Exception {
        write("fragile", 17);
        run("raftlog backup --to s3://archive/damaged -t fragile");
        String key = objects("damaged/").stream()
                .max(Comparator.comparing(S3Object::size))
                .orElseThrow()
                .key();
        byte[] bytes = s3.getObjectAsBytes(get -> get.bucket(BUCKET).key(key)).asByteArray();
        bytes[bytes.length / 2] ^= 1;
        put(key, bytes);

        assertThat(fail("raftlog backup --verify s3://archive/damaged")).contains(key + " is damaged", "delete it");
        assertThat(fail("raftlog restore s3://archive/damaged --rename fragile=copy --apply"))
                .contains(key + " is damaged");
        s3.deleteObject(delete -> delete.bucket(BUCKET).key(key));
        assertThat(fail("raftlog restore s3://archive/damaged --rename fragile=other"))
                .contains(key + " is missing");

        run("raftlog backup --to s3://archive/damaged -t fragile; raftlog backup --verify s3://archive/damaged");
        run("raftlog topic delete fragile --yes; raftlog topic delete copy --yes");
    }

    @Test
    void aWrongBucketIsExplainedWithoutASecret() throws Exception {
        String list = "raftlog backup --list ";

        assertThat(fail(list + "s3://absent")).contains("there is no bucket absent");
        assertThat(fail("AWS_SECRET_ACCESS_KEY=wrong-secret " + list + "s3://archive"))
                .contains("403", "check the credentials")
                .doesNotContain("wrong-secret");
        assertThat(fail("AWS_ACCESS_KEY_ID= " + list + "s3://archive")).contains("there are no credentials");
        assertThat(fail(list + "s3://user:" + S3Servers.SECRET_KEY + "@archive"))
                .contains("s3://BUCKET/PREFIX");
        assertThat(fail("raftlog backup --to gs://archive")).contains("s3://BUCKET/PREFIX");
    }

    @LongRunning("a second S3 server")
    @Test
    void aServerWithAPrivateCaIsTrustedOnlyWithIt() throws Exception {
        ClusterAuthority authority = ClusterAuthority.create(Instant.now());
        Files.writeString(folder.resolve("ca.pem"), authority.certificatesPem());

        try (FlakyRelay relay = relay(tls(authority.issueServer(List.of("127.0.0.1"), Instant.now())))) {
            String list = "raftlog backup --list s3://archive/none --s3-endpoint https://127.0.0.1:" + relay.port();

            assertThat(fail(list)).contains("--s3-ca");
            assertThat(relay.bytes).hasValue(0);
            assertThat(run(list + " --s3-ca ca.pem")).contains("there is no backup");
        }
    }

    private static ServerSocketFactory tls(CertifiedKey key) throws Exception {
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(null, null);
        keys.setKeyEntry("server", key.key(), new char[0], key.chain().toArray(Certificate[]::new));
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(keys, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        return context.getServerSocketFactory();
    }

    private FlakyRelay relay(ServerSocketFactory sockets) throws IOException {
        return new FlakyRelay(sockets.createServerSocket(0, 0, InetAddress.getLoopbackAddress()), port);
    }

    /** Appends to a topic with one partition, which is created if necessary. */
    private void write(String topic, int mebibytes) {
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers());
                Producer<String, String> producer =
                        client.producer(Serdes.string(), Serdes.string()).build()) {
            if (client.admin().listTopics().join().stream()
                    .noneMatch(known -> known.name().equals(topic))) {
                client.admin().createTopic(NewTopic.of(topic).withPartitions(1)).join();
            }
            var random = new Random(mebibytes);
            byte[] noise = new byte[3 * MIB / 16];
            List<CompletableFuture<?>> sent = new ArrayList<>();
            for (int i = 0; i < 4 * mebibytes; i++) {
                random.nextBytes(noise);
                sent.add(producer.send(topic, null, Base64.getEncoder().encodeToString(noise)));
            }
            sent.forEach(CompletableFuture::join);
        }
    }

    private void put(String key, byte[] content) {
        s3.putObject(put -> put.bucket(BUCKET).key(key), RequestBody.fromBytes(content));
    }

    /** S3Proxy also lists its directories. */
    private List<S3Object> objects(String prefix) {
        return s3.listObjectsV2Paginator(list -> list.bucket(BUCKET).prefix(prefix)).contents().stream()
                .filter(object -> !object.key().endsWith("/"))
                .toList();
    }

    private String run(String script) throws Exception {
        return shell(script, true);
    }

    private String fail(String script) throws Exception {
        return shell(script, false);
    }

    private String shell(String script, boolean succeeds) throws Exception {
        Map<String, String> variables = new HashMap<>(S3Servers.environment("http://127.0.0.1:" + port));
        variables.put("AWS_EC2_METADATA_DISABLED", "true");
        variables.put("RAFTLOG_BOOTSTRAP", cluster.bootstrapServers());
        variables.put("RAFTLOG_JAVA_OPTS", "-Xmx128m -Djava.io.tmpdir=" + folder.resolve("tmp"));
        String output = Shell.runInstalled(folder, variables, script, succeeds);
        assertThat(output).doesNotContain(S3Servers.SECRET_KEY, "\tat ");
        return output;
    }
}
