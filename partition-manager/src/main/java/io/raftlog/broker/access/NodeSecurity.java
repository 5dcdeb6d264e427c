package io.raftlog.broker.access;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.PeerSecurity;
import io.raftlog.tls.CertificateIdentity;
import io.raftlog.tls.NodeKeys;
import io.raftlog.tls.PemFile;
import io.raftlog.tls.TlsFileException;
import io.raftlog.tls.TlsFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's keys, and the security mode that is in force on it. The mode is the cluster's, but the node also keeps it in
 * its data directory, because its ports open before it has read the metadata. A new node with keys begins in {@code
 * enforce}.
 *
 * <p>Thread-safe.
 */
public final class NodeSecurity implements PeerSecurity {
    private static final Logger LOG = LoggerFactory.getLogger(NodeSecurity.class);
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(10);
    private static final Duration EXPIRY_WARNING = Duration.ofDays(14);
    private static final String KEYS_HINT =
            "run raftlog security init once, copy cluster.pem to each node, and set security.file to it";

    private final NodeConfig config;
    private final InstantSource clock;
    private final Optional<NodeKeys> keys;
    private final ModeFile file;
    private final Function<String, Optional<String>> principalMapper;
    private final List<Consumer<SecurityMode>> listeners = new CopyOnWriteArrayList<>();

    private final Map<Integer, X509Certificate> peerCertificates = new ConcurrentHashMap<>();
    private volatile ModeFile.Content inForce;

    /** The last image that this object was given. */
    @GuardedBy("this")
    private MetadataImage newest = MetadataImage.EMPTY;

    private volatile @Nullable FailStop failStop;
    private volatile boolean clusterAcceptsPlain;
    private volatile @Nullable TlsFileException badFile;

    private NodeSecurity(
            NodeConfig config, InstantSource clock, Optional<NodeKeys> keys, ModeFile file, ModeFile.Content inForce) {
        this.config = config;
        this.clock = clock;
        this.keys = keys;
        this.file = file;
        this.principalMapper = config.tls().principalMapper();
        this.inForce = inForce;
    }

    /**
     * Reads the node's keys and its last mode. Writes nothing.
     *
     * @param clock the machine's time, by which TLS checks certificates
     * @throws NodeStartException if the keys cannot be used, or if the node must not start without keys
     */
    public static NodeSecurity load(NodeConfig config, InstantSource clock) throws NodeStartException {
        Optional<NodeKeys> keys = readKeys(config, clock.instant());
        var file = new ModeFile(config.dataDirectory());
        return new NodeSecurity(config, clock, keys, file, modeAtStart(config, keys.isPresent(), file));
    }

    private static Optional<NodeKeys> readKeys(NodeConfig config, Instant now) throws NodeStartException {
        if (config.tls().files().isEmpty()) {
            return Optional.empty();
        }
        try {
            var node = new CertificateIdentity.Node(config.clusterId(), config.nodeId());
            return Optional.of(new NodeKeys(config.tls().files().get(), node, config.hosts(), now));
        } catch (TlsFileException e) {
            throw new NodeStartException(ErrorCode.CERTIFICATE_UNUSABLE, String.valueOf(e.getMessage()), e.hint());
        }
    }

    private static ModeFile.Content modeAtStart(NodeConfig config, boolean hasKeys, ModeFile file)
            throws NodeStartException {
        boolean off = config.tls().off();
        boolean beginsClosed = hasKeys && !off && !DataDirectory.hasData(config.dataDirectory());
        ModeFile.Content start = read(file)
                .filter(content -> content.isLearnt() || !off)
                .orElse(new ModeFile.Content(beginsClosed ? SecurityMode.ENFORCE : SecurityMode.OPEN, 0));
        if (!hasKeys && start.mode() != SecurityMode.OPEN) {
            throw new NodeStartException(
                    ErrorCode.KEYS_MISSING,
                    "node " + config.nodeId() + " was secured when it last ran, and now has no keys",
                    "set security.file to the cluster's file again; if that is lost, " + KEYS_HINT);
        }
        Optional<Refusal> refusal = check(start.mode(), config);
        if (refusal.isPresent()) {
            throw new NodeStartException(
                    refusal.get().code(), refusal.get().message(), refusal.get().hint());
        }
        return start;
    }

