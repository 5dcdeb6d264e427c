package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.TestCluster;
import io.raftlog.client.Profile;
import io.raftlog.client.RaftlogClient;
import io.raftlog.common.JavaProgram;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.LongRunning;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.local.SecuredNodes;
import io.raftlog.tools.kafka.ClientLogin;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import tools.jackson.databind.ObjectMapper;

/** No password, token or key shows where others can read it (as in NATS's CVE-2026-33247). */
class SecretsTest {
    private static final String PASSWORD = "Tr0ub4dor-and-three-more";
    private static final String ADMIN_PASSWORD = "first-admin-of-them-all";
    private static final String GUESS = "nearly-the-right-password";
    private static final String TOKEN = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJzaG9wIn0.c2lnbmF0dXJl";
    private static final String FORGED = "FORGED";
    private static final String FORGING_NAME = "x\n" + FORGED + "\r" + FORGED;

    /** A log may show only the beginning of a message, so the search is for this many bytes of each secret. */
    private static final int SEARCHED_BYTES = 12;

    @TempDir
    private Path folder;

    private final Map<String, byte[]> secrets = new TreeMap<>();
    /** What others may get to read, by where it is. Each character stands for one byte. */
    private final Map<String, String> exposed = new TreeMap<>();

    @Test
    void noOptionTakesASecretBecauseOthersSeeTheArgumentsOfAProcess() {
        assertThat(options(Main.commandLine(TestStdio.create().stdio())))
                .filteredOn(option -> option.longestName().matches(".*(password|token|secret|tls-key).*"))
                .isNotEmpty()
                .filteredOn(option -> option.arity().max() > 0)
                .extracting(OptionSpec::paramLabel)
                .containsOnly("FILE", "VARIABLE");
    }

    private static Stream<OptionSpec> options(CommandLine command) {
        return Stream.concat(
                command.getCommandSpec().options().stream(),
                command.getSubcommands().values().stream().flatMap(SecretsTest::options));
    }

    @Test
    @LongRunning("a node and several commands, each in its own process and with debug logs")
    void logsMetricsTheBundleAndTheWireShowNoSecretAndNoForgedLine() throws Exception {
        Map.of("password", PASSWORD, "admin-password", ADMIN_PASSWORD, "guess", GUESS, "token", TOKEN)
                .forEach((name, text) -> secrets.put(name, text.getBytes(UTF_8)));
        for (var secret : secrets.entrySet()) {
            Files.write(folder.resolve(secret.getKey()), secret.getValue());
        }
        command(ExitCode.OK, "security init");

        try (var ports = new SecuredNodes(folder);
                var grpc = new Tap(ports.address("default", 1));
                var kafka = new Tap(ports.address("kafka", 1))) {
            Process node = startNode(ports, grpc, kafka);
            try {
                useCommands(grpc);
                useKafkasClient(kafka);
                collectKeys(grpc);
                command(ExitCode.OK, "debug bundle --config node.properties --to bundle.zip");
            } finally {
                node.destroy();
                node.waitFor();
            }
            exposed.put("the gRPC port's wire", grpc.captured());
            exposed.put("the Kafka port's wire", kafka.captured());
        }
        collectFiles();

        assertThat(exposed.get("node.log")).contains(" DEBUG ");
        assertThat(exposed.get("bundle: missing.txt")).isEmpty();
        assertThat(exposed.get("bundle: node/metrics.txt")).contains("raftlog_node_ready");
        assertThat(leaks()).withFailMessage(() -> String.join("\n", leaks())).isEmpty();
        assertThat(exposed.get("audit.log")).contains(FORGED);
        for (String line : Files.readAllLines(folder.resolve("data/audit.log"))) {
            assertThat(new ObjectMapper().readTree(line).has("time")).as(line).isTrue();
        }
        exposed.forEach((place, text) -> assertThat(text.lines().filter(line -> line.startsWith(FORGED)))
                .as(place)
                .isEmpty());
    }

