package io.raftlog.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.bouncycastle.asn1.x509.GeneralName;

/**
 * Who the holder of a certificate is. Nodes and the admin are named by a URI among the subject alternative names, and
 * users by the common name. A certificate with a {@code raftlog:} URI is never a user's.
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

    /** A user, named by the only common name of the certificate's subject. */
    record User(String name) implements CertificateIdentity {}

    /** @param reason why the certificate names nobody, for the operator's log */
    record None(String reason) implements CertificateIdentity {}

    /** Returns whom the certificate names. Checks neither its issuer nor its dates: {@link NodeKeys} does. */
    static CertificateIdentity claimedBy(X509Certificate certificate) {
        try {
            List<String> uris = raftlogUris(certificate);
            if (uris.isEmpty()) {
                List<Object> names = commonNames(certificate);
                return names.size() == 1 && names.get(0) instanceof String name && !name.isEmpty()
                        ? new User(name)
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

    private static List<String> raftlogUris(X509Certificate certificate) throws CertificateParsingException {
        String scheme = "raftlog:";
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
