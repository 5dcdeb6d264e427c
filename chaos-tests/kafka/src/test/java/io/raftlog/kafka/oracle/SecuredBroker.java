package io.raftlog.kafka.oracle;

import static io.raftlog.kafka.oracle.ValidRequests.addPartitions;
import static io.raftlog.kafka.oracle.ValidRequests.allOffsets;
import static io.raftlog.kafka.oracle.ValidRequests.commit;
import static io.raftlog.kafka.oracle.ValidRequests.consumerJoin;
import static io.raftlog.kafka.oracle.ValidRequests.createAcls;
import static io.raftlog.kafka.oracle.ValidRequests.createTopics;
import static io.raftlog.kafka.oracle.ValidRequests.deleteAcls;
import static io.raftlog.kafka.oracle.ValidRequests.describeAcls;
import static io.raftlog.kafka.oracle.ValidRequests.describeTransactions;
import static io.raftlog.kafka.oracle.ValidRequests.handshake;
import static io.raftlog.kafka.oracle.ValidRequests.initProducer;
import static io.raftlog.kafka.oracle.ValidRequests.join;
import static io.raftlog.kafka.oracle.ValidRequests.listOffsets;
import static io.raftlog.kafka.oracle.ValidRequests.plain;
import static io.raftlog.kafka.oracle.ValidRequests.produce;
import static io.raftlog.kafka.oracle.ValidRequests.record;
import static io.raftlog.kafka.oracle.ValidRequests.streamsJoin;
import static io.raftlog.kafka.oracle.ValidRequests.sync;
import static io.raftlog.kafka.oracle.ValidRequests.upsertion;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.kafka.KafkaBroker;
import io.raftlog.kafka.oracle.AclCase.Need;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/**
 * A broker that enforces ACLs, with some topics, groups and transactions. A superuser makes them and sets the ACLs of
 * {@link #USER}.
 *
 * <p>Confined to one thread.
 */
final class SecuredBroker implements AutoCloseable {
    static final String USER = "alice";
    /** A user who logs in with {@link #PASSWORD}, and has no permissions. */
    static final String VISITOR = "visitor";

    static final String PASSWORD = "secret";
    static final String TOPIC = "payroll";
    /** A group that has an offset in {@link #TOPIC}, and no members. */
    static final String GROUP = "billing";

    static final String CLASSIC_GROUP = "classic-readers";
    static final String CONSUMER_GROUP = "modern-readers";
    static final String STREAMS_GROUP = "stream-readers";
    static final String TRANSACTION = "unused-id";
    /** A transaction that includes {@link #TOPIC}, at producer epoch 0. */
    static final String OPEN_TRANSACTION = "payday";

    static final String OTHER_TOPIC = "shared-topic";
    static final String OTHER_GROUP = "shared-group";
    static final String OTHER_TRANSACTION = "shared-id";

    /** The resources on which the user always has the operations that a case needs on the others. */
    static final Map<ResourceType, String> OTHERS = Map.of(
            ResourceType.TOPIC,
            OTHER_TOPIC,
            ResourceType.GROUP,
            OTHER_GROUP,
            ResourceType.TRANSACTIONAL_ID,
            OTHER_TRANSACTION);

    /** A request of the user, with its response. */
    record Outcome(String label, Connection.Call<?> call) {
        Map<String, Object> tree() {
            assertThat(call.failure()).as(label).isNull();
            return Messages.tree(call.get(), call.header.apiVersion());
        }

        Errors firstError() {
            return errors(tree()).findFirst().orElse(Errors.NONE);
        }

        /** The response as text and as bytes, to search for a name wherever it is. */
        String content() {
            assertThat(call.failure()).as(label).isNull();
            return call.get()
                    + StandardCharsets.ISO_8859_1
                            .decode(MessageUtil.toByteBufferAccessor(call.get(), call.header.apiVersion())
                                    .buffer())
                            .toString();
        }
    }

    final Broker admin;
    final Connection user;
    /** The settings with which Kafka's Java clients connect to raftlog as {@link #USER}. */
    final Map<String, Object> clientSettings;

    private final Connection stranger;
    private final Map<String, Uuid> ids = new HashMap<>();
    private long producerId;

    private SecuredBroker(Broker admin, Connection user, Connection stranger, Map<String, Object> clientSettings) {
        this.admin = admin;
        this.user = user;
        this.stranger = stranger;
        this.clientSettings = clientSettings;
    }