    private Process startNode(SecuredNodes ports, Tap grpc, Tap kafka) throws IOException {
        Path config = Files.write(
                folder.resolve("node.properties"),
                List.of(
                        "cluster.id=test",
                        "node.id=1",
                        "data.dir=" + folder.resolve("data"),
                        "cluster.nodes=1@" + ports.address("raft", 1),
                        "listen=" + ports.address("default", 1),
                        "advertised=" + grpc.address(),
                        "kafka.listen=" + ports.address("kafka", 1),
                        "kafka.advertised=" + kafka.address(),
                        "http.listen=" + ports.address("http", 1),
                        "security.file=" + folder.resolve("cluster.pem"),
                        "security.admin.password.file=" + folder.resolve("admin-password")));
        Path printed = folder.resolve("printed.log");
        Process node = process("server", "start", "--config", config.toString(), "-vv")
                .redirectOutput(printed.toFile())
                .start();
        TestCluster.eventually()
                .until(() -> !node.isAlive() || Files.readString(printed).contains("ready in"));
        assertThat(node.isAlive()).as(Files.readString(printed)).isTrue();
        return node;
    }

    private void useCommands(Tap grpc) throws Exception {
        String admin = " -b " + grpc.address() + " --security-file cluster.pem";
        command(ExitCode.OK, "user create shop --password-from password --admin" + admin);
        command(ExitCode.OK, "user config shop --for raftlog --password-from password --to shop" + admin);
        command(ExitCode.OK, "user certificate shop" + admin);
        command(ExitCode.OK, "user create idle --password-from password --profile shop");
        command(ExitCode.OK, "backup --to backups --profile shop --tls-certificate shop.pem");
        command(ExitCode.DENIED, "whoami --profile shop --password-file guess");
        command(ExitCode.DENIED, "whoami --profile shop --token-file token");
    }

