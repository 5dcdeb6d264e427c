package io.raftlog.tools.cli.debug;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.halt.HaltNotes;
import io.raftlog.client.Profile;
import io.raftlog.model.NodeAddress;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.PemFile;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.cli.command.ClientLogins;
import io.raftlog.tools.cli.command.InstalledNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.AccessMode;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.TrustManagerFactory;

/**
 * The parts of a bundle that describe one node on this machine. They never include records.
 *
 * <p>Thread-safe.
 */
final class NodeDiagnostics {
    /**
     * The maximum number of bytes collected from the end of a log file. A node rolls its own log before it reaches this
     * size.
     */
    private static final int MAX_LOG_BYTES = 16 << 20;

    private static final int MAX_LISTED_FILES = 100_000;

    private final InstalledNode node;
    private final Callable<NodeConfig> config;
    private final Callable<Long> pid;
    private final Duration timeout;

    /**
     * @param knownPid the node's pid; if empty, the process that has locked the data directory is used
     * @param timeout the timeout of each request and each program
     */
    NodeDiagnostics(InstalledNode node, Optional<Long> knownPid, Duration timeout) {
        this.node = node;
        this.config = Bundle.shared(node::config);
        this.pid = Bundle.shared(() -> knownPid.isPresent() ? knownPid.get() : findProcess());
        this.timeout = timeout;
    }

    /** @param logs returns the node's log directory */
    void addTo(Bundle bundle, String directory, Callable<Path> logs) {
        Path file = node.file();
        if (file != null) {
            bundle.add(directory + "/node.properties", () -> redacted(file));
        }
        bundle.add(directory + "/settings.txt", this::settings);
        bundle.addDirectory(directory + "/logs", () -> logFiles(logs.call()));
        bundle.add(directory + "/halts.txt", this::halts);
        bundle.add(directory + "/files.txt", this::dataFiles);
        bundle.add(directory + "/ready.txt", () -> get("/health/ready"));
        bundle.add(directory + "/metrics.txt", () -> get("/metrics"));
        bundle.add(directory + "/threads.txt", () -> ThreadDump.of(pid.call(), timeout));
        bundle.add(directory + "/process.txt", () -> Processes.kernelState(pid.call()));
    }

    /** Returns the directory of the log that the running node has open; empty if the node is not running. */
    Optional<Path> openLogDirectory() {
        try {
            return Processes.openFiles(pid.call()).stream()
                    .filter(file -> file.endsWith("node.log"))
                    .findFirst()
                    .map(Path::getParent);
        } catch (Exception notRunning) {
            return Optional.empty();
        }
    }

    static String redacted(Path file) throws IOException {
        return Secrets.redact(new String(Files.readAllBytes(file), UTF_8));
    }

    private long findProcess() throws Exception {
        return Processes.holding(config.call().dataDirectory().resolve("lock"))
                .orElseThrow(() -> CommandFailure.failed("the node is not running, or this user may not inspect it"));
    }

    /** The values of all keys, including defaults. */
    private String settings() throws Exception {
        return Secrets.redact(new TreeMap<>(config.call().values())
                .entrySet().stream()
                        .map(setting -> setting.getKey() + "=" + setting.getValue())
                        .collect(Collectors.joining("\n")));
    }

    private String halts() throws Exception {
        Path data = config.call().dataDirectory();
        // Check the access first. HaltNotes treats an unreadable file as empty, so the bundle would wrongly show that
        // the node never halted.
        data.getFileSystem().provider().checkAccess(data, AccessMode.READ);
        return HaltNotes.in(data).stream().map(note -> note.message() + "\n").collect(Collectors.joining());
    }

