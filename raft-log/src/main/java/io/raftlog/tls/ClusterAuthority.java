package io.raftlog.tls;

import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_clientAuth;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import java.io.IOException;
import java.math.BigInteger;
import java.net.IDN;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * The cluster's certificate authority (CA), as stored in {@code cluster.pem}. It issues the certificates of nodes, users
 * and the admin, each with a new P-256 key.
 *
 * <p>The first certificate of the file is the CA that issues. During a {@linkplain #rotate rotation} there is a second
 * one, which is only trusted.
 *
 * <p>Immutable.
 */
public final class ClusterAuthority {
    public static final Duration ADMIN_LIFETIME = Duration.ofMinutes(5);

    /** The lifetime of the certificates that a node issues to itself. */
    static final Duration NODE_LIFETIME = Duration.ofDays(90);

    private static final Duration CA_LIFETIME = Duration.ofDays(3_653);

    /** Certificates are backdated by this much, so that a machine whose clock is behind accepts them. */
    private static final Duration BACKDATING = Duration.ofDays(1);

    private static final int SERIAL_NUMBER_BITS = 127;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** How far the replacement of the CA has got. Each stage works together with the one before it. */
    public enum Rotation {
        /** There is one CA. */
        NONE,
        /** The old CA issues, and the new one is trusted too. */
        NEW_TRUSTED,
        /** The new CA issues, and the old one is still trusted. */
        NEW_ISSUES
    }

    private final CertifiedKey issuer;

    /** The CA that will issue next, in the stage {@link Rotation#NEW_TRUSTED}. */
    private final Optional<CertifiedKey> successor;

    private final List<X509Certificate> certificates;

    private ClusterAuthority(
            CertifiedKey issuer, Optional<CertifiedKey> successor, List<X509Certificate> certificates) {
        this.issuer = issuer;
        this.successor = successor;
        this.certificates = certificates;
    }

    /** Creates a new CA, which is valid for ten years. */
    public static ClusterAuthority create(Instant now) {
        CertifiedKey ca = newCa(now);
        return new ClusterAuthority(ca, Optional.empty(), ca.chain());
    }

    public static ClusterAuthority read(Path file) throws TlsFileException {
        return of(PemFile.read(file));
    }

    static ClusterAuthority of(PemFile file) throws TlsFileException {
        List<X509Certificate> certificates = file.certificates();
        String hint = "give the file that raftlog security init wrote";
        if (certificates.size() > 2 || certificates.stream().anyMatch(each -> each.getBasicConstraints() < 0)) {
            throw new TlsFileException(file.path(), "does not consist of one or two CAs", hint);
        }
        CertifiedKey issuer = withKey(certificates.get(0), file)
                .orElseThrow(() -> new TlsFileException(file.path(), "lacks the private key of its CA", hint));
        return new ClusterAuthority(
                issuer, certificates.size() == 1 ? Optional.empty() : withKey(certificates.get(1), file), certificates);
    }

    private static Optional<CertifiedKey> withKey(X509Certificate certificate, PemFile file) {
        return file.keys().stream()
                .filter(key -> CertifiedKey.matches(key, certificate))
                .findFirst()
                .map(key -> new CertifiedKey(key, List.of(certificate)));
    }

    /** Returns the content of {@code cluster.pem}, which is secret. */
    public String toPem() {
        return "# The keys of a raftlog cluster. Whoever can read this file is the cluster's admin.\n"
                + certificatesPem()
                + issuer.keyPem()
                + successor.map(CertifiedKey::keyPem).orElse("");
    }

    /** Returns the certificates of the CAs that nodes and clients trust. The first one issues. */
    public List<X509Certificate> certificates() {
        return certificates;
    }

    /** Returns {@link #certificates} as a PEM file for clients. It is not secret. */
    public String certificatesPem() {
        return PemFile.encode(certificates);
    }

    public Rotation rotation() {
        if (certificates.size() == 1) {
            return Rotation.NONE;
        }
        return successor.isPresent() ? Rotation.NEW_TRUSTED : Rotation.NEW_ISSUES;
    }

    /** Returns the next stage of the rotation. Three calls replace the CA. */
    public ClusterAuthority rotate(Instant now) {
        return switch (rotation()) {
            case NONE -> {
                CertifiedKey next = newCa(now);
                yield new ClusterAuthority(
                        issuer, Optional.of(next), List.of(issuer.certificate(), next.certificate()));
            }
            case NEW_TRUSTED -> {
                CertifiedKey next = successor.orElseThrow();
                yield new ClusterAuthority(next, Optional.empty(), List.of(next.certificate(), issuer.certificate()));
            }
            case NEW_ISSUES -> new ClusterAuthority(issuer, Optional.empty(), issuer.chain());
        };
    }

    /** Issues a certificate for both ends of the Raft port. It has no host name, so no client accepts it. */
    public CertifiedKey issueNode(String clusterId, int nodeId, Instant now) {
        List<GeneralName> names = List.of(uri(new CertificateIdentity.Node(clusterId, nodeId).uri()));
        return issue("raftlog node " + nodeId, names, now, NODE_LIFETIME, id_kp_serverAuth, id_kp_clientAuth);
    }

    /**
     * Issues a certificate for the client ports. Nobody can log in with it.
     *
     * @param hosts host names and IP addresses
     */
    public CertifiedKey issueServer(Collection<String> hosts, Instant now) {
        List<GeneralName> names = hosts.stream().map(ClusterAuthority::host).toList();
        return issue("raftlog server", names, now, NODE_LIFETIME, id_kp_serverAuth);
    }

    /** Issues a client certificate that is valid only while a stored user has this name and this tag. */
    public CertifiedKey issueUser(String name, long tag, Duration lifetime, Instant now) {
        return issue(name, List.of(uri(CertificateIdentity.User.uri(tag))), now, lifetime, id_kp_clientAuth);
    }

    /** Issues a client certificate that logs in as {@code User:name} without a stored user. It cannot be revoked. */
    public CertifiedKey issueUser(String name, Duration lifetime, Instant now) {
        return issue(name, List.of(), now, lifetime, id_kp_clientAuth);
    }

    /** Issues a client certificate that has all permissions, and is valid for {@link #ADMIN_LIFETIME}. */
    public CertifiedKey issueAdmin(Instant now) {
        List<GeneralName> names = List.of(uri(CertificateIdentity.Admin.URI));
        return issue("raftlog admin", names, now, ADMIN_LIFETIME, id_kp_clientAuth);
    }

    private static GeneralName uri(String uri) {
        return new GeneralName(GeneralName.uniformResourceIdentifier, uri);
    }

    private static GeneralName host(String host) {
        // A certificate cannot express the zone of an IPv6 address.
        String address = host.replaceFirst("%.*", "");
        return IPAddress.isValid(address)
                ? new GeneralName(GeneralName.iPAddress, address)
                : new GeneralName(GeneralName.dNSName, IDN.toASCII(host.replaceFirst("\\.$", "")));
    }

    private CertifiedKey issue(
            String commonName, List<GeneralName> names, Instant now, Duration lifetime, KeyPurposeId... purposes) {
        try {
            KeyPair keys = newKeys();
            X509Certificate ca = issuer.certificate();
            X500Name issuerName =
                    X500Name.getInstance(ca.getSubjectX500Principal().getEncoded());
            X509v3CertificateBuilder builder = builder(issuerName, subject(commonName), keys, now, lifetime)
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                    .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(ca.getPublicKey()));
            if (!names.isEmpty()) {
                builder.addExtension(
                        Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
            }
            return new CertifiedKey(keys.getPrivate(), List.of(sign(builder, issuer.key())));
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException("cannot issue a certificate for " + commonName, e);
        }
    }

    private static CertifiedKey newCa(Instant now) {
        try {
            KeyPair keys = newKeys();
            // Each CA has its own name, because some clients look up an issuer only by name.
            X500Name name = subject("raftlog CA " + HexFormat.of().toHexDigits(RANDOM.nextInt()));
            X509v3CertificateBuilder builder = builder(name, name, keys, now, CA_LIFETIME)
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            return new CertifiedKey(keys.getPrivate(), List.of(sign(builder, keys.getPrivate())));
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException("cannot create a CA", e);
        }
    }

    private static X509v3CertificateBuilder builder(
            X500Name issuer, X500Name subject, KeyPair keys, Instant now, Duration lifetime)
            throws IOException, GeneralSecurityException {
        return new JcaX509v3CertificateBuilder(
                        issuer,
                        new BigInteger(SERIAL_NUMBER_BITS, RANDOM).add(BigInteger.ONE),
                        Date.from(now.minus(BACKDATING)),
                        Date.from(now.plus(lifetime)),
                        subject,
                        keys.getPublic())
                .addExtension(
                        Extension.subjectKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
    }

    /** Passes the name as a value, because Bouncy Castle would decode a string that begins with {@code #}. */
    private static X500Name subject(String commonName) {
        return new X500NameBuilder()
                .addRDN(BCStyle.CN, new DERUTF8String(commonName))
                .build();
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
            throws GeneralSecurityException, OperatorCreationException {
        var signer = new JcaContentSignerBuilder(CertifiedKey.signatureAlgorithm(key)).build(key);
        return new JcaX509CertificateConverter().getCertificate(builder.build(signer));
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
        return generator.generateKeyPair();
    }
}
