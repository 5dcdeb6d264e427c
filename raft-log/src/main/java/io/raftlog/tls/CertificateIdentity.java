package io.raftlog.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.bouncycastle.asn1.x509.GeneralName;

/**
 * Who the holder of a certificate is. Nodes and the admin are named by a URI among the subject alternative names, and
 * users by the common name. Only the cluster's CA certifies users and the admin.
 *
 * <p>Immutable.
 */
public sealed interface CertificateIdentity {
    /** A node, with the URI {@code raftlog://CLUSTER/node/ID}. */
    record Node(String clusterId, int nodeId) implements CertificateIdentity {
        private static final Pattern URI = Pattern.compile("raftlog://([^/]+)/node/([1-9][0-9]{0,8})");

        public String uri() {
            return "raftlog://" + clusterId + "/node/" + nodeId;
        }
    }

    /** The holder of the cluster's file. The URI names no cluster, because the file is older than the cluster's id. */
    record Admin() implements CertificateIdentity {
        static final String URI = "raftlog:admin";
    }

    /**
     * A user, named by the only common name of the certificate's subject.
     *
     * @param tag binds the certificate to a stored user, by the URI {@code raftlog:user/TAG}
     */
    record User(String name, OptionalLong tag) implements CertificateIdentity {
        private static final Pattern URI = Pattern.compile("raftlog:user/([0-9a-f]{16})");

        static String uri(long tag) {
            return "raftlog:user/" + HexFormat.of().toHexDigits(tag);
        }
    }

    /**
     * The holder of another CA's certificate.
     *
     * @param subject as in RFC 2253; may be empty
     */
    record External(String subject, boolean hasCommonName, Optional<String> spiffeId) implements CertificateIdentity {}

    /** Returns whom a certificate of another CA names. It cannot claim one of the cluster's own identities. */
    static CertificateIdentity external(X509Certificate certificate) {
        try {
            List<String> spiffeIds = uris(certificate, "spiffe://");
            return uris(certificate, "raftlog:").isEmpty() && spiffeIds.size() <= 1
                    ? new External(
                            certificate.getSubjectX500Principal().getName(),
                            !commonNames(certificate).isEmpty(),
                            spiffeIds.stream().findFirst())
                    : new None("the certificate of another CA has a raftlog URI, or several SPIFFE ids");
        } catch (CertificateParsingException | NamingException e) {
            return new None("the certificate's names are malformed");
        }
    }

    /** @param reason why the certificate names nobody, for the operator's log */
    record None(String reason) implements CertificateIdentity {}

    /** Returns whom the certificate names. Checks neither its issuer nor its dates: {@link NodeKeys} does. */
    static CertificateIdentity claimedBy(X509Certificate certificate) {
        try {
            List<String> uris = uris(certificate, "raftlog:");
            Matcher user = User.URI.matcher(String.join(" ", uris));
            if (uris.isEmpty() || user.matches()) {
                OptionalLong tag = uris.isEmpty()
                        ? OptionalLong.empty()
                        : OptionalLong.of(HexFormat.fromHexDigitsToLong(user.group(1)));
                List<Object> names = commonNames(certificate);
                return names.size() == 1 && names.get(0) instanceof String name && !name.isEmpty()
                        ? new User(name, tag)
                        : new None("the certificate's subject does not have exactly one common name");
            }
            if (uris.equals(List.of(Admin.URI))) {
                return new Admin();
            }
            Matcher node = Node.URI.matcher(uris.get(0));
            return uris.size() == 1 && node.matches()
                    ? new Node(node.group(1), Integer.parseInt(node.group(2)))
                    : new None("the certificate's raftlog URIs do not name one node");
        } catch (CertificateParsingException | NamingException e) {
            return new None("the certificate's names are malformed");
        }
    }

    private static List<String> uris(X509Certificate certificate, String scheme) throws CertificateParsingException {

        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        return names == null
                ? List.of()
                : names.stream()
                        .filter(name -> name.get(0).equals(GeneralName.uniformResourceIdentifier))
                        .map(name -> (String) name.get(1))
                        .filter(uri -> uri.regionMatches(true, 0, scheme, 0, scheme.length()))
                        .toList();
    }

    /** Parses the subject by RFC 2253, so that an escaped comma in a value does not end the name. */
    private static List<Object> commonNames(X509Certificate certificate) throws NamingException {
        List<Object> names = new ArrayList<>();
        for (Rdn rdn : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
            Attribute values = rdn.toAttributes().get("CN");
            for (int i = 0; values != null && i < values.size(); i++) {
                names.add(values.get(i));
            }
        }
        return names;
    }
}
