package io.raftlog.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.ByteSource;
import io.raftlog.log.remote.Catalog;
import io.raftlog.tls.ClusterAuthority;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * An {@link S3Store} in a JVM of its own, which takes a command and answers with a line. That JVM cannot leave this machine, whatever the
 * store does: it resolves only the names of its hosts file, inherits no variable, and may not ask for instance metadata.
 */
final class StoreProcess implements AutoCloseable {
    static final String OK = "ok";

    private final Process process;

    StoreProcess(Path folder, ClusterAuthority authority, Map<String, String> variables)
            throws IOException, GeneralSecurityException {
        Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost store.test archive.store.test\n");
        KeyStore trusted = KeyStore.getInstance("JKS");
        trusted.load(null, null);
        trusted.setCertificateEntry("ca", authority.certificates().getFirst());
        try (OutputStream out = Files.newOutputStream(folder.resolve("trusted.jks"))) {
            trusted.store(out, new char[0]);
        }
        var builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx40m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Duser.home=" + folder,
                "-Djdk.net.hosts.file=" + hosts,
                "-Djavax.net.ssl.trustStore=" + folder.resolve("trusted.jks"),
                "-cp",
                System.getProperty("java.class.path"),
                StoreProcess.class.getName());
        builder.environment().clear();
        builder.environment().putAll(variables);
        builder.environment().putAll(Map.of("AWS_EC2_METADATA_DISABLED", "true", "AWS_REGION", "us-east-1"));
        process = builder.redirectError(folder.resolve("stderr").toFile()).start();
    }

    /** Returns the result of a command, or its exception as text. */
    String run(String command) throws IOException {
        process.outputWriter().write(command + "\n");
        process.outputWriter().flush();
        return Objects.requireNonNull(process.inputReader().readLine(), "the process has ended");
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    /** {@code open [ENDPOINT [ADDRESSING]]} must come first. */
    public static void main(String[] arguments) throws IOException {
        var commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        ObjectStore store = null;
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            String[] words = line.split(" ", -1);
            try {
                if (words[0].equals("open")) {
                    store = open(words);
                    System.out.println(OK);
                } else {
                    System.out.println(run(Objects.requireNonNull(store), words));
                }
            } catch (IOException | RuntimeException e) {
                System.out.println(e.toString().replace('\n', ' '));
            }
        }
    }

    private static ObjectStore open(String[] words) throws IOException {
        var options = new S3Options(
                words.length > 1 ? Optional.of(URI.create(words[1])) : Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                words.length > 2
                        ? Optional.of(S3Options.Addressing.valueOf(words[2].toUpperCase(Locale.ROOT)))
                        : Optional.empty());
        // Only the uploads of a few MiB, which the tests stall, have a deadline that they can wait for.
        return new S3Store("s3://archive/prod", options, bytes -> Duration.ofSeconds(bytes >> 20 == 8 ? 4 : 600));
    }

    private static Object run(ObjectStore store, String[] words) throws IOException {
        switch (words[0]) {
            case "put" ->
                store.put(
                        words[1],
                        ByteSource.concat(
                                Collections.nCopies(Integer.parseInt(words[2]), ByteSource.wrap(new byte[1024]))));
            case "get" -> {
                try (InputStream in = store.get(words[1], 0)) {
                    return new String(in.readAllBytes(), UTF_8);
                }
            }
            case "list" -> {
                return store.list(words[1]).keySet();
            }
            case "delete" -> store.delete(words[1]);
            case "partitions" -> {
                return Catalog.partitionsOf(store, new Catalog.Entry(UUID.fromString(words[1]), "orders"));
            }
            case "delete-topic" -> Catalog.delete(store, new Catalog.Entry(UUID.fromString(words[1]), "orders"));
            default -> throw new IllegalArgumentException(words[0]);
        }
        return OK;
    }
}
