package io.raftlog.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tier.Slow;
import io.raftlog.tls.CertificateIdentity.Admin;
import io.raftlog.tls.CertificateIdentity.None;
import io.raftlog.tls.CertificateIdentity.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow("issues and validates dozens of certificates")
class NodeKeysTest {
    private static final CertificateIdentity.Node NODE = new CertificateIdentity.Node("prod", 1);
    private static final Duration DAY = Duration.ofDays(1);

    private final Instant now = Instant.now();
    private final ClusterAuthority authority = ClusterAuthority.create(now);

    @TempDir
    private Path folder;

    @Test
    void theClusterCaCertifiesTheAdminAndUsersButNoNodeOrServerAsAClient() throws IOException {
        NodeKeys keys = keys(TlsFiles.of(write(authority)));

        assertThat(identify(keys, authority.issueAdmin(now))).isEqualTo(new Admin());
        for (String name : List.of("shop", "admin,x", "#0c0161", "a+CN=b", "raftlog admin", "Zoë")) {
            assertThat(identify(keys, authority.issueUser(name, DAY, now)))
                    .isEqualTo(new User(name, OptionalLong.empty()));
            assertThat(identify(keys, authority.issueUser(name, -7, DAY, now)))
                    .isEqualTo(new User(name, OptionalLong.of(-7)));
        }
        assertThat(List.of(
                        authority.issueNode("prod", 2, now),
                        authority.issueServer(List.of("rl1"), now),
                        authority.issueAdmin(now.minus(Duration.ofMinutes(6))),
                        ClusterAuthority.create(now).issueAdmin(now)))
                .allMatch(key -> identify(keys, key) instanceof None);
    }

    @Test
    void anotherCaCertifiesOnlyExternalIdentities() throws Exception {
        var company = new TestCa();
        Optional<Path> ca = Optional.of(company.write(folder.resolve("ca.pem")));
        NodeKeys keys = keys(new TlsFiles(Optional.of(write(authority)), Optional.empty(), ca, Optional.empty(), ca));

        assertThat(identify(keys, company.issue("CN=admin\\,x,O=company")))
                .isEqualTo(new CertificateIdentity.External("CN=admin\\,x,O=company", true, Optional.empty()));
        assertThat(identify(keys, company.issue("CN=svc,CN=Users,DC=corp")))
                .isEqualTo(new CertificateIdentity.External("CN=svc,CN=Users,DC=corp", true, Optional.empty()));
        assertThat(identify(keys, company.issue("O=SPIRE", "spiffe://corp/shop")))
                .isEqualTo(new CertificateIdentity.External("O=SPIRE", false, Optional.of("spiffe://corp/shop")));
        assertThat(List.of(
                        company.issue("CN=shop", "raftlog:admin"),
                        company.issue("CN=shop", NODE.uri()),
                        company.issue("CN=shop", "RAFTLOG://prod/node/1"),
                        company.issue("CN=shop", User.uri(7)),
                        company.issue("O=SPIRE", "spiffe://corp/shop", "spiffe://corp/admin")))
                .allMatch(key -> identify(keys, key) instanceof None);
    }

    @Test
    void withoutTheClustersFileItsNodesAreTheAdminAndTheirCaCertifiesNoUser() throws Exception {
        var company = new TestCa();
        NodeKeys keys = keys(ofCompany(company, company.issue("CN=rl1", NODE.uri())));

        assertThat(identify(keys, keys.adminKey(now))).isEqualTo(new Admin());
        assertThat(List.of(
                        company.issue("CN=rl1", "raftlog://staging/node/1"),
                        company.issue("CN=rl1", "raftlog:admin"),
                        new TestCa().issue("CN=rl1", NODE.uri())))
                .allMatch(key -> identify(keys, key) instanceof None);
        assertThat(identify(keys, company.issue("CN=shop"))).isInstanceOf(None.class);
    }

    @Test
    void aCrlEndsOneCertificateAndItsConnections() throws Exception {
        var company = new TestCa();
        Path ca = company.write(folder.resolve("ca.pem"));
        NodeKeys keys = keys(new TlsFiles(
                Optional.of(write(authority)), Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(ca)));
        CertifiedKey leaked = company.issue("CN=shop");
        NodeKeys.Trust connection = keys.trust(leaked.chain());
        assertThat(connection.holds()).isTrue();

        company.revoke(leaked, ca);
        keys.refresh(now);

        assertThat(connection.holds()).isFalse();
        assertThat(identify(keys, leaked)).isInstanceOf(None.class);
        assertThat(identify(keys, company.issue("CN=shop"))).isInstanceOf(CertificateIdentity.External.class);
    }

    @Test
    void aRevokedIntermediateCaInTheFileCertifiesNobody() throws Exception {
        var root = new TestCa();
        var intermediate = new TestCa(root);
        Path ca = Files.writeString(
                folder.resolve("ca.pem"),
                intermediate.key().chainPem() + root.key().chainPem());
        NodeKeys keys = keys(new TlsFiles(
                Optional.of(write(authority)), Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(ca)));
        NodeKeys.Trust connection = keys.trust(intermediate.issue("CN=shop").chain());
        assertThat(connection.holds()).isTrue();

        root.revoke(intermediate.key(), ca);
        keys.refresh(now);

        assertThat(connection.holds()).isFalse();
        assertThat(identify(keys, root.issue("CN=shop"))).isInstanceOf(CertificateIdentity.External.class);
    }

