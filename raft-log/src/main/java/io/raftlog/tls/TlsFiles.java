package io.raftlog.tls;

import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The files from which a node takes its keys. There is an authority, or else a certificate and a CA for the Raft port.
 *
 * <p>Immutable.
 *
 * @param authority the file of the {@link ClusterAuthority}
 * @param raft the node's certificate for the Raft port; empty: the authority issues it
 * @param raftCa the CAs that certify nodes, besides the authority
 * @param server the certificate for the client ports; empty: the authority issues it, or else it is {@code raft}
 * @param clientCa the CAs that certify users, besides the authority
 */
public record TlsFiles(
        Optional<Path> authority,
        Optional<Pair> raft,
        Optional<Path> raftCa,
        Optional<Pair> server,
        Optional<Path> clientCa) {
    /** The files of a {@link CertifiedKey}. They may be the same file. */
    public record Pair(Path certificate, Path key) {}

    public TlsFiles {
        if (authority.isEmpty() && (raft.isEmpty() || raftCa.isEmpty())) {
            throw new IllegalArgumentException("a node needs an authority, or a certificate and a CA");
        }
    }

    /** The files of a node that issues all its certificates itself. */
    public static TlsFiles of(Path authority) {
        return new TlsFiles(
                Optional.of(authority), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    /**
     * Returns the file that a client must trust, or empty if that is {@link #authority}. For {@link #server} it is the first
     * of these that certifies it: the {@code ca.crt} that cert-manager writes beside it, {@link #raftCa}, {@link #clientCa}.
     * If none does, it is the certificate's own file. Reads the files.
     */
    public Optional<Path> serverCa() {
        if (server.isEmpty()) {
            return authority.isPresent() ? Optional.empty() : raftCa;
        }
        Path chain = server.get().certificate();
        return Stream.of(Optional.of(chain.resolveSibling("ca.crt")), raftCa, clientCa)
                .flatMap(Optional::stream)
                .filter(ca -> certifies(ca, chain))
                .findFirst()
                .or(() -> Optional.of(chain));
    }

    private static boolean certifies(Path ca, Path chain) {
        try {
            new TrustedCas(PemFile.read(ca).certificates())
                    .checkServer(PemFile.read(chain).certificates());
            return true;
        } catch (TlsFileException | CertificateException e) {
            return false;
        }
    }

    /** Returns each file once. */
    public List<Path> all() {
        return Stream.concat(
                        Stream.of(authority, raftCa, clientCa).flatMap(Optional::stream),
                        Stream.of(raft, server)
                                .flatMap(Optional::stream)
                                .flatMap(pair -> Stream.of(pair.certificate(), pair.key())))
                .distinct()
                .toList();
    }
}
