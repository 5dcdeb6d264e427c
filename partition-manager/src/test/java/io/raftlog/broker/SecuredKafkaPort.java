package io.raftlog.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.CreateUserRequest;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/** Connects and logs in to the Kafka port of one node of a secured cluster. */
record SecuredKafkaPort(TestCluster cluster, int nodeId) {
    static final String PASSWORD = "correct horse battery";
    private static final List<ScramCredential> CREDENTIALS = ScramCredential.ofPassword(PASSWORD);

    NodeAddress address() {
        return cluster.node(nodeId).kafkaAddress().orElseThrow();
    }

    /** Creates a user with {@link #PASSWORD} that may do everything with {@link RawKafkaClient#TOPIC}. */
    void createUser(String name) {
        createUser(name, false);
    }

    void createUser(String name, boolean external) {
        var request = CreateUserRequest.newBuilder()
                .setName(name)
                .addAllCredentials(SecurityProtos.credentialsToProto(CREDENTIALS))
                .addAcls(SecurityProtos.toProto(aclOf(name)))
                .setExternal(external);
        assertThat(cluster.client(nodeId)
                        .security()
                        .createUser(request.build())
                        .getError()
                        .getMessage())
                .isEmpty();
    }

    static Acl aclOf(String user) {
        return Acl.allow(
                user, Acl.Operation.ALL, Acl.ResourceType.TOPIC, RawKafkaClient.TOPIC, Acl.PatternType.LITERAL);
    }

    RawKafkaClient connect() throws Exception {
        return connect(null);
    }

    RawKafkaClient connect(@Nullable CertifiedKey certificate) throws Exception {
        return new RawKafkaClient(tls(cluster.authority(), certificate)
                .getSocketFactory()
                .createSocket(address().host(), address().port()));
    }

    /** Connects with TLS, and logs in with PLAIN. */
    RawKafkaClient loggedIn(String user) throws Exception {
        RawKafkaClient client = connect();
        assertThat(plain(client, user, PASSWORD).errorCode()).isZero();
        return client;
    }

    /** The settings of a Java client that uses TLS, and then these. */
    Map<String, Object> config(Map<String, Object> own) {
        Map<String, Object> config = new HashMap<>(Map.of(
                "bootstrap.servers",
                address().toString(),
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.certificates",
                cluster.authority().certificatesPem()));
        config.putAll(own);
        return config;
    }

    Map<String, Object> config(String mechanism, String user, String password) {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        return config(Map.of(
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security." + module + " required username=\"" + user + "\" password=\""
                        + password + "\";"));
    }

    static SaslHandshakeResponseData handshake(RawKafkaClient client, String mechanism) throws IOException {
        var request = new SaslHandshakeRequestData().setMechanism(mechanism);
        return (SaslHandshakeResponseData)
                client.call(ApiKeys.SASL_HANDSHAKE, (short) 1, request).data();
    }

    static SaslAuthenticateResponseData sasl(RawKafkaClient client, String mechanism, String message)
            throws IOException {
        assertThat(handshake(client, mechanism).errorCode()).isZero();
        var request = new SaslAuthenticateRequestData().setAuthBytes(message.getBytes(UTF_8));
        return (SaslAuthenticateResponseData)
                client.call(ApiKeys.SASL_AUTHENTICATE, (short) 2, request).data();
    }

    static SaslAuthenticateResponseData plain(RawKafkaClient client, String user, String password) throws IOException {
        return sasl(client, "PLAIN", "\0" + user + "\0" + password);
    }

    static SaslAuthenticateResponseData bearer(RawKafkaClient client, String token) throws IOException {
        return sasl(client, "OAUTHBEARER", "n,,\1auth=Bearer " + token + "\1\1");
    }

    /** Returns the error with which the node describes {@link RawKafkaClient#TOPIC} to the client. */
    static Errors describeTopic(RawKafkaClient client) throws IOException {
        var response = (MetadataResponse) client.call(ApiKeys.METADATA, (short) 12, RawKafkaClient.metadata());
        return response.topicMetadata().iterator().next().error();
    }

    static SSLContext tls(ClusterAuthority trusted, @Nullable CertifiedKey own)
            throws GeneralSecurityException, IOException {
        char[] noPassword = {};
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, noPassword);
        store.setCertificateEntry("ca", trusted.certificates().get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        if (own != null) {
            store.setKeyEntry("own", own.key(), noPassword, own.chain().toArray(X509Certificate[]::new));
        }
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, noPassword);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }
}