    static SecuredBroker kafka(Path directory) throws IOException {
        var settings = new HashMap<>(Broker.KAFKA_SETTINGS);
        settings.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        settings.put("super.users", "User:ANONYMOUS");
        settings.put(
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT");
        settings.put("sasl.enabled.mechanisms", "PLAIN");
        settings.put(
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_%s=%s user_%s=%s;"
                        .formatted(USER, PASSWORD, VISITOR, PASSWORD));
        var kafka = new KafkaBroker(directory, settings);
        return new SecuredBroker(
                        Broker.kafka(kafka),
                        new Connection(kafka.saslAddress(), call -> {}),
                        new Connection(kafka.saslAddress(), call -> {}),
                        Map.of())
                .prepare(broker -> {
                    broker.user.send(handshake("PLAIN"), 1);
                    broker.user.send(plain(USER, PASSWORD), 2);
                });
    }

    static SecuredBroker raftlog(Path directory) throws IOException, GeneralSecurityException {
        LocalCluster cluster = Broker.oneNode(directory);
        cluster.createKeys();
        cluster.configure(1, Map.of("security.superusers", "root"));
        ClusterAuthority authority = cluster.keys().orElseThrow().authority();
        Broker admin = Broker.raftlog(cluster, sockets(authority, "root"));
        Path keys = directory.resolve("user.jks");
        try (OutputStream out = Files.newOutputStream(keys)) {
            keyStore(authority, USER).store(out, PASSWORD.toCharArray());
        }
        var password = upsertion(VISITOR);
        password.setSaltedPassword(new ScramFormatter(ScramMechanism.SCRAM_SHA_256)
                .saltedPassword(PASSWORD, password.salt(), password.iterations()));
        return new SecuredBroker(
                        admin,
                        new Connection(admin.address, sockets(authority, USER), call -> {}),
                        new Connection(admin.address, sockets(authority, null), call -> {}),
                        Map.of(
                                "bootstrap.servers",
                                admin.address,
                                "security.protocol",
                                "SSL",
                                "ssl.truststore.location",
                                keys.toString(),
                                "ssl.keystore.location",
                                keys.toString(),
                                "ssl.keystore.password",
                                PASSWORD))
                .prepare(broker ->
                        broker.require(new AlterUserScramCredentialsRequestData().setUpsertions(List.of(password)), 0));
    }

    /** @param user null for a store that has only the CA */
    private static KeyStore keyStore(ClusterAuthority authority, String user)
            throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setCertificateEntry("ca", authority.certificates().get(0));
        if (user != null) {
            CertifiedKey identity = authority.issueUser(user, Duration.ofDays(1), Instant.now());
            store.setKeyEntry(
                    "user",
                    identity.key(),
                    PASSWORD.toCharArray(),
                    identity.chain().toArray(Certificate[]::new));
        }
        return store;
    }