    @Test
    void aNodeRefusesItsOwnCertificateIfTheOthersWould() throws Exception {
        var company = new TestCa();

        assertThatThrownBy(() -> keys(ofCompany(company, company.issue("CN=rl2", "raftlog://prod/node/2"))))
                .hasMessageEndingWith("is not a certificate of node 1 of cluster prod");
        assertThatThrownBy(() -> keys(ofCompany(company, new TestCa().issue("CN=rl1", NODE.uri()))))
                .hasMessageContaining("other nodes would refuse");
        assertThatThrownBy(() -> keys(ofCompany(company, company.issue(DAY.negated(), "CN=rl1", NODE.uri()))))
                .hasMessageContaining("expired at");
    }

    @Test
    void halfAPairOrAnExpiredOneChangesNothing() throws Exception {
        var company = new TestCa();
        CertifiedKey first = company.issue("CN=rl1");
        CertifiedKey second = company.issue("CN=rl1");
        TlsFiles.Pair pair = write(first);
        NodeKeys keys = keys(new TlsFiles(
                Optional.of(write(authority)),
                Optional.empty(),
                Optional.empty(),
                Optional.of(pair),
                Optional.empty()));

        Files.writeString(pair.certificate(), second.chainPem());
        assertThatThrownBy(() -> keys.refresh(now)).hasMessageContaining("is not the RSA or EC key");
        write(company.issue(DAY.negated(), "CN=rl1"));
        assertThatThrownBy(() -> keys.refresh(now)).hasMessageContaining("expired at");
        assertThat(served(keys)).isEqualTo(first.certificate());

        write(second);
        assertThat(keys.refresh(now)).isTrue();
        assertThat(served(keys)).isEqualTo(second.certificate());
        assertThat(keys.refresh(now)).isFalse();
    }

    @Test
    void aHandshakeInProgressKeepsItsPair() throws IOException {
        NodeKeys keys = keys(TlsFiles.of(write(authority)));
        String alias = keys.serverKeyManager().chooseServerAlias("EC", null, null);
        X509Certificate before = served(keys);

        keys.refresh(now.plus(Duration.ofDays(31)));

        assertThat(served(keys)).isNotEqualTo(before);
        assertThat(CertifiedKey.matches(keys.serverKeyManager().getPrivateKey(alias), before))
                .isTrue();
    }

    @Test
    void aNodeRenewsItsCertificatesLongBeforeTheyExpireEvenIfItsFileIsGone() throws IOException {
        Path file = write(authority);
        NodeKeys keys = keys(TlsFiles.of(file));
        Files.delete(file);

        for (Instant day = now; day.isBefore(now.plus(Duration.ofDays(200))); day = day.plus(DAY)) {
            Instant today = day;
            assertThatThrownBy(() -> keys.refresh(today)).hasMessage(file + " does not exist");
            assertThat(served(keys).getNotAfter().toInstant()).isAfter(today.plus(Duration.ofDays(50)));
        }
    }

    @Test
    void eachStageOfARotationTrustsItsNeighboursAndTheLastShutsOutTheOldCa() throws IOException {
        Path file = write(authority);
        NodeKeys keys = keys(TlsFiles.of(file));

        for (int step = 1; step <= 3; step++) {
            ClusterAuthority before = ClusterAuthority.read(file);
            ClusterAuthority after = before.rotate(now);
            assertThat(identify(keys, after.issueAdmin(now))).isEqualTo(new Admin());
            write(after);
            assertThat(keys.refresh(now)).isTrue();
            assertThat(identify(keys, before.issueAdmin(now))).isEqualTo(new Admin());
        }

        assertThat(ClusterAuthority.read(file).rotation()).isEqualTo(ClusterAuthority.Rotation.NONE);
        assertThat(identify(keys, authority.issueAdmin(now))).isInstanceOf(None.class);
    }

    private NodeKeys keys(TlsFiles files) throws TlsFileException {
        return new NodeKeys(files, NODE, Set.of("rl1", "10.0.0.1", "fe80::1%eth0"), now);
    }

    private TlsFiles ofCompany(TestCa company, CertifiedKey node) throws IOException {
        return new TlsFiles(
                Optional.empty(),
                Optional.of(write(node)),
                Optional.of(company.write(folder.resolve("ca.pem"))),
                Optional.empty(),
                Optional.empty());
    }

    private Path write(ClusterAuthority content) throws IOException {
        return Files.writeString(folder.resolve("cluster.pem"), content.toPem());
    }

    private TlsFiles.Pair write(CertifiedKey key) throws IOException {
        return new TlsFiles.Pair(
                Files.writeString(folder.resolve("tls.crt"), key.chainPem()),
                Files.writeString(folder.resolve("tls.key"), key.keyPem()));
    }

    private static CertificateIdentity identify(NodeKeys keys, CertifiedKey client) {
        return keys.identifyClient(client.chain());
    }

    private static X509Certificate served(NodeKeys keys) {
        var manager = keys.serverKeyManager();
        return manager.getCertificateChain(manager.chooseServerAlias("EC", null, null))[0];
    }
}
