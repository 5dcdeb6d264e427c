package io.raftlog.kafka.oracle;

import static io.raftlog.kafka.oracle.AclCases.topic;
import static io.raftlog.kafka.oracle.SecuredBroker.TOPIC;
import static io.raftlog.kafka.oracle.ValidRequests.alterQuota;
import static io.raftlog.kafka.oracle.ValidRequests.createAcls;
import static io.raftlog.kafka.oracle.ValidRequests.deleteAcls;
import static io.raftlog.kafka.oracle.ValidRequests.describeAcls;
import static io.raftlog.kafka.oracle.ValidRequests.initProducer;
import static io.raftlog.kafka.oracle.ValidRequests.upsertion;
import static org.apache.kafka.common.acl.AclOperation.ALL;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.kafka.oracle.AclCase.Need;
import io.raftlog.kafka.oracle.SecuredBroker.Outcome;
import io.raftlog.tier.LongRunning;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the same requests and ACLs give the same answers as on Kafka with its {@code StandardAuthorizer}. */
@LongRunning("a real Kafka, and every version of every request under hundreds of sets of ACLs")
class AclComparisonTest {
    /** The fields that depend on a decision. The comparison without ACLs covers the others. */
    private static final Pattern DECIDED = Pattern.compile("(?i)|.*(errorCode|authorizedOperations|name|])");

    /** Where raftlog hides the name of a topic or group that Kafka shows. docs/reference/kafka.md lists these. */
    private static final Set<ApiKeys> STRICTER =
            Set.of(ApiKeys.DESCRIBE_LOG_DIRS, ApiKeys.LIST_CONFIG_RESOURCES, ApiKeys.ELECT_LEADERS);

