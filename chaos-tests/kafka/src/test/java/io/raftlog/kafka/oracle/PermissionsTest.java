package io.raftlog.kafka.oracle;

import static io.raftlog.kafka.oracle.AclCases.group;
import static io.raftlog.kafka.oracle.AclCases.topic;
import static io.raftlog.kafka.oracle.AclCases.transaction;
import static io.raftlog.kafka.oracle.SecuredBroker.GROUP;
import static io.raftlog.kafka.oracle.SecuredBroker.OTHER_TOPIC;
import static io.raftlog.kafka.oracle.SecuredBroker.STREAMS_GROUP;
import static io.raftlog.kafka.oracle.SecuredBroker.TOPIC;
import static io.raftlog.kafka.oracle.ValidRequests.addPartitions;
import static io.raftlog.kafka.oracle.ValidRequests.commit;
import static io.raftlog.kafka.oracle.ValidRequests.consumerJoin;
import static io.raftlog.kafka.oracle.ValidRequests.createAcls;
import static io.raftlog.kafka.oracle.ValidRequests.createTopics;
import static io.raftlog.kafka.oracle.ValidRequests.fetch;
import static io.raftlog.kafka.oracle.ValidRequests.initProducer;
import static io.raftlog.kafka.oracle.ValidRequests.join;
import static io.raftlog.kafka.oracle.ValidRequests.listOffsets;
import static io.raftlog.kafka.oracle.ValidRequests.produce;
import static io.raftlog.kafka.oracle.ValidRequests.record;
import static io.raftlog.kafka.oracle.ValidRequests.streamsJoin;
import static io.raftlog.kafka.oracle.ValidRequests.sync;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.kafka.oracle.AclCase.Need;
import io.raftlog.kafka.oracle.SecuredBroker.Outcome;
import io.raftlog.tier.Slow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests the permissions on Kafka's port. {@link AclComparisonTest} compares the same cases with Kafka. */
@Slow("a node with TLS, and every version of every request")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PermissionsTest {
    private static final Map<ResourceType, Errors> DENIED = Map.of(
            ResourceType.TOPIC, Errors.TOPIC_AUTHORIZATION_FAILED,
            ResourceType.GROUP, Errors.GROUP_AUTHORIZATION_FAILED,
            ResourceType.TRANSACTIONAL_ID, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
            ResourceType.CLUSTER, Errors.CLUSTER_AUTHORIZATION_FAILED);

    private static SecuredBroker broker;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        broker = SecuredBroker.raftlog(directory);
    }

    @AfterAll
    static void stop() {
        if (broker != null) {
            broker.close();
        }
    }

    /** Runs first, because a change that another test has already made would go unnoticed. */
    @Test
    @Order(1)
    void withoutOneOfItsPermissionsEveryRequestIsRefusedAndChangesNothing() {
        var softly = new SoftAssertions();
        List<Object> before = broker.state();
        for (ApiKeys api : broker.served()) {
            for (AclCase test : AclCases.all(api)) {
                for (Need missing : test.needs()) {
                    broker.run(api, test, test.without(missing))
                            .forEach(outcome -> assertRefused(softly, test, missing, outcome));
                }
            }
        }
        softly.assertThat(broker.state()).isEqualTo(before);
        softly.assertAll();
    }

    private static void assertRefused(SoftAssertions softly, AclCase test, Need missing, Outcome outcome) {
        if (test.shows() != null) {
            softly.assertThat(outcome.content()).as(outcome.label()).doesNotContain(test.shows());
            return;
        }
        // Two requests have the same error whichever of two permissions is missing.
        Errors denied = DENIED.get(
                switch (outcome.call().header.apiKey()) {
                    case CREATE_TOPICS -> ResourceType.TOPIC;
                    case INIT_PRODUCER_ID ->
                        missing.type() == ResourceType.TOPIC ? ResourceType.CLUSTER : missing.type();
                    default -> missing.type();
                });
        softly.assertThat(SecuredBroker.errors(outcome.tree()))
                .as(outcome.label())
                .contains(denied);
        String other = SecuredBroker.OTHERS.get(missing.type());
        softly.assertThat(SecuredBroker.structs(outcome.tree())
                        .filter(entry -> other != null
                                && (entry.containsValue(other)
                                        || (other.equals(OTHER_TOPIC) && entry.containsValue(broker.id(other)))))
                        .flatMap(SecuredBroker::errors))
                .as("the other entry of " + outcome.label())
                .doesNotContain(denied);
    }

    @Test
    @Order(2)
    void withExactlyItsPermissionsEveryRequestIsServed() {
        var softly = new SoftAssertions();
        for (ApiKeys api : broker.served()) {
            for (AclCase test : AclCases.all(api)) {
                for (Outcome outcome : broker.run(api, test, test.needs())) {
                    if (test.error() != null) {
                        softly.assertThat(outcome.firstError())
                                .as(outcome.label())
                                .isEqualTo(test.error());
                    } else if (test.shows() == null) {
                        softly.assertThat(SecuredBroker.errors(outcome.tree()))
                                .as(outcome.label())
                                .doesNotContainAnyElementsOf(DENIED.values())
                                .doesNotContain(Errors.UNKNOWN_SERVER_ERROR);
                    } else {
                        softly.assertThat(outcome.content()).as(outcome.label()).contains(test.shows());
                    }
                }
            }
        }
        softly.assertAll();
    }

    @Test
    void aFetchSessionIsAuthorizedAgainInEachRequest() {
        broker.grant(topic(READ));
        FetchResponseData first = broker.user.send(fetch(broker, TOPIC).setSessionEpoch(0), 17);
        broker.grant();

        assertThat(errors(new FetchRequestData().setSessionId(first.sessionId()).setSessionEpoch(1), 17))
                .containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED);
    }

    @Test
    void theFetchSessionOfAnotherUserCanBeNeitherUsedNorClosed() {
        broker.grant(topic(READ));
        int session = broker.admin
                .<FetchResponseData>send(fetch(broker, TOPIC).setSessionEpoch(0), 17)
                .sessionId();
        var next = new FetchRequestData().setSessionId(session).setSessionEpoch(1);

        assertThat(errors(next, 17)).containsExactly(Errors.FETCH_SESSION_ID_NOT_FOUND);
        broker.user.send(new FetchRequestData().setSessionId(session), 17);
        broker.require(next, 17);
    }

    /** The fetch may also arrive after the ACL is gone, which has the same result. */
    @Test
    void aWaitingFetchGetsNoRecordsOnceItsAclIsDeleted() {
        broker.grant(topic(READ, OTHER_TOPIC));
        FetchRequestData request = fetch(broker, OTHER_TOPIC).setMinBytes(1).setMaxWaitMs(30_000);
        request.topics()
                .get(0)
                .partitions()
                .get(0)
                .setFetchOffset(broker.admin
                        .<ListOffsetsResponseData>send(listOffsets(OTHER_TOPIC), 7)
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .offset());
        Connection.Call<FetchResponseData> waiting = broker.user.queue(request, 17);
        broker.user.flush();

        broker.grant();
        broker.require(produce(broker, MemoryRecords.withRecords(Compression.NONE, record()), OTHER_TOPIC), 9);

        FetchResponseData.PartitionData partition =
                waiting.get().responses().get(0).partitions().get(0);
        assertThat(Errors.forCode(partition.errorCode())).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(partition.records().sizeInBytes()).isZero();
    }

    @Test
    void pipelinedProduceRequestsAreDecidedOneByOne() {
        broker.grant(topic(WRITE, OTHER_TOPIC));
        List<Connection.Call<ProduceResponseData>> calls = Stream.of(OTHER_TOPIC, TOPIC, OTHER_TOPIC)
                .map(topic -> broker.user.<ProduceResponseData>queue(
                        produce(broker, MemoryRecords.withRecords(Compression.NONE, record()), topic), 13))
                .toList();

        assertThat(calls)
                .map(call -> new Outcome("Produce", call).tree())
                .map(tree -> SecuredBroker.errors(tree).toList())
                .containsExactly(List.of(), List.of(Errors.TOPIC_AUTHORIZATION_FAILED), List.of());
    }

    @Test
    void aPatternMatchesOnlyTopicsThatTheMemberMayDescribe() {
        broker.grant(group(READ, "curious"), topic(DESCRIBE, OTHER_TOPIC));
        List<Uuid> assigned = new ArrayList<>();
        var heartbeat = consumerJoin("curious").setSubscribedTopicRegex(".*");
        Broker.await("an assignment", () -> {
            ConsumerGroupHeartbeatResponseData response = broker.user.send(heartbeat, 1);
            heartbeat.setMemberEpoch(response.memberEpoch());
            if (response.assignment() != null) {
                response.assignment().topicPartitions().forEach(topic -> assigned.add(topic.topicId()));
            }
            return !assigned.isEmpty();
        });

        assertThat(assigned).containsExactly(broker.id(OTHER_TOPIC));
    }

    /** In a consumer group the coordinator assigns, also to a classic member. */
    @Test
    void aClassicConsumerIsAssignedAHiddenTopicOnlyOnceItMayDescribeIt() {
        String group = "mixed";
        broker.require(consumerJoin(group).setSubscribedTopicNames(List.of("growing")), 1);
        broker.grant(group(READ, group), topic(READ, OTHER_TOPIC));
        Map<String, Object> settings = new HashMap<>(broker.clientSettings);
        settings.putAll(Map.of("group.id", group, "group.protocol", "classic", "heartbeat.interval.ms", 100));
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        try {
            consumer.subscribe(List.of(TOPIC, "guessed", OTHER_TOPIC));
            Set<String> denied = new HashSet<>();
            Supplier<List<String>> assigned = () -> {
                try {
                    consumer.poll(Duration.ofMillis(50));
                } catch (TopicAuthorizationException e) {
                    denied.addAll(e.unauthorizedTopics());
                }
                return consumer.assignment().stream().map(TopicPartition::topic).toList();
            };

            Broker.await("an assignment", () -> !assigned.get().isEmpty());
            assertThat(assigned.get()).containsExactly(OTHER_TOPIC);
            assertThat(denied).containsExactlyInAnyOrder(TOPIC, "guessed");

            broker.require(createAcls(List.of(topic(READ).allow(SecuredBroker.USER))), 3);
            Broker.await("the granted topic", () -> assigned.get().contains(TOPIC));
        } finally {
            // Closing throws if a denial of Metadata is pending.
            Utils.closeQuietly(consumer, "consumer");
        }
    }

    /** A leader with more permissions would assign the topic, and so would the coordinator after an upgrade. */
    @Test
    void aClassicGroupGetsOnlyTheVisibleTopicsOfASubscription() {
        broker.grant(group(READ, "guessing"), topic(DESCRIBE, OTHER_TOPIC));
        // The assignor's data makes the request large enough for a bulk thread.
        Function<List<String>, byte[]> subscription = topics -> Utils.toArray(ConsumerProtocol.serializeSubscription(
                new Subscription(topics, ByteBuffer.wrap(new byte[100_000]), List.of(), 3, Optional.of("rack"))));
        JoinGroupRequestData request = join("guessing");
        request.protocols().find("range").setMetadata(subscription.apply(List.of(TOPIC, OTHER_TOPIC, "guessed")));

        assertThat(broker.user.<JoinGroupResponseData>send(request, 3).members())
                .singleElement()
                .extracting(member -> member.metadata())
                .isEqualTo(subscription.apply(List.of(OTHER_TOPIC)));
    }

    /** An upgrade of the group, and its lag, would tell which of the assigned partitions exist. */
    @Test
    void aClassicLeaderCannotAssignAHiddenTopicWhetherItExistsOrNot() {
        broker.grant(group(READ, "leading"), topic(DESCRIBE, OTHER_TOPIC));
        JoinGroupResponseData joined = broker.user.send(join("leading", OTHER_TOPIC), 3);
        joined.setProtocolType("consumer");
        var visible = new TopicPartition(OTHER_TOPIC, 0);

        for (int version : List.of(3, 5)) {
            for (String hidden : List.of(TOPIC, "guessed")) {
                assertThat(errors(sync("leading", joined, visible, new TopicPartition(hidden, 0)), version))
                        .containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED);
            }
        }
        assertThat(errors(sync("leading", joined, new TopicPartition(TOPIC, 0)).setProtocolType("connect"), 5))
                .containsExactly(Errors.INCONSISTENT_GROUP_PROTOCOL);
        assertThat(errors(sync("leading", joined, visible), 5)).isEmpty();
    }

    @Test
    void aStreamsMemberWithAnotherTopologyLearnsNothingOfTheGroupsTopics() {
        broker.grant(group(READ, STREAMS_GROUP), topic(DESCRIBE, OTHER_TOPIC));

        Outcome outcome = broker.send(
                "StreamsGroupHeartbeat",
                broker.user,
                streamsJoin(STREAMS_GROUP, OTHER_TOPIC).setMemberId("intruder"),
                0);

        assertThat(SecuredBroker.errors(outcome.tree())).containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(outcome.content()).doesNotContain(TOPIC);
    }

    @Test
    void aWriterOfTheTopicCannotUseTheProducerIdOfAnothersTransaction() {
        broker.grant(
                topic(WRITE),
                topic(READ),
                group(READ, GROUP),
                transaction(WRITE, "mine"),
                transaction(WRITE, "mine-too"));
        broker.user.send(initProducer("mine"), 4);
        List<Object> before = broker.state();
        long victim = broker.producerId();
        MemoryRecords inTransaction =
                MemoryRecords.withTransactionalRecords(Compression.NONE, victim, (short) 0, 1, record());
        MemoryRecords fencing = MemoryRecords.withIdempotentRecords(Compression.NONE, victim, (short) 1, 0, record());

        for (int version : List.of(11, 13)) {
            assertThat(errors(produce(broker, inTransaction, TOPIC).setTransactionalId("mine"), version))
                    .containsExactly(Errors.INVALID_PRODUCER_ID_MAPPING);
            assertThat(errors(produce(broker, inTransaction, TOPIC), version))
                    .containsExactly(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
            assertThat(errors(produce(broker, fencing, TOPIC), version))
                    .containsExactly(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        }
        for (int version : List.of(4, 5)) {
            for (boolean commit : List.of(true, false)) {
                var end = new EndTxnRequestData()
                        .setTransactionalId("mine")
                        .setProducerId(victim)
                        .setCommitted(commit);
                assertThat(errors(end, version)).containsExactly(Errors.INVALID_PRODUCER_ID_MAPPING);
            }
            var offsets = new TxnOffsetCommitRequestData()
                    .setTransactionalId("mine")
                    .setProducerId(victim)
                    .setGroupId(GROUP)
                    .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                            .setName(TOPIC)
                            .setPartitions(List.of(new TxnOffsetCommitRequestPartition()))));
            assertThat(errors(offsets, version)).containsExactly(Errors.INVALID_PRODUCER_ID_MAPPING);
        }
        assertThat(errors(addPartitions(broker, TOPIC).setV3AndBelowTransactionalId("mine"), 3))
                .containsExactly(Errors.INVALID_PRODUCER_ID_MAPPING);
        assertThat(errors(initProducer("mine").setProducerId(victim).setProducerEpoch((short) 0), 4))
                .containsExactly(Errors.PRODUCER_FENCED);
        assertThat(broker.user
                        .<InitProducerIdResponseData>send(
                                initProducer("mine-too").setProducerId(victim).setProducerEpoch((short) 0), 4)
                        .producerId())
                .isNotNegative()
                .isNotEqualTo(victim);
        assertThat(broker.state()).isEqualTo(before);
    }

    @Test
    void theTransactionalIdOfAnSdkMemberAlsoNeedsReadOnItsGroup() {
        String id = GROUP + "/" + new UUID(1, 2);
        broker.grant(transaction(WRITE, id));
        assertThat(errors(initProducer(id), 4)).containsExactly(Errors.GROUP_AUTHORIZATION_FAILED);

        broker.grant(transaction(WRITE, id), group(READ, GROUP));
        assertThat(errors(initProducer(id), 4)).doesNotContainAnyElementsOf(DENIED.values());
    }

    /** Otherwise such a user could use up the queues of the topic's partitions. */
    @Test
    void aMemberThatMayOnlyDescribeATopicCreatesNoQueueInIt() {
        broker.grant(group(READ, "onlookers"), topic(DESCRIBE));
        var heartbeat = AclCases.shareJoin("onlookers");
        ShareGroupHeartbeatResponseData joined = broker.user.send(heartbeat, 1);
        heartbeat.setMemberEpoch(joined.memberEpoch());

        assertThat(errors(heartbeat, 1)).containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(broker.admin
                        .<ShareFetchResponseData>send(AclCases.shareFetch(broker, "onlookers"), 1)
                        .responses())
                .flatMap(ShareFetchableTopicResponse::partitions)
                .map(partition -> Errors.forCode(partition.errorCode()))
                .containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);

        broker.grant(group(READ, "onlookers"), topic(READ));
        Broker.await("an assignment", () -> {
            ShareGroupHeartbeatResponseData response = broker.user.send(heartbeat, 1);
            heartbeat.setMemberEpoch(response.memberEpoch());
            return response.assignment() != null
                    && !response.assignment().topicPartitions().isEmpty();
        });
    }

    @Test
    void noErrorNamesAHiddenTopicWithASimilarName() {
        broker.require(createTopics("secret.plans"), 7);
        broker.grant(topic(AclOperation.ALL, "secret_plans"));

        for (ApiMessage request : List.of(
                createTopics("secret_plans"), new DeleteTopicsRequestData().setTopicNames(List.of("secret_plans")))) {
            Outcome outcome = broker.send(request.toString(), broker.user, request, 5);
            assertThat(SecuredBroker.errors(outcome.tree())).hasSize(1).doesNotContainAnyElementsOf(DENIED.values());
            assertThat(outcome.content()).doesNotContain("secret.plans");
        }
    }

    /** This is no case of the comparison, because Kafka fails to build this error response. */
    @Test
    void describingAllUsersIsDeniedLikeDescribingOne() {
        broker.grant();

        assertThat(errors(new DescribeUserScramCredentialsRequestData().setUsers(null), 0))
                .containsExactly(Errors.CLUSTER_AUTHORIZATION_FAILED);
    }

    @Test
    void aRefusalNamesTheCommandThatGrantsThePermission() {
        broker.grant();

        assertThat(broker.send("CreateTopics", broker.user, createTopics("wanted"), 7)
                        .content())
                .contains("raftlog acl add alice create topic wanted");
    }

    private static List<Errors> errors(ApiMessage request, int version) {
        return SecuredBroker.errors(broker.send(request.toString(), broker.user, request, version)
                        .tree())
                .toList();
    }
}