    /** Returns why this node must not run in a mode: only {@code security=off} opens it to other machines. */
    public Optional<Refusal> check(SecurityMode mode) {
        return check(mode, config);
    }

    private static Optional<Refusal> check(SecurityMode mode, NodeConfig config) {
        if (mode != SecurityMode.OPEN || config.tls().off()) {
            return Optional.empty();
        }
        String everything = " could read, write and delete everything";
        return config.exposedAddress()
                .map(address -> config.tls().files().isEmpty()
                        ? new Refusal(
                                ErrorCode.KEYS_MISSING,
                                "node " + config.nodeId() + " has no keys, so everybody who reaches " + address
                                        + everything,
                                "either " + KEYS_HINT + "; or accept that with security=off")
                        : new Refusal(
                                ErrorCode.CONFIG_BROKEN,
                                "in the mode open, everybody who reaches node " + config.nodeId() + " at " + address
                                        + everything + ", although it has keys",
                                "keep security=off, or listen only on loopback, until the cluster has left that mode:"
                                        + "  raftlog security observe"));
    }

    private static Optional<ModeFile.Content> read(ModeFile file) throws NodeStartException {
        try {
            return file.read();
        } catch (IOException e) {
            throw new NodeStartException(
                    ErrorCode.WRONG_DATA_DIRECTORY,
                    "cannot read the node's security mode: " + e.getMessage(),
                    "copy " + file.path().getFileName() + " from the data directory of another node",
                    e);
        }
    }

    /**
     * Follows the cluster's mode from now on. Must be called when the data directory is locked, and before a Raft group
     * is opened.
     *
     * @param directoryId identifies this node's data directory
     */
    public void follow(LatestMetadata images, UUID directoryId, FailStop failStop) throws NodeStartException {
        try {
            // A new node must still be closed if it restarts with data, but before it has learnt the cluster's mode.
            if (beginsClosed()) {
                file.write(inForce);
            }
        } catch (IOException e) {
            throw new NodeStartException(
                    ErrorCode.STORAGE_FAILED, "cannot write " + file.path() + ": " + e, "check the disk", e);
        }
        this.failStop = failStop;
        images.listen(image -> onImage(image, directoryId));
    }

    /**
     * Takes over the image's mode, unless the image is older than the data directory or than the mode in force. A node
     * replays the cluster's history when it starts, and must not open because the cluster once was open.
     */
    private synchronized void onImage(MetadataImage image, UUID directoryId) {
        newest = image;
        boolean knowsDirectory = image.node(config.nodeId())
                .filter(node -> node.directoryId().equals(directoryId))
                .isPresent();
        if (knowsDirectory && image.version() >= inForce.version()) {
            takeOver(image);
        }
    }

    /**
     * Takes over the mode of the metadata, which must be up to date. Its version may still be lower than that of the
     * mode in force, because a recovery from a lost majority can drop the last changes.
     */
    public synchronized void caughtUp() {
        takeOver(newest);
    }

    private void takeOver(MetadataImage image) {
        SecurityMode before = inForce.mode();
        SecurityMode mode = image.access().mode();
        // An open node needs no file, because a directory with data and without the file starts open.
        if (mode == before && !beginsClosed() && image.version() >= inForce.version()) {
            return;
        }
        var next = new ModeFile.Content(mode, image.version());
        Optional<Refusal> refusal = check(mode);
        if (refusal.isEmpty()) {
            inForce = next;
        }
        try {
            file.write(next);
        } catch (IOException e) {
            Objects.requireNonNull(failStop).halt("cannot record the security mode in " + file.path(), e);
        }
        if (refusal.isPresent()) {
            // The file makes the next start fail with the same reason, and with the exit code that ends restarts.
            Objects.requireNonNull(failStop)
                    .halt(
                            "node " + config.nodeId() + " must not follow its cluster into the mode open",
                            new IllegalStateException(refusal.get().message() + "; "
                                    + refusal.get().hint()));
        } else if (mode != before) {
            LOG.info("the security mode of node {} is now {}", config.nodeId(), mode.label());
            listeners.forEach(listener -> listener.accept(mode));
        }
    }