    private void useKafkasClient(Tap kafka) throws Exception {
        try (Admin shop = kafkaClient(kafka, "shop", PASSWORD, false)) {
            // Ratis has its own level, and its entries hold the hashed passwords.
            var debug = new AlterConfigOp(new ConfigEntry("org.apache.ratis", "DEBUG"), AlterConfigOp.OpType.SET);
            shop.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1"), List.of(debug)))
                    .all()
                    .get();
            var hashing = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4_096);
            shop.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("other", hashing, PASSWORD)))
                    .all()
                    .get();
        }
        try (Admin idle = kafkaClient(kafka, "idle", PASSWORD, true)) {
            assertThatThrownBy(idle.deleteConsumerGroups(List.of(FORGING_NAME)).all()::get)
                    .hasCauseInstanceOf(GroupAuthorizationException.class);
        }
        for (String user : List.of("shop", FORGING_NAME)) {
            try (Admin guesser = kafkaClient(kafka, user, GUESS, true)) {
                assertThatThrownBy(guesser.listTopics().names()::get)
                        .hasCauseInstanceOf(SaslAuthenticationException.class);
            }
        }
    }

    /** @param plain whether to send the password itself, rather than use SCRAM */
    private Admin kafkaClient(Tap kafka, String user, String password, boolean plain) throws IOException {
        Optional<String> ca = Profile.read(folder.resolve("shop")).get(Profile.Key.TLS_CA);
        Map<String, Object> settings =
                new HashMap<>(new ClientLogin(ca, user, Optional.of(password), Optional.empty()).settings());
        settings.put("bootstrap.servers", kafka.address());
        settings.put("client.id", FORGING_NAME);
        if (plain) {
            settings.put("sasl.mechanism", "PLAIN");
            settings.put(
                    "sasl.jaas.config",
                    String.valueOf(settings.get("sasl.jaas.config"))
                            .replaceFirst("\\S+", PlainLoginModule.class.getName()));
        }
        return Admin.create(settings);
    }

    private void collectKeys(Tap grpc) throws IOException {
        for (String name : List.of("cluster.pem", "shop.pem")) {
            Path file = folder.resolve(name);
            var key = (ECPrivateKey) CertifiedKey.read(file, file).key();
            // The first byte may be only a sign.
            byte[] number = key.getS().toByteArray();
            secrets.put("the key in " + name, Arrays.copyOfRange(number, 1, number.length));
        }
        Profile shop = Profile.read(folder.resolve("shop")).with(Profile.Key.BOOTSTRAP_SERVERS, grpc.address());
        try (RaftlogClient client = RaftlogClient.connect(shop.clientConfig())) {
            client.admin()
                    .security()
                    .exportUsers()
                    .join()
                    .forEach(user -> user.credentials().forEach(hashed -> {
                        String owner = " of " + user.name() + " for " + hashed.mechanism();
                        secrets.put("the stored key" + owner, hashed.storedKey());
                        secrets.put("the server key" + owner, hashed.serverKey());
                    }));
        }
    }

    private void collectFiles() throws IOException {
        try (Stream<Path> logs = Files.list(folder.resolve("logs"))) {
            for (Path file : Stream.concat(
                            logs, Stream.of("printed.log", "data/audit.log").map(folder::resolve))
                    .toList()) {
                String name = String.valueOf(file.getFileName());
                try (InputStream in = Files.newInputStream(file)) {
                    exposed.put(name, text(name.endsWith(".gz") ? new GZIPInputStream(in) : in));
                }
            }
        }
        try (var zip = new ZipInputStream(Files.newInputStream(folder.resolve("bundle.zip")))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                exposed.put("bundle: " + entry.getName(), text(zip));
            }
        }
    }

    private List<String> leaks() {
        return exposed.entrySet().stream()
                .flatMap(place -> secrets.entrySet().stream()
                        .flatMap(secret -> spellings(secret.getValue())
                                .flatMap(spelling -> lineWith(spelling, place.getValue()).stream())
                                .map(line -> secret.getKey() + " is in " + place.getKey() + ": " + line)))
                .toList();
    }

    /** Returns the beginning of the first line that contains the part. */
    private static Optional<String> lineWith(String part, String text) {
        int at = text.indexOf(part);
        int start = text.lastIndexOf('\n', at) + 1;
        return at < 0 ? Optional.empty() : Optional.of(text.substring(start, Math.min(at, start + 120)));
    }

    /** The bytes as they are, in hex, as a Java array, and in Base64, whose text depends on where a group begins. */
    private static Stream<String> spellings(byte[] secret) {
        byte[] start = Arrays.copyOf(secret, SEARCHED_BYTES);
        return Stream.concat(
                Stream.of(
                        new String(start, ISO_8859_1),
                        HexFormat.of().formatHex(start),
                        Arrays.toString(start).replaceAll("[\\[\\]]", "")),
                IntStream.range(0, 3)
                        .mapToObj(from -> Arrays.copyOfRange(secret, from, from + SEARCHED_BYTES))
                        .map(Base64.getEncoder()::encodeToString));
    }

    /** Runs a command with debug logs, and keeps what it prints. */
    private void command(ExitCode expected, String arguments) throws Exception {
        Path printed = Files.createTempFile(folder, "command", ".log");
        Process process = process((arguments + " -vv").split(" "))
                .redirectOutput(printed.toFile())
                .start();
        if (!process.waitFor(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            process.destroyForcibly().waitFor();
        }
        String text = Files.readString(printed, ISO_8859_1);
        assertThat(process.exitValue()).as("%s: %s", arguments, text).isEqualTo(expected.number());
        exposed.put("the output of " + arguments, text);
    }

    private ProcessBuilder process(String... arguments) {
        return JavaProgram.of(Main.class, arguments).directory(folder.toFile());
    }

    private static String text(InputStream in) throws IOException {
        return new String(in.readAllBytes(), ISO_8859_1);
    }

    /** Forwards connections to a port, and records the bytes of both directions. */
    private static final class Tap implements AutoCloseable {
        private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        private final ExecutorService threads = Executors.newCachedThreadPool();
        private final List<ByteArrayOutputStream> streams = new CopyOnWriteArrayList<>();

        Tap(NodeAddress target) throws IOException {
            threads.execute(() -> {
                while (!server.isClosed()) {
                    accept(target);
                }
            });
        }

        private void accept(NodeAddress target) {
            try {
                Socket client = server.accept();
                threads.execute(() -> {
                    try (client;
                            var node = new Socket(target.host(), target.port())) {
                        threads.execute(() -> copy(node, client));
                        copy(client, node);
                    } catch (IOException notListening) {
                        // The client sees a closed connection, as it would without the tap.
                    }
                });
            } catch (IOException closed) {
                // The test has ended.
            }
        }

        private void copy(Socket from, Socket to) {
            var copy = new ByteArrayOutputStream();
            streams.add(copy);
            try (to) {
                InputStream in = from.getInputStream();
                byte[] buffer = new byte[8_192];
                for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                    copy.write(buffer, 0, count);
                    to.getOutputStream().write(buffer, 0, count);
                }
            } catch (IOException closed) {
                // The other direction has ended first.
            }
        }

        String address() {
            return "127.0.0.1:" + server.getLocalPort();
        }

        String captured() {
            assertThat(streams).isNotEmpty();
            return streams.stream().map(each -> each.toString(ISO_8859_1)).collect(Collectors.joining("\n"));
        }

        @Override
        public void close() throws IOException {
            server.close();
            threads.shutdown();
        }
    }
}