    private static SocketFactory sockets(ClusterAuthority authority, String user)
            throws IOException, GeneralSecurityException {
        KeyStore store = keyStore(authority, user);
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, PASSWORD.toCharArray());
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context.getSocketFactory();
    }

    private SecuredBroker prepare(Consumer<SecuredBroker> finish) {
        try {
            admin.awaitReady();
            createResources();
            finish.accept(this);
            return this;
        } catch (RuntimeException | AssertionError e) {
            close();
            throw e;
        }
    }

    private void createResources() {
        require(createTopics(TOPIC, OTHER_TOPIC, "growing", "doomed", "doomed-by-id"), 7);
        admin.awaitReady();
        admin.topics().forEach(topic -> ids.put(topic.name(), topic.topicId()));
        require(produce(this, MemoryRecords.withRecords(Compression.NONE, record()), TOPIC, OTHER_TOPIC), 9);
        require(commit(this, 0, TOPIC), 8);

        JoinGroupResponseData joined = admin.send(join(CLASSIC_GROUP), 3);
        require(sync(CLASSIC_GROUP, joined, new TopicPartition(TOPIC, 0)), 3);
        var settings = new IncrementalAlterConfigsRequestData();
        var ofGroup = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(ConfigResource.Type.GROUP.id())
                .setResourceName(CONSUMER_GROUP);
        ofGroup.configs()
                .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                        .setName("consumer.session.timeout.ms")
                        .setValue("60000"));
        settings.resources().add(ofGroup);
        require(settings, 1);
        joinConsumerGroup();
        require(streamsJoin(STREAMS_GROUP, TOPIC), 0);
        AclCases.QUEUES.forEach(queue -> require(AclCases.alterQueue(queue), 0));

        producerId = admin.<InitProducerIdResponseData>send(initProducer(OPEN_TRANSACTION), 4)
                .producerId();
        require(addPartitions(this, TOPIC), 3);
    }

    /** Gives {@link #CONSUMER_GROUP} a member, whose session lasts a minute. */
    void joinConsumerGroup() {
        require(consumerJoin(CONSUMER_GROUP).setSubscribedTopicNames(List.of(TOPIC)), 1);
    }

    /** Sends a request as the superuser, and requires that it succeeds. */
    void require(ApiMessage request, int version) {
        ApiMessage response = admin.send(request, version);
        assertThat(errors(Messages.tree(response, (short) version)))
                .as("%s", response)
                .isEmpty();
        admin.awaitEffects(request);
    }

    /** All errors at any depth of a response's tree, except that of a new topic's settings. */
    static Stream<Errors> errors(Object tree) {
        return structs(tree)
                .flatMap(fields -> Stream.of(fields.get("errorCode"), fields.get("partitionErrorCode")))
                .filter(Objects::nonNull)
                .map(code -> Errors.forCode((Short) code))
                .filter(error -> error != Errors.NONE);
    }

    static Stream<Map<?, ?>> structs(Object tree) {
        if (tree instanceof Map<?, ?> fields) {
            return Stream.concat(Stream.of(fields), fields.values().stream().flatMap(SecuredBroker::structs));
        }
        return tree instanceof List<?> elements ? elements.stream().flatMap(SecuredBroker::structs) : Stream.empty();
    }

    /** Returns a new connection, which has not logged in. It replaces the previous one. */
    Connection stranger() {
        stranger.close();
        return stranger;
    }

    Uuid id(String topic) {
        return ids.get(topic);
    }

    /** The producer id of {@link #OPEN_TRANSACTION}. */
    long producerId() {
        return producerId;
    }

    /** The requests that the broker advertises. */
    List<ApiKeys> served() {
        return admin.<ApiVersionsResponseData>send(new ApiVersionsRequestData(), 0).apiKeys().stream()
                .map(api -> ApiKeys.forId(api.apiKey()))
                .toList();
    }

    /** Replaces the user's ACLs. */
    void grant(Need... needs) {
        require(
                deleteAcls(new AclBindingFilter(
                        ResourcePatternFilter.ANY,
                        new AccessControlEntryFilter("User:" + USER, null, AclOperation.ANY, AclPermissionType.ANY))),
                3);
        if (needs.length > 0) {
            require(
                    createAcls(Stream.of(needs)
                            .distinct()
                            .map(need -> need.allow(USER))
                            .toList()),
                    3);
        }
    }

    /** Sends the case's request in each version, as a user with the given permissions. */
    List<Outcome> run(ApiKeys api, AclCase test, List<Need> granted) {
        // Write on any topic would be enough for a producer id.
        Stream<Need> onOthers = test.needs().stream()
                .filter(need -> api != ApiKeys.INIT_PRODUCER_ID && OTHERS.containsKey(need.type()))
                .map(need -> new Need(need.operation(), need.type(), OTHERS.get(need.type())));
        grant(Stream.concat(granted.stream(), onOthers).toArray(Need[]::new));
        List<Outcome> outcomes = new ArrayList<>();
        for (int version : test.versionsOf(api)) {
            outcomes.add(send(
                    "%s v%d %s with %s".formatted(api.name, version, test.name(), granted),
                    test.connection().apply(this),
                    test.request().apply(this),
                    version));
        }
        return outcomes;
    }

    Outcome send(String label, Connection connection, ApiMessage request, int version) {
        Connection.Call<?> call = connection.queue(request, version);
        call.get();
        admin.awaitEffects(request);
        return new Outcome(label, call);
    }

    /** What the superuser sees of all that the cases could change, except for {@link #OTHERS}. */
    List<Object> state() {
        var offsets = allOffsets()
                .setTopics(List.of(new OffsetFetchRequestTopic().setName(TOPIC).setPartitionIndexes(List.of(0))));
        var start = listOffsets(TOPIC);
        start.topics().get(0).partitions().get(0).setTimestamp(-2);
        var settings = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(ConfigResource.Type.TOPIC.id())
                        .setResourceName(TOPIC)
                        .setConfigurationKeys(null)));
        var others = new AclBindingFilter(
                ResourcePatternFilter.ANY,
                new AccessControlEntryFilter("User:friend", null, AclOperation.ANY, AclPermissionType.ANY));
        return List.of(
                admin.topics(),
                admin.<ApiMessage>send(start, 7),
                admin.<ApiMessage>send(listOffsets(TOPIC), 7),
                admin.<ApiMessage>send(settings, 4),
                admin.<ApiMessage>send(offsets, 7),
                admin.<ApiMessage>send(new ListGroupsRequestData(), 0),
                admin.<ApiMessage>send(describeTransactions(TRANSACTION, OPEN_TRANSACTION), 0),
                admin.<ApiMessage>send(describeAcls(others), 3),
                admin.<ApiMessage>send(new DescribeUserScramCredentialsRequestData(), 0),
                admin.<ApiMessage>send(new DescribeClientQuotasRequestData(), 1));
    }

    @Override
    public void close() {
        user.close();
        stranger.close();
        admin.close();
    }
}