    private static SecuredBroker kafka;
    private static SecuredBroker raftlog;
    private final List<String> differences = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        kafka = SecuredBroker.kafka(directory.resolve("kafka"));
        raftlog = SecuredBroker.raftlog(directory.resolve("raftlog"));
    }

    @AfterAll
    static void stop() {
        Stream.of(kafka, raftlog).filter(Objects::nonNull).forEach(SecuredBroker::close);
    }

    @Test
    void everyRequestGetsKafkasErrors() {
        for (ApiKeys api : raftlog.served()) {
            for (AclCase test : AclCases.all(api)) {
                test.needs().forEach(missing -> compare(api, test, test.without(missing)));
                compare(api, test, List.of());
            }
        }
        for (ApiKeys api : raftlog.served()) {
            AclCases.all(api).forEach(test -> compare(api, test, test.needs()));
        }
        assertThat(differences).isEmpty();
    }

    private void compare(ApiKeys api, AclCase test, List<Need> granted) {
        List<Outcome> expected = kafka.run(api, test, granted);
        List<Outcome> actual = raftlog.run(api, test, granted);
        for (int i = 0; i < expected.size(); i++) {
            if (test.error() != null) {
                // No known difference excuses another error than the one that the case states.
                Stream.of(expected.get(i), actual.get(i))
                        .filter(outcome -> outcome.firstError() != test.error())
                        .forEach(outcome -> differences.add("%s: %s on %s, not %s\n"
                                .formatted(
                                        outcome.label(),
                                        outcome.firstError(),
                                        expected.contains(outcome) ? "Kafka" : "raftlog",
                                        test.error())));
            }
            compare(
                    expected.get(i),
                    actual.get(i),
                    difference -> isDecided(difference)
                            && !(STRICTER.contains(api) && difference.raftlog().equals("absent")));
        }
    }

    private void compare(Outcome expected, Outcome actual, Predicate<Difference> relevant) {
        Exchange exchange = exchange(kafka, expected);
        List<Difference> unknown = new ArrayList<>();
        List<Difference> diverging = new ArrayList<>();
        for (Difference difference : Difference.between(
                exchange.response(), exchange(raftlog, actual).response())) {
            KnownDifference.ALL.stream()
                    .flatMap(known -> known.matches().stream())
                    .filter(match -> !isDenial(difference) && match.covers(exchange, difference))
                    .findFirst()
                    .ifPresentOrElse(
                            match -> {
                                if (match.diverges()) {
                                    diverging.add(difference);
                                }
                            },
                            () -> unknown.add(difference));
        }
        unknown.stream()
                .filter(relevant)
                .filter(difference -> isDenial(difference) || diverging.stream().noneMatch(difference::mayFollowFrom))
                .forEach(difference -> differences.add(expected.label() + ": " + difference + "\n"));
    }

    /** No known difference excuses a denial, nor the lack of one. */
    private static boolean isDenial(Difference difference) {
        return difference.toString().contains("AUTHORIZATION_FAILED");
    }

    private static Exchange exchange(SecuredBroker broker, Outcome outcome) {
        return Exchange.of(outcome.call(), new Aliases("", broker.admin.address, 0, Long.MAX_VALUE), 0);
    }

    /** The other cases have only literal ACLs that allow something to one user. */
    @Test
    void denialsPrefixesWildcardsAndHostsDecideAsInKafka() {
        var random = new Random(1);
        List<AclOperation> operations =
                List.of(ALL, READ, WRITE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS);
        for (int round = 0; round < 25; round++) {
            List<AclBinding> acls = Stream.generate(() -> new AclBinding(
                            pick(
                                    random,
                                    List.of(
                                            new ResourcePattern(ResourceType.TOPIC, TOPIC, PatternType.LITERAL),
                                            new ResourcePattern(ResourceType.TOPIC, "*", PatternType.LITERAL),
                                            new ResourcePattern(ResourceType.TOPIC, "pay", PatternType.LITERAL),
                                            new ResourcePattern(ResourceType.TOPIC, "pay", PatternType.PREFIXED),
                                            new ResourcePattern(ResourceType.TOPIC, "x", PatternType.PREFIXED))),
                            new AccessControlEntry(
                                    pick(random, List.of("User:" + SecuredBroker.USER, "User:*", "User:mallory")),
                                    pick(random, List.of("*", "*", "127.0.0.1", "10.0.0.1")),
                                    pick(random, operations),
                                    random.nextInt(3) == 0 ? AclPermissionType.DENY : AclPermissionType.ALLOW)))
                    .limit(12)
                    .distinct()
                    .toList();
            List<List<Outcome>> outcomes = Stream.of(kafka, raftlog)
                    .map(broker -> {
                        broker.grant();
                        broker.require(createAcls(acls), 3);
                        List<Outcome> seen = List.of(
                                broker.send(
                                        "Metadata with " + acls,
                                        broker.user,
                                        new MetadataRequestData()
                                                .setTopics(List.of(new MetadataRequestTopic().setName(TOPIC)))
                                                .setIncludeTopicAuthorizedOperations(true),
                                        12),
                                broker.send("InitProducerId with " + acls, broker.user, initProducer(null), 4));
                        broker.require(
                                deleteAcls(
                                        acls.stream().map(AclBinding::toFilter).toArray(AclBindingFilter[]::new)),
                                3);
                        return seen;
                    })
                    .toList();
            for (int i = 0; i < outcomes.get(0).size(); i++) {
                compare(outcomes.get(0).get(i), outcomes.get(1).get(i), AclComparisonTest::isDecided);
            }
        }
        assertThat(differences).isEmpty();
    }

    private static <T> T pick(Random random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private static boolean isDecided(Difference difference) {
        return DECIDED.matcher(difference.field()).matches();
    }

    @Test
    void aclsAreValidatedAndMatchedAsInKafka() {
        Supplier<AclCreation> valid =
                () -> CreateAclsRequest.aclCreation(topic(READ).allow("bob"));
        for (AclCreation acl : List.of(
                valid.get(),
                valid.get(),
                valid.get().setResourceName("pay").setResourcePatternType(PatternType.PREFIXED.code()),
                valid.get()
                        .setResourceName("*")
                        .setPermissionType(AclPermissionType.DENY.code())
                        .setHost("10.0.0.1"),
                valid.get().setResourceType(ResourceType.USER.code()).setOperation(AclOperation.CREATE_TOKENS.code()),
                valid.get().setResourceType(ResourceType.CLUSTER.code()),
                valid.get().setResourceName(""),
                valid.get().setOperation(AclOperation.UNKNOWN.code()),
                valid.get().setPrincipal("bob"),
                valid.get().setResourcePatternType(PatternType.MATCH.code()),
                valid.get().setOperation(AclOperation.ANY.code()))) {
            compareAsAdmin(new CreateAclsRequestData().setCreations(List.of(acl, valid.get())));
        }
        compareAsAdmin(new CreateAclsRequestData());
        compareAsAdmin(new DeleteAclsRequestData());
        var ofBob = new AccessControlEntryFilter("User:bob", null, AclOperation.ANY, AclPermissionType.ANY);
        List<AclBindingFilter> filters = Stream.of(
                        PatternType.LITERAL, PatternType.PREFIXED, PatternType.ANY, PatternType.MATCH)
                .map(pattern ->
                        new AclBindingFilter(new ResourcePatternFilter(ResourceType.TOPIC, TOPIC, pattern), ofBob))
                .toList();
        filters.forEach(filter -> compareAsAdmin(describeAcls(filter)));
        compareAsAdmin(deleteAcls(filters.get(0), filters.get(1), filters.get(2)));
        compareAsAdmin(describeAcls(new AclBindingFilter(ResourcePatternFilter.ANY, ofBob)));
        assertThat(differences).isEmpty();
    }

    @Test
    void onlyKafkaStoresAnAclThatMatchesNothing() {
        Supplier<AclCreation> valid =
                () -> CreateAclsRequest.aclCreation(topic(READ).allow("nobody"));
        for (AclCreation acl : List.of(
                valid.get().setPrincipal("Team:bob"),
                valid.get().setHost("localhost"),
                valid.get().setResourceName("*").setResourcePatternType(PatternType.PREFIXED.code()))) {
            var request = new CreateAclsRequestData().setCreations(List.of(acl));

            kafka.require(request, 3);
            kafka.require(deleteAcls(CreateAclsRequest.aclBinding(acl).toFilter()), 3);
            assertThat(raftlog.send("CreateAcls", raftlog.admin.control, request, 3)
                            .firstError())
                    .isEqualTo(Errors.INVALID_REQUEST);
        }
    }

    @Test
    void credentialsAreValidatedAsInKafka() {
        for (ScramCredentialUpsertion upsertion : List.of(
                upsertion("carol"),
                upsertion("carol").setMechanism((byte) 2).setIterations(8_192),
                upsertion(""),
                upsertion("dave").setMechanism((byte) 0),
                upsertion("dave").setIterations(4_095),
                upsertion("dave").setIterations(16_385))) {
            compareAsAdmin(new AlterUserScramCredentialsRequestData().setUpsertions(List.of(upsertion)));
        }
        compareAsAdmin(new AlterUserScramCredentialsRequestData()
                .setUpsertions(List.of(
                        upsertion("dave"), upsertion("erin"), upsertion("dave").setMechanism((byte) 2))));
        for (String name : List.of("carol", "carol", "erin", "nobody", "")) {
            compareAsAdmin(new AlterUserScramCredentialsRequestData()
                    .setDeletions(
                            List.of(new ScramCredentialDeletion().setName(name).setMechanism((byte) 1))));
            compareAsAdmin(new DescribeUserScramCredentialsRequestData()
                    .setUsers(Stream.of("carol", "dave", "erin", "dave")
                            .map(user -> new UserName().setName(user))
                            .toList()));
        }
        assertThat(differences).isEmpty();
    }

    @Test
    void quotasAreValidatedAndMatchedAsInKafka() {
        for (double value : new double[] {0, -1, 0.5, 1e30, 1e6}) {
            compareAsAdmin(alterQuota("user", "frank", "producer_byte_rate", value));
        }
        compareAsAdmin(alterQuota("user", "frank", "no_such_rate", 1));
        for (double value : new double[] {0, -1, 0.5, 55}) {
            AlterClientQuotasRequestData declared = alterQuota("user", "frank", "consumer_byte_rate", 4e6);
            var entry = declared.entries().get(0);
            entry.setOps(List.of(
                    entry.ops().get(0),
                    new AlterClientQuotasRequestData.OpData()
                            .setKey("request_percentage")
                            .setValue(value),
                    new AlterClientQuotasRequestData.OpData()
                            .setKey("controller_mutation_rate")
                            .setValue(value)));
            compareAsAdmin(declared);
        }
        AlterClientQuotasRequestData twice = alterQuota("user", "grace", "producer_byte_rate", 1e6);
        compareAsAdmin(twice.setEntries(Collections.nCopies(2, twice.entries().get(0))));
        compareAsAdmin(new DescribeClientQuotasRequestData()
                .setComponents(List.of(new ComponentData().setEntityType("user").setMatch("grace"))));
        AlterClientQuotasRequestData ofPair = alterQuota("user", "frank", "consumer_byte_rate", 2e6);
        ofPair.entries()
                .get(0)
                .setEntity(List.of(
                        new EntityData().setEntityType("user").setEntityName("frank"),
                        new EntityData().setEntityType("client-id").setEntityName("app")));
        compareAsAdmin(ofPair);
        compareAsAdmin(new DescribeClientQuotasRequestData()
                .setStrict(true)
                .setComponents(List.of(new ComponentData().setEntityType("user").setMatch("frank"))));
        AlterClientQuotasRequestData ofNobody = alterQuota("user", "frank", "consumer_byte_rate", 3e6);
        ofNobody.entries().get(0).setEntity(List.of());
        compareAsAdmin(ofNobody);
        compareAsAdmin(alterQuota("user", "", "producer_byte_rate", 1e6));
        compareAsAdmin(alterQuota("team", "frank", "producer_byte_rate", 1e6));
        compareAsAdmin(alterQuota("client-id", null, "consumer_byte_rate", 1e9));
        compareAsAdmin(alterQuota("user", "frank", "consumer_byte_rate", 5).setValidateOnly(true));
        for (String type : List.of("user", "client-id", "ip", "team", "")) {
            for (byte match = 0; match <= 3; match++) {
                for (String name : Arrays.asList("frank", null)) {
                    // Leave out the list of all users, which has those of the other tests.
                    if (!(type.equals("user") && match == 2 && name == null)) {
                        compareAsAdmin(new DescribeClientQuotasRequestData()
                                .setComponents(List.of(new ComponentData()
                                        .setEntityType(type)
                                        .setMatchType(match)
                                        .setMatch(name))));
                    }
                }
            }
        }
        AlterClientQuotasRequestData removal = alterQuota("client-id", null, "consumer_byte_rate", 0);
        removal.entries().get(0).ops().get(0).setRemove(true);
        compareAsAdmin(removal);
        compareAsAdmin(new DescribeClientQuotasRequestData()
                .setComponents(List.of(new ComponentData()
                        .setEntityType("client-id")
                        .setMatchType((byte) 2)
                        .setMatch(null))));
        assertThat(differences).isEmpty();
    }

    private void compareAsAdmin(ApiMessage request) {
        int version = request.highestSupportedVersion();
        compare(
                kafka.send(request.toString(), kafka.admin.control, request, version),
                raftlog.send(request.toString(), raftlog.admin.control, request, version),
                difference -> true);
    }
}