    private static Map<String, byte[]> logFiles(Path directory) throws IOException {
        Map<String, byte[]> logs = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "{node,node.*,stdout}.log{,.gz}")) {
            for (Path file : files) {
                // Skip symbolic links. The node's user owns the directory, and could use a link to make root collect
                // any file.
                if (Files.isRegularFile(file, NOFOLLOW_LINKS)) {
                    try (InputStream in = Files.newInputStream(file, NOFOLLOW_LINKS)) {
                        in.skipNBytes(Math.max(0, Files.size(file) - MAX_LOG_BYTES));
                        logs.put(String.valueOf(file.getFileName()), in.readNBytes(MAX_LOG_BYTES));
                    } catch (NoSuchFileException e) {
                        // Skip the file: log rotation removed it after it was listed.
                    }
                }
            }
        }
        if (logs.isEmpty()) {
            throw CommandFailure.failed("there is no node.log in " + directory);
        }
        return logs;
    }

    /** The free space, and the size, time and name of each file in the data directory. */
    private String dataFiles() throws Exception {
        Path data = config.call().dataDirectory().toRealPath();
        FileStore disk = Files.getFileStore(data);
        StringBuilder text = new StringBuilder(data + " on " + disk + ", " + disk.type() + ": " + disk.getUsableSpace()
                + " of " + disk.getTotalSpace() + " bytes free\n");
        Files.walkFileTree(data, new SimpleFileVisitor<>() {
            private int listed;

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (++listed > MAX_LISTED_FILES) {
                    text.append("and more\n");
                    return FileVisitResult.TERMINATE;
                }
                text.append(attributes.size() + " " + attributes.lastModifiedTime() + " " + data.relativize(file));
                text.append('\n');
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (file.equals(data)) {
                    throw failure;
                }
                text.append(failure).append('\n');
                return FileVisitResult.CONTINUE;
            }
        });
        return text.toString();
    }

    /**
     * Sends a GET request to the node, as the admin if the node has {@code cluster.pem}. Returns the body, even for
     * status 503, whose body gives the reason.
     */
    private String get(String path) throws Exception {
        NodeAddress address = config.call()
                .http()
                .map(InstalledNode::connectable)
                .orElseThrow(() -> CommandFailure.failed("the node has no http.listen"));
        Profile keys = InstalledNode.keys(config.call());
        Optional<Path> clusterFile = keys.get(Profile.Key.SECURITY_FILE).map(Path::of);
        URI page = URI.create((clusterFile.isPresent() ? "https://" : "http://") + address + path);
        var connection = (HttpURLConnection) page.toURL().openConnection(Proxy.NO_PROXY);
        if (connection instanceof HttpsURLConnection https) {
            Path trusted = keys.get(Profile.Key.TLS_CA).map(Path::of).orElseGet(clusterFile::orElseThrow);
            logIn(
                    https,
                    ClientLogins.authority(clusterFile.orElseThrow()).issueAdmin(Instant.now()),
                    PemFile.read(trusted).certificates());
        }
        connection.setConnectTimeout((int) timeout.toMillis());
        connection.setReadTimeout((int) timeout.toMillis());
        try (InputStream body = connection.getResponseCode() == HttpURLConnection.HTTP_UNAVAILABLE
                ? connection.getErrorStream()
                : connection.getInputStream()) {
            return new String(body.readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot get " + page, e);
        } finally {
            connection.disconnect();
        }
    }

    private static void logIn(HttpsURLConnection connection, CertifiedKey admin, List<X509Certificate> trusted)
            throws GeneralSecurityException, IOException {
        char[] noPassphrase = {};
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        for (X509Certificate certificate : trusted) {
            store.setCertificateEntry("trusted-" + store.size(), certificate);
        }
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        store.setKeyEntry("admin", admin.key(), noPassphrase, admin.chain().toArray(X509Certificate[]::new));
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, noPassphrase);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        connection.setSSLSocketFactory(tls.getSocketFactory());
        // A certificate from another CA does not name the loopback address, so the node's own is accepted as it is.
        connection.setHostnameVerifier((host, session) -> {
            try {
                return trusted.contains(session.getPeerCertificates()[0]);
            } catch (SSLPeerUnverifiedException e) {
                return false;
            }
        });
    }
}