    /** Whether a cluster that this node founds starts in {@code enforce}. */
    public boolean startsEnforcing() {
        return beginsClosed() && !clusterAcceptsPlain;
    }

    /** Whether this node is closed only because it is new. */
    private boolean beginsClosed() {
        ModeFile.Content now = inForce;
        return !now.isLearnt() && now.mode() == SecurityMode.ENFORCE;
    }

    public SecurityMode mode() {
        return inForce.mode();
    }

    /** Calls the listener after each change of {@link #mode}, on the thread that applies it. It must not block. */
    public void onModeChange(Consumer<SecurityMode> listener) {
        listeners.add(listener);
    }

    public boolean hasKeys() {
        return keys.isPresent();
    }

    /** Returns the key manager of the client ports, which follows renewals. The node must {@link #hasKeys have keys}. */
    public X509ExtendedKeyManager keyManager() {
        return keys.orElseThrow().serverKeyManager();
    }

    /** Returns the certificates that the client ports show now, the node's own first; empty without keys. */
    private List<X509Certificate> serverChain() {
        return keys.map(NodeKeys::serverKeyManager)
                .map(manager -> List.of(manager.getCertificateChain(manager.getServerAliases("", null)[0])))
                .orElse(List.of());
    }

    /**
     * Remembers the certificate that another node shows on its client ports. It is ignored while the Raft port accepts
     * plain connections, on which anybody can pose as a node.
     *
     * @param encoded in DER form; empty if the node has no keys
     */
    public void peerShows(int nodeId, byte[] encoded) {
        if (encoded.length > 0 && requiresTls()) {
            try {
                peerCertificates.put(nodeId, (X509Certificate)
                        CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded)));
            } catch (CertificateException e) {
                throw new IllegalArgumentException("node " + nodeId + " has sent a damaged certificate", e);
            }
        }
    }

    /** Returns the certificate that a node shows on its client ports; empty if it is unknown. */
    public Optional<X509Certificate> serverCertificate(int nodeId) {
        return nodeId == config.nodeId()
                ? serverChain().stream().findFirst()
                : Optional.ofNullable(peerCertificates.get(nodeId));
    }

    /**
     * Returns the certificates that vouch for the client ports of all nodes. They include those that the nodes show now,
     * because no file of this node need have their CA. The node must {@link #hasKeys have keys}. Reads files.
     */
    public List<X509Certificate> trustedServers() throws TlsFileException {
        List<X509Certificate> trusted = new ArrayList<>(serverChain());
        synchronized (this) {
            newest.nodes().keySet().forEach(nodeId -> serverCertificate(nodeId).ifPresent(trusted::add));
        }
        TlsFiles files = config.tls().files().orElseThrow();
        for (Path ca : Stream.concat(files.authority().stream(), files.serverCa().stream())
                .toList()) {
            trusted.addAll(PemFile.read(ca).certificates());
        }
        return trusted;
    }

    /** Returns the trust manager for the certificates of clients. The node must {@link #hasKeys have keys}. */
    public X509ExtendedTrustManager trustManager() {
        return keys.orElseThrow().clientTrustManager();
    }

    /** See {@link NodeKeys#identifyClient}. The node must {@link #hasKeys have keys}. */
    public CertificateIdentity identify(List<X509Certificate> chain) {
        return keys.orElseThrow().identifyClient(chain);
    }

    /** The user of another CA's certificate. A subject without a common name is the same for many SPIFFE workloads. */
    public Optional<String> userOf(CertificateIdentity.External holder) {
        return holder.spiffeId()
                .filter(id -> !holder.hasCommonName())
                .or(() -> principalMapper.apply(holder.subject()));
    }

    public ExternalNames externalNames() {
        return new ExternalNames(config.superusers(), config.externalUsers());
    }

    /** See {@link NodeKeys#expiries}. Empty without keys. */
    public Map<Path, X509Certificate> expiries() {
        return keys.map(NodeKeys::expiries).orElse(Map.of());
    }

    @Override
    public Optional<NodeKeys> keys() {
        return keys;
    }

    @Override
    public boolean requiresTls() {
        return mode() != SecurityMode.OPEN && !(clusterAcceptsPlain && beginsClosed());
    }

    @Override
    public void peerAcceptsPlain() {
        clusterAcceptsPlain = true;
    }

    /** Reloads the files with keys, and returns the delay until the next call. Only one thread may call it. */
    public Duration refresh() {
        try {
            if (keys.isPresent() && keys.get().refresh(clock.instant())) {
                LOG.info("node {} has replaced its certificates", config.nodeId());
            }
            badFile = null;
        } catch (TlsFileException e) {
            badFile = e;
        }
        return REFRESH_INTERVAL;
    }

    public List<StatusNotice> notices() {
        List<StatusNotice> notices = new ArrayList<>();
        TlsFileException bad = badFile;
        if (bad != null) {
            notices.add(new StatusNotice(
                    ErrorCode.CERTIFICATE_UNUSABLE,
                    "node " + config.nodeId() + " keeps its previous keys, and would not start again: "
                            + bad.getMessage(),
                    bad.hint(),
                    Severity.PROBLEM));
        }
        new TreeMap<>(expiries())
                .forEach((path, certificate) -> expiry(path, certificate).ifPresent(notices::add));
        notEnforced().ifPresent(notices::add);
        return notices;
    }

    private Optional<StatusNotice> expiry(Path path, X509Certificate certificate) {
        Instant expiry = certificate.getNotAfter().toInstant();
        // cert-manager renews a certificate when a third of its lifetime is left, so the last quarter means trouble.
        Duration quarter =
                Duration.between(certificate.getNotBefore().toInstant(), expiry).dividedBy(4);
        Instant now = clock.instant();
        if (expiry.isAfter(now.plus(EXPIRY_WARNING)) || expiry.isAfter(now.plus(quarter))) {
            return Optional.empty();
        }
        boolean expired = expiry.isBefore(now);
        boolean isAuthority = config.tls().files().orElseThrow().authority().equals(Optional.of(path));
        return Optional.of(new StatusNotice(
                ErrorCode.CERTIFICATE_EXPIRING,
                path.toString(),
                "the certificate in " + path + " of node " + config.nodeId() + (expired ? " expired" : " expires")
                        + " at " + expiry,
                isAuthority ? "replace the CA: raftlog security rotate" : "replace the file; no restart is needed",
                expired ? Severity.PROBLEM : Severity.WARNING));
    }

    private Optional<StatusNotice> notEnforced() {
        SecurityMode mode = mode();
        if (hasKeys() && mode != SecurityMode.ENFORCE) {
            return Optional.of(new StatusNotice(
                    ErrorCode.SECURITY_NOT_ENFORCED,
                    "node " + config.nodeId() + " has keys, but the cluster still serves callers without a login",
                    "take the next step: raftlog security " + (mode == SecurityMode.OPEN ? "observe" : "enforce"),
                    Severity.WARNING));
        }
        return mode != SecurityMode.ENFORCE || !config.tls().off()
                ? Optional.empty()
                : Optional.of(new StatusNotice(
                        ErrorCode.SECURITY_NOT_ENFORCED,
                        "node " + config.nodeId() + " would start open if it lost its data directory",
                        "remove security=off from its configuration, and restart it",
                        Severity.WARNING));
    }
}
