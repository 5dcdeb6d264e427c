package io.raftlog.client.internal.routing;

import io.grpc.Status;
import io.netty.handler.ssl.NotSslRecordException;
import io.raftlog.common.Throwables;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.DefaultPorts;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/** Explains the failures of a TLS handshake that no retry mends. A handshake that was merely cut is not one of them. */
final class TlsFailures {
    /** The JDK has no exception type for a wrong host name. */
    private static final Pattern WRONG_HOST = Pattern.compile("No (subject alternative|name matching)");

    /**
     * The alerts about a certificate (RFC 8446, section 6.2), as BoringSSL and the JDK print them. Netty's BoringSSL
     * engine reports an unknown CA as {@code internal_error}.
     */
    private static final Pattern CERTIFICATE_ALERT =
            Pattern.compile("(?i)alert.*(certificate|unknown_ca|internal_error)");

    private TlsFailures() {}

    static Optional<Failure> explain(NodeAddress node, Status status) {
        if (String.valueOf(status.getDescription()).contains("Failed ALPN negotiation")) {
            return refused(
                    "the port at " + node + " speaks TLS but not HTTP/2, as a port for Kafka clients does",
                    "use the port of the node's setting listen, which is " + DefaultPorts.CLIENT + " by default");
        }
        Throwable failure = status.getCause();
        List<Throwable> causes = new ArrayList<>();
        for (Throwable each = failure; each != null; each = each.getCause()) {
            causes.add(each);
        }
        if (failure == null || !any(causes, SSLException.class)) {
            return Optional.empty();
        }
        String detail = Throwables.message(Throwables.rootCause(failure));
        if (any(causes, NotSslRecordException.class)) {
            return refused(
                    "the port at " + node + " speaks no TLS",
                    "connect without TLS and credentials, or give the node keys: raftlog security init");
        }
        if (any(causes, CertificateExpiredException.class) || any(causes, CertificateNotYetValidException.class)) {
            return refused(
                    "the certificate of the node at " + node + " is not valid now: " + Names.printable(detail),
                    "check this machine's clock, or replace the node's certificate");
        }
        if (any(causes, CertificateException.class)) {
            return WRONG_HOST.matcher(detail).find()
                    ? refused(
                            "the certificate of the node at " + node + " is not for the host name " + node.host(),
                            "connect to an address that the node advertises, or add the name to its certificate")
                    : refused(
                            "the certificate of the node at " + node + " is not from a CA that this client trusts: "
                                    + Names.printable(detail),
                            "trust the node's CA: --tls-ca FILE, or Tls.trusting. If the node has tls.certificate,"
                                    + " that is its issuer (cert-manager's ca.crt); otherwise raftlog security ca prints it");
        }
        return CERTIFICATE_ALERT.matcher(detail).find()
                ? refused(
                        "the node at " + node + " does not accept this client's certificate",
                        "use one that has not expired, from a CA that the node trusts; the node's log has the cause")
                : Optional.empty();
    }

    private static boolean any(List<Throwable> causes, Class<? extends Throwable> type) {
        return causes.stream().anyMatch(type::isInstance);
    }

    private static Optional<Failure> refused(String message, String hint) {
        return Optional.of(Failure.of(ErrorCode.TLS_HANDSHAKE_FAILED, message, hint));
    }
}
