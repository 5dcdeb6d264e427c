package io.raftlog.tls;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificates that a node presents and the CAs that it trusts. {@link #refresh} replaces them all at once, or not
 * at all. An established connection stays for as long as its {@link Trust} holds.
 *
 * <p>Thread-safe, but only one thread may call {@link #refresh}.
 */
public final class NodeKeys {
    /** A node renews its own certificates after a third of their lifetime. */
    private static final Duration RENEWAL_AGE = ClusterAuthority.NODE_LIFETIME.dividedBy(3);

    private static final Comparator<X509Certificate> BY_EXPIRY = Comparator.comparing(X509Certificate::getNotAfter);

    private final TlsFiles files;
    private final CertificateIdentity.Node node;
    private final Set<String> hosts;
    private final CurrentKeyManager serverKeys;
    private volatile Loaded current;

    /**
     * @param texts the content of each file
     * @param authority the CAs of the cluster's file, which alone certify the admin
     * @param handshakeCas the CAs whose certificates pass the handshake of a client port
     * @param expiries for each file with certificates, the one with whose expiry it stops working
     */
    private record Loaded(
            Map<Path, String> texts,
            Instant time,
            SSLContext raft,
            TrustedCas raftCas,
            CertifiedKey server,
            TrustedCas authority,
            TrustedCas clientCas,
            TrustedCas handshakeCas,
            Map<Path, X509Certificate> expiries) {
        @Override
        public String toString() {
            return "the keys of " + texts.keySet();
        }
    }

    /**
     * Reads the files, and issues the certificates that they lack.
     *
     * @param hosts the names and addresses under which clients reach the node
     */
    public NodeKeys(TlsFiles files, CertificateIdentity.Node node, Set<String> hosts, Instant now)
            throws TlsFileException {
        this.files = files;
        this.node = node;
        this.hosts = hosts;
        this.current = load(read(), now);
        this.serverKeys = new CurrentKeyManager(current.server());
    }

    /**
     * Takes over the files if their content has changed, and renews the certificates that the node has issued.
     *
     * @return whether anything was replaced
     * @throws TlsFileException if a file cannot be used; the node then keeps and renews its previous keys
     */
    public boolean refresh(Instant now) throws TlsFileException {
        // Renewal also follows a clock that was set back, because the certificates are not valid yet by that clock.
        boolean due = files.authority().isPresent()
                && (now.isAfter(current.time().plus(RENEWAL_AGE))
                        || now.isBefore(current.time().minus(Duration.ofHours(1))));
        try {
            Map<Path, String> texts = read();
            if (!due && texts.equals(current.texts())) {
                return false;
            }
            Loaded next = load(texts, now);
            // An expired certificate of the client ports stops neither a start nor a renewal, because the node can
            // still replicate. But it does not replace another one.
            if (files.server().isPresent() && !next.server().equals(current.server())) {
                requireUnexpired(files.server().get(), next.server(), now);
            }
            use(next);
            return true;
        } catch (TlsFileException e) {
            if (due) {
                use(load(current.texts(), now));
            }
            throw e;
        }
    }

    private static void requireUnexpired(TlsFiles.Pair pair, CertifiedKey key, Instant now) throws TlsFileException {
        if (key.expiry().isBefore(now)) {
            throw new TlsFileException(
                    pair.certificate(), "has a certificate that expired at " + key.expiry(), "renew it");
        }
    }

    private void use(Loaded next) {
        current = next;
        serverKeys.replace(next.server());
    }

    private Map<Path, String> read() throws TlsFileException {
        Map<Path, String> texts = new HashMap<>();
        for (Path file : files.all()) {
            texts.put(file, PemFile.text(file));
        }
        return texts;
    }

    private Loaded load(Map<Path, String> texts, Instant now) throws TlsFileException {
        var loader = new Loader(texts, now);
        Optional<ClusterAuthority> authority = loader.authority();
        List<X509Certificate> own =
                authority.map(ClusterAuthority::certificates).orElse(List.of());
        TrustedCas raftCas = loader.cas(own, files.raftCa().stream());
        CertifiedKey raft = files.raft().isPresent()
                ? loader.nodeKey(files.raft().get(), raftCas)
                : authority.orElseThrow().issueNode(node.clusterId(), node.nodeId(), now);
        CertifiedKey server = files.server().isPresent()
                ? loader.key(files.server().get())
                : authority.map(ca -> ca.issueServer(hosts, now)).orElse(raft);
        TrustedCas clientCas = loader.cas(own, files.clientCa().stream());
        TrustedCas handshakeCas = authority.isPresent()
                ? clientCas
                : loader.cas(own, Stream.concat(files.raftCa().stream(), files.clientCa().stream()));
        return new Loaded(
                texts,
                now,
                context(raft, raftCas),
                raftCas,
                server,
                new TrustedCas(own),
                clientCas,
                handshakeCas,
                loader.expiries);
    }

    /** Each set of keys has its own context, so that no session is resumed that a removed CA had vouched for. */
    private static SSLContext context(CertifiedKey key, TrustedCas cas) {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(
                    new KeyManager[] {new CurrentKeyManager(key)},
                    new TrustManager[] {new CurrentTrustManager(() -> cas)},
                    null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no TLS 1.3", e);
        }
    }

    /** Returns the context for a new connection of the Raft port. It checks the peer's CA, but not its identity. */
    public SSLContext raftContext() {
        return current.raft();
    }

    /** Returns a certificate with which this node logs in to the client ports of all nodes as the admin. */
    public CertifiedKey adminKey(Instant now) throws TlsFileException {
        var loader = new Loader(current.texts(), now);
        Optional<ClusterAuthority> authority = loader.authority();
        return authority.isPresent()
                ? authority.get().issueAdmin(now)
                : loader.key(files.raft().orElseThrow());
    }

    /** Returns the key manager of the client ports, which always offers the current certificate. */
    public X509ExtendedKeyManager serverKeyManager() {
        return serverKeys;
    }

    /** Returns the trust manager of the client ports, which always uses the current CAs. */
    public X509ExtendedTrustManager clientTrustManager() {
        return new CurrentTrustManager(() -> current.handshakeCas());
    }

    /**
     * Returns the identity that a client's certificate proves, or {@code None}; never a node. The chain is
     * validated again, because a resumed TLS session may be older than a change of the CAs.
     *
     * @param chain not empty
     */
    public CertificateIdentity identifyClient(List<X509Certificate> chain) {
        CertificateIdentity claimed = CertificateIdentity.claimedBy(chain.get(0));
        if (claimed instanceof CertificateIdentity.Node peer) {
            // Without the cluster's file, a node has no other key for its health checks and commands. This grants
            // nothing new, because the same key can change all data through the Raft port.
            return files.authority().isEmpty()
                            && peer.clusterId().equals(node.clusterId())
                            && trust(chain).holds()
                    ? new CertificateIdentity.Admin()
                    : new CertificateIdentity.None("the certificate is a node's");
        }
        if (!trust(chain).holds()) {
            return new CertificateIdentity.None("the certificate has expired or is revoked, or its CA is not trusted");
        }
        try {
            current.authority().checkClient(chain);
            return claimed;
        } catch (CertificateException ofAnotherCa) {
            return CertificateIdentity.external(chain.get(0));
        }
    }

    /** @param chain the certificates that the other end of a connection has shown; not empty */
    public Trust trust(List<X509Certificate> chain) {
        return new Trust(List.copyOf(chain));
    }

    /**
     * Tells whether the CAs of this node still vouch for a certificate: those of the Raft port for a node's, those of
     * the cluster's file for the admin's, and those of the clients for any other.
     *
     * <p>Thread-safe.
     */
    public final class Trust {
        private final List<X509Certificate> chain;
        private final Function<Loaded, TrustedCas> issuers;
        private volatile @Nullable TrustedCas validatedBy;

        private Trust(List<X509Certificate> chain) {
            this.chain = chain;
            CertificateIdentity claimed = CertificateIdentity.claimedBy(chain.get(0));
            if (claimed instanceof CertificateIdentity.Node) {
                issuers = Loaded::raftCas;
            } else {
                issuers = claimed instanceof CertificateIdentity.Admin ? Loaded::authority : Loaded::clientCas;
            }
        }

        /** Validates the chain only if the keys have been replaced since it was last found valid. */
        public boolean holds() {
            TrustedCas cas = issuers.apply(current);
            if (cas == validatedBy) {
                return true;
            }
            try {
                cas.checkClient(chain);
                validatedBy = cas;
                return true;
            } catch (CertificateException e) {
                return false;
            }
        }
    }

    /** Returns the certificate with which each file expires. Those that the node issues and renews are not listed. */
    public Map<Path, X509Certificate> expiries() {
        return Map.copyOf(current.expiries());
    }

    /** Parses and checks one reading of the files. */
    private final class Loader {
        private final Map<Path, String> texts;
        private final Instant now;
        private final Map<Path, X509Certificate> expiries = new LinkedHashMap<>();

        Loader(Map<Path, String> texts, Instant now) {
            this.texts = texts;
            this.now = now;
        }

        Optional<ClusterAuthority> authority() throws TlsFileException {
            if (files.authority().isEmpty()) {
                return Optional.empty();
            }
            Path file = files.authority().get();
            ClusterAuthority authority = ClusterAuthority.of(parse(file));
            noteExpiry(file, authority.certificates().get(0));
            return Optional.of(authority);
        }

        TrustedCas cas(List<X509Certificate> authority, Stream<Path> paths) throws TlsFileException {
            List<X509Certificate> all = new ArrayList<>(authority);
            List<X509CRL> crls = new ArrayList<>();
            for (Path path : paths.toList()) {
                PemFile file = parse(path);
                // A file may still list a CA that has been replaced, so only the last expiry matters.
                noteExpiry(path, Collections.max(file.certificates(), BY_EXPIRY));
                all.addAll(file.certificates());
                crls.addAll(file.crls());
            }
            return new TrustedCas(all, crls);
        }

        CertifiedKey key(TlsFiles.Pair pair) throws TlsFileException {
            CertifiedKey key = CertifiedKey.of(parse(pair.certificate()), parse(pair.key()));
            noteExpiry(pair.certificate(), key.certificate());
            return key;
        }

        /** Checks the certificate as the other nodes will, so that a mistake shows on the node that has it. */
        CertifiedKey nodeKey(TlsFiles.Pair pair, TrustedCas cas) throws TlsFileException {
            CertifiedKey key = key(pair);
            if (!CertificateIdentity.claimedBy(key.certificate()).equals(node)) {
                throw new TlsFileException(
                        pair.certificate(),
                        "is not a certificate of node " + node.nodeId() + " of cluster " + node.clusterId(),
                        "have it issued with subjectAltName=URI:" + node.uri());
            }
            requireUnexpired(pair, key, now);
            try {
                cas.checkServer(key.chain());
                cas.checkClient(key.chain());
            } catch (CertificateException e) {
                throw new TlsFileException(
                        pair.certificate(),
                        "has a certificate that other nodes would refuse: " + e.getMessage(),
                        "it must come from a CA in raft.tls.ca, and have extendedKeyUsage=serverAuth,clientAuth");
            }
            return key;
        }

        private PemFile parse(Path file) throws TlsFileException {
            return PemFile.parse(file, Objects.requireNonNull(texts.get(file)));
        }

        private void noteExpiry(Path file, X509Certificate certificate) {
            expiries.merge(file, certificate, BinaryOperator.minBy(BY_EXPIRY));
        }
    }
}
