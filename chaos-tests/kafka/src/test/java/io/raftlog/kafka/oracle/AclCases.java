package io.raftlog.kafka.oracle;

import static io.raftlog.kafka.oracle.AclCase.sending;
import static io.raftlog.kafka.oracle.SecuredBroker.CLASSIC_GROUP;
import static io.raftlog.kafka.oracle.SecuredBroker.CONSUMER_GROUP;
import static io.raftlog.kafka.oracle.SecuredBroker.GROUP;
import static io.raftlog.kafka.oracle.SecuredBroker.OPEN_TRANSACTION;
import static io.raftlog.kafka.oracle.SecuredBroker.OTHER_GROUP;
import static io.raftlog.kafka.oracle.SecuredBroker.OTHER_TOPIC;
import static io.raftlog.kafka.oracle.SecuredBroker.OTHER_TRANSACTION;
import static io.raftlog.kafka.oracle.SecuredBroker.PASSWORD;
import static io.raftlog.kafka.oracle.SecuredBroker.STREAMS_GROUP;
import static io.raftlog.kafka.oracle.SecuredBroker.TOPIC;
import static io.raftlog.kafka.oracle.SecuredBroker.TRANSACTION;
import static io.raftlog.kafka.oracle.SecuredBroker.VISITOR;
import static io.raftlog.kafka.oracle.ValidRequests.addPartitions;
import static io.raftlog.kafka.oracle.ValidRequests.allOffsets;
import static io.raftlog.kafka.oracle.ValidRequests.alterQuota;
import static io.raftlog.kafka.oracle.ValidRequests.commit;
import static io.raftlog.kafka.oracle.ValidRequests.consumerJoin;
import static io.raftlog.kafka.oracle.ValidRequests.createAcls;
import static io.raftlog.kafka.oracle.ValidRequests.createTopics;
import static io.raftlog.kafka.oracle.ValidRequests.deleteAcls;
import static io.raftlog.kafka.oracle.ValidRequests.deleteById;
import static io.raftlog.kafka.oracle.ValidRequests.describeAcls;
import static io.raftlog.kafka.oracle.ValidRequests.describeTransactions;
import static io.raftlog.kafka.oracle.ValidRequests.fetch;
import static io.raftlog.kafka.oracle.ValidRequests.handshake;
import static io.raftlog.kafka.oracle.ValidRequests.initProducer;
import static io.raftlog.kafka.oracle.ValidRequests.join;
import static io.raftlog.kafka.oracle.ValidRequests.listOffsets;
import static io.raftlog.kafka.oracle.ValidRequests.metadata;
import static io.raftlog.kafka.oracle.ValidRequests.plain;
import static io.raftlog.kafka.oracle.ValidRequests.produce;
import static io.raftlog.kafka.oracle.ValidRequests.record;
import static io.raftlog.kafka.oracle.ValidRequests.streamsJoin;
import static io.raftlog.kafka.oracle.ValidRequests.upsertion;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.IDEMPOTENT_WRITE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.kafka.oracle.AclCase.Need;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequestCollection;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterControllerRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.resource.ResourceType;

/**
 * What each request needs. A request with a list also has an entry for another resource, which the user may use, to
 * show that the entries are decided one by one.
 */
final class AclCases {
    private static final int TIMEOUT_MS = 30_000;
    private static final List<Integer> PARTITION_0 = List.of(0);
    private static final List<String> GROUPS = List.of(GROUP, OTHER_GROUP);

    private static final String SHARE_MEMBER = new Uuid(1, 2).toString();

    /** The queues that exist from the start. A reset would disturb the sessions of the first three. */
    static final List<String> QUEUES = List.of("fetching-1", "fetching-2", "acknowledging", "described", "emptied");

    private AclCases() {}

    /** Returns the cases of a request. Throws unless each of its versions has one, so that none goes uncompared. */
    static List<AclCase> all(ApiKeys api) {
        List<AclCase> cases = logins(api);
        assertThat(cases.stream().flatMap(test -> test.versionsOf(api).stream()))
                .as("the versions of %s that have a case", api)
                .containsAll(IntStream.rangeClosed(api.oldestVersion(), api.latestVersion(false))
                        .boxed()
                        .toList());
        return cases;
    }

    private static List<AclCase> logins(ApiKeys api) {
        return switch (api) {
            case API_VERSIONS -> {
                AclCase versions = sending(b -> new ApiVersionsRequestData()
                                .setClientSoftwareName("oracle")
                                .setClientSoftwareVersion("1"))
                        .gets(Errors.NONE);
                yield List.of(versions, versions.named("before the login").on(SecuredBroker::stranger));
            }
            case SASL_HANDSHAKE ->
                List.of(
                        sending(b -> handshake("PLAIN"))
                                .on(SecuredBroker::stranger)
                                .gets(Errors.NONE),
                        sending(b -> handshake("GSSAPI"))
                                .named("with a mechanism that is not offered")
                                .on(SecuredBroker::stranger)
                                .gets(Errors.UNSUPPORTED_SASL_MECHANISM));
            case SASL_AUTHENTICATE ->
                List.of(
                        login(VISITOR, PASSWORD).gets(Errors.NONE),
                        login(VISITOR, "wrong").gets(Errors.SASL_AUTHENTICATION_FAILED),
                        login("nobody", PASSWORD).gets(Errors.SASL_AUTHENTICATION_FAILED),
                        sending(b -> plain(VISITOR, PASSWORD))
                                .named("after the login")
                                .gets(Errors.ILLEGAL_SASL_STATE));
            default -> absentFeatures(api);
        };
    }

    private static AclCase login(String user, String password) {
        return sending(b -> plain(user, password))
                .named("as " + user + ":" + password)
                .on(b -> {
                    Connection connection = b.stranger();
                    connection.send(handshake("PLAIN"), 1);
                    return connection;
                });
    }

    /** These features are disabled in the Kafka of the comparison. */
    private static List<AclCase> absentFeatures(ApiKeys api) {
        return switch (api) {
            case CREATE_DELEGATION_TOKEN -> ofTokens(b -> new CreateDelegationTokenRequestData());
            case RENEW_DELEGATION_TOKEN -> ofTokens(b -> new RenewDelegationTokenRequestData());
            case EXPIRE_DELEGATION_TOKEN -> ofTokens(b -> new ExpireDelegationTokenRequestData());
            case DESCRIBE_DELEGATION_TOKEN -> ofTokens(b -> new DescribeDelegationTokenRequestData().setOwners(null));
            case INITIALIZE_SHARE_GROUP_STATE ->
                ofBrokers(b -> new InitializeShareGroupStateRequestData()
                        .setGroupId(GROUP)
                        .setTopics(List.of(new InitializeShareGroupStateRequestData.InitializeStateData()
                                .setTopicId(b.id(TOPIC))
                                .setPartitions(List.of(new InitializeShareGroupStateRequestData.PartitionData())))));
            case READ_SHARE_GROUP_STATE ->
                ofBrokers(b -> new ReadShareGroupStateRequestData()
                        .setGroupId(GROUP)
                        .setTopics(List.of(new ReadShareGroupStateRequestData.ReadStateData()
                                .setTopicId(b.id(TOPIC))
                                .setPartitions(List.of(new ReadShareGroupStateRequestData.PartitionData())))));
            case WRITE_SHARE_GROUP_STATE ->
                ofBrokers(b -> new WriteShareGroupStateRequestData()
                        .setGroupId(GROUP)
                        .setTopics(List.of(new WriteShareGroupStateRequestData.WriteStateData()
                                .setTopicId(b.id(TOPIC))
                                .setPartitions(List.of(new WriteShareGroupStateRequestData.PartitionData())))));
            case DELETE_SHARE_GROUP_STATE ->
                ofBrokers(b -> new DeleteShareGroupStateRequestData()
                        .setGroupId(GROUP)
                        .setTopics(List.of(new DeleteShareGroupStateRequestData.DeleteStateData()
                                .setTopicId(b.id(TOPIC))
                                .setPartitions(List.of(new DeleteShareGroupStateRequestData.PartitionData())))));
            case READ_SHARE_GROUP_STATE_SUMMARY ->
                ofBrokers(b -> new ReadShareGroupStateSummaryRequestData()
                        .setGroupId(GROUP)
                        .setTopics(List.of(new ReadShareGroupStateSummaryRequestData.ReadStateSummaryData()
                                .setTopicId(b.id(TOPIC))
                                .setPartitions(List.of(new ReadShareGroupStateSummaryRequestData.PartitionData())))));
            default -> queues(api);
        };
    }

    private static List<AclCase> ofTokens(Function<SecuredBroker, ApiMessage> request) {
        return List.of(sending(request).gets(Errors.DELEGATION_TOKEN_AUTH_DISABLED));
    }

    /** Each case has a group of its own, so that none depends on what another has left behind. */
    private static List<AclCase> queues(ApiKeys api) {
        return switch (api) {
            case SHARE_GROUP_HEARTBEAT ->
                List.of(sending(b -> shareJoin("new-workers"), group(READ, "new-workers"), topic(DESCRIBE)));
            case SHARE_GROUP_DESCRIBE ->
                List.of(sending(
                        b -> new ShareGroupDescribeRequestData()
                                .setGroupIds(List.of("described", OTHER_GROUP))
                                .setIncludeAuthorizedOperations(true),
                        group(DESCRIBE, "described")));
            // Each version has its own queue. In a shared one, the second fetch would get the first one's record or the
            // next, depending on whether the acquisition lock has expired by then.
            case SHARE_FETCH ->
                List.of(
                        fetching("fetching-1").versions(1, 1),
                        fetching("fetching-2").versions(2, 2));
            case SHARE_ACKNOWLEDGE ->
                List.of(sending(
                        b -> {
                            b.user.send(shareFetch(b, "acknowledging"), 1);
                            var request = new ShareAcknowledgeRequestData()
                                    .setGroupId("acknowledging")
                                    .setMemberId(SHARE_MEMBER)
                                    .setShareSessionEpoch(1);
                            var acknowledged =
                                    new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(b.id(TOPIC));
                            acknowledged
                                    .partitions()
                                    .add(new ShareAcknowledgeRequestData.AcknowledgePartition()
                                            .setAcknowledgementBatches(
                                                    List.of(new ShareAcknowledgeRequestData.AcknowledgementBatch()
                                                            .setFirstOffset(99)
                                                            .setLastOffset(99)
                                                            .setAcknowledgeTypes(List.of((byte) 1)))));
                            request.topics().add(acknowledged);
                            return request;
                        },
                        group(READ, "acknowledging"),
                        topic(READ)));
            case DESCRIBE_SHARE_GROUP_OFFSETS ->
                List.of(sending(
                        b -> new DescribeShareGroupOffsetsRequestData()
                                .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup()
                                        .setGroupId("described")
                                        .setTopics(topics(name ->
                                                new DescribeShareGroupOffsetsRequestData
                                                                .DescribeShareGroupOffsetsRequestTopic()
                                                        .setTopicName(name)
                                                        .setPartitions(PARTITION_0))))),
                        group(DESCRIBE, "described"),
                        topic(DESCRIBE)));
            case ALTER_SHARE_GROUP_OFFSETS ->
                List.of(sending(b -> alterQueue("altered"), group(READ, "altered"), topic(READ)));
            case DELETE_SHARE_GROUP_OFFSETS ->
                List.of(sending(
                        b -> new DeleteShareGroupOffsetsRequestData()
                                .setGroupId(queue(b, "emptied"))
                                .setTopics(List.of(
                                        new DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic()
                                                .setTopicName(TOPIC))),
                        group(DELETE, "emptied"),
                        topic(READ)));
            default -> records(api);
        };
    }

    static ShareGroupHeartbeatRequestData shareJoin(String group) {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(SHARE_MEMBER)
                .setSubscribedTopicNames(List.of(TOPIC));
    }

    private static AclCase fetching(String queue) {
        return sending(b -> shareFetch(b, queue), group(READ, queue), topic(READ));
    }

    static ApiMessage shareFetch(SecuredBroker b, String group) {
        var request = new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(SHARE_MEMBER)
                .setMaxRecords(1)
                .setBatchSize(1)
                .setMaxBytes(1 << 20)
                .setMinBytes(1)
                .setMaxWaitMs(TIMEOUT_MS);
        var fetched = new ShareFetchRequestData.FetchTopic().setTopicId(b.id(TOPIC));
        fetched.partitions().add(new ShareFetchRequestData.FetchPartition());
        request.topics().add(fetched);
        return request;
    }

    /** Resets a queue, and returns its name. */
    private static String queue(SecuredBroker b, String group) {
        b.require(alterQueue(group), 0);
        return group;
    }

    /** The queue starts at offset 1, because another case deletes offset 0. */
    static ApiMessage alterQueue(String group) {
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics()
                .add(new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic()
                        .setTopicName(TOPIC)
                        .setPartitions(
                                List.of(new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition()
                                        .setStartOffset(1))));
        return request;
    }

    private static List<AclCase> ofBrokers(Function<SecuredBroker, ApiMessage> request) {
        return List.of(sending(request).gets(Errors.CLUSTER_AUTHORIZATION_FAILED));
    }

    private static List<AclCase> records(ApiKeys api) {
        return switch (api) {
            case PRODUCE ->
                List.of(
                        sending(
                                b -> produce(
                                        b, MemoryRecords.withRecords(Compression.NONE, record()), TOPIC, OTHER_TOPIC),
                                topic(WRITE)),
                        sending(
                                        b -> produce(
                                                        b,
                                                        MemoryRecords.withTransactionalRecords(
                                                                Compression.NONE,
                                                                b.producerId(),
                                                                (short) 0,
                                                                0,
                                                                record()),
                                                        TOPIC)
                                                .setTransactionalId(OPEN_TRANSACTION),
                                        transaction(WRITE, OPEN_TRANSACTION),
                                        topic(WRITE))
                                .named("in a transaction"));
            case FETCH -> List.of(sending(b -> fetch(b, TOPIC, OTHER_TOPIC), topic(READ)));
            case LIST_OFFSETS -> List.of(sending(b -> listOffsets(TOPIC, OTHER_TOPIC), topic(DESCRIBE)));
            case OFFSET_FOR_LEADER_EPOCH ->
                List.of(sending(
                        b -> {
                            var request = new OffsetForLeaderEpochRequestData();
                            request.topics()
                                    .addAll(topics(name -> new OffsetForLeaderTopic()
                                            .setTopic(name)
                                            .setPartitions(List.of(new OffsetForLeaderPartition()))));
                            return request;
                        },
                        topic(DESCRIBE)));
            case DELETE_RECORDS ->
                List.of(sending(
                        b -> new DeleteRecordsRequestData()
                                .setTimeoutMs(TIMEOUT_MS)
                                .setTopics(topics(name -> new DeleteRecordsTopic()
                                        .setName(name)
                                        .setPartitions(List.of(new DeleteRecordsPartition().setOffset(1))))),
                        topic(DELETE)));
            case DESCRIBE_PRODUCERS ->
                List.of(sending(
                        b -> new DescribeProducersRequestData()
                                .setTopics(new TopicRequestCollection(
                                        topics(name -> new DescribeProducersRequestData.TopicRequest()
                                                .setName(name)
                                                .setPartitionIndexes(PARTITION_0)))),
                        topic(READ)));
            default -> topics(api);
        };
    }

    private static List<AclCase> topics(ApiKeys api) {
        return switch (api) {
            case METADATA ->
                List.of(
                        sending(
                                b -> metadata(topics(name -> new MetadataRequestTopic().setName(name))),
                                topic(DESCRIBE)),
                        sending(
                                        b -> metadata(topics(name -> new MetadataRequestTopic()
                                                .setName(null)
                                                .setTopicId(b.id(name)))),
                                        topic(DESCRIBE))
                                .named("by id")
                                .from(12),
                        sending(
                                        b -> metadata(List.of(new MetadataRequestTopic()
                                                .setName(null)
                                                .setTopicId(b.id(TOPIC)))),
                                        topic(DESCRIBE))
                                .named("by id")
                                .shows(TOPIC)
                                .from(12),
                        sending(b -> metadata(null), topic(DESCRIBE)).shows(TOPIC),
                        sending(
                                        b -> metadata(List.of(new MetadataRequestTopic().setName("missing"))),
                                        topic(DESCRIBE, "missing"))
                                .named("of a missing topic")
                                .from(4),
                        sending(
                                        b -> metadata(List.of(new MetadataRequestTopic().setName("automatic")))
                                                .setAllowAutoTopicCreation(true),
                                        topic(DESCRIBE, "automatic"),
                                        topic(CREATE, "automatic"))
                                .named("creating a topic"));
            case DESCRIBE_TOPIC_PARTITIONS ->
                List.of(
                        sending(
                                b -> new DescribeTopicPartitionsRequestData()
                                        .setTopics(topics(name ->
                                                new DescribeTopicPartitionsRequestData.TopicRequest().setName(name))),
                                topic(DESCRIBE)),
                        sending(
                                        b -> new DescribeTopicPartitionsRequestData().setResponsePartitionLimit(1),
                                        topic(DESCRIBE))
                                .shows(TOPIC));
            case CREATE_TOPICS ->
                List.of(
                        sending(b -> createTopics("new", OTHER_TOPIC), topic(CREATE, "new")),
                        sending(b -> createTopics("newer"), cluster(CREATE)).named("with Create on the cluster"));
            case CREATE_PARTITIONS ->
                List.of(sending(
                        b -> {
                            var request = new CreatePartitionsRequestData().setTimeoutMs(TIMEOUT_MS);
                            request.topics()
                                    .add(new CreatePartitionsTopic()
                                            .setName("growing")
                                            .setCount(2)
                                            .setAssignments(null));
                            request.topics()
                                    .add(new CreatePartitionsTopic()
                                            .setName(OTHER_TOPIC)
                                            .setCount(1)
                                            .setAssignments(null));
                            return request;
                        },
                        topic(ALTER, "growing")));
            case DELETE_TOPICS ->
                List.of(
                        sending(
                                b -> new DeleteTopicsRequestData()
                                        .setTimeoutMs(TIMEOUT_MS)
                                        .setTopicNames(List.of("doomed"))
                                        .setTopics(List.of(new DeleteTopicState().setName("doomed"))),
                                topic(DELETE, "doomed")),
                        sending(b -> deleteById(b, "doomed-by-id"), topic(DELETE, "doomed-by-id"))
                                .named("by id")
                                .from(6),
                        sending(b -> deleteById(b, TOPIC), topic(DESCRIBE))
                                .named("by id")
                                .shows(TOPIC)
                                .from(6));
            case DESCRIBE_CONFIGS ->
                configs(
                        DESCRIBE_CONFIGS,
                        resources -> new DescribeConfigsRequestData()
                                .setResources(resources.stream()
                                        .map(resource -> new DescribeConfigsResource()
                                                .setResourceType(resource.type().id())
                                                .setResourceName(resource.name())
                                                .setConfigurationKeys(List.of("retention.ms")))
                                        .toList()));
            case ALTER_CONFIGS ->
                configs(ALTER_CONFIGS, resources -> {
                    var request = new AlterConfigsRequestData();
                    resources.forEach(resource -> request.resources()
                            .add(new AlterConfigsRequestData.AlterConfigsResource()
                                    .setResourceType(resource.type().id())
                                    .setResourceName(resource.name())));
                    return request;
                });
            case INCREMENTAL_ALTER_CONFIGS -> configs(ALTER_CONFIGS, AclCases::alterConfigs);
            case LIST_CONFIG_RESOURCES ->
                List.of(
                        sending(b -> new ListConfigResourcesRequestData(), cluster(DESCRIBE_CONFIGS)),
                        sending(b -> new ListConfigResourcesRequestData(), cluster(DESCRIBE_CONFIGS), topic(DESCRIBE))
                                .shows(TOPIC)
                                .from(1),
                        sending(
                                        b -> new ListConfigResourcesRequestData(),
                                        cluster(DESCRIBE_CONFIGS),
                                        group(DESCRIBE, CONSUMER_GROUP))
                                .shows(CONSUMER_GROUP)
                                .from(1));
            default -> groups(api);
        };
    }

    private static List<AclCase> groups(ApiKeys api) {
        return switch (api) {
            case FIND_COORDINATOR ->
                List.of(
                        sending(
                                b -> new FindCoordinatorRequestData()
                                        .setKey(GROUP)
                                        .setCoordinatorKeys(GROUPS),
                                group(DESCRIBE)),
                        sending(
                                        b -> new FindCoordinatorRequestData()
                                                .setKeyType((byte) 1)
                                                .setKey(TRANSACTION)
                                                .setCoordinatorKeys(List.of(TRANSACTION, OTHER_TRANSACTION)),
                                        transaction(DESCRIBE))
                                .named("of a transaction")
                                .from(1));
            case JOIN_GROUP -> List.of(sending(b -> join(GROUP).setMemberId("nobody"), group(READ)));
            case SYNC_GROUP ->
                List.of(sending(
                        b -> new SyncGroupRequestData()
                                .setGroupId(GROUP)
                                .setProtocolType("consumer")
                                .setProtocolName("range"),
                        group(READ)));
            case HEARTBEAT -> List.of(sending(b -> new HeartbeatRequestData().setGroupId(GROUP), group(READ)));
            case LEAVE_GROUP ->
                List.of(sending(
                        b -> new LeaveGroupRequestData()
                                .setGroupId(GROUP)
                                .setMemberId("nobody")
                                .setMembers(List.of(new MemberIdentity().setMemberId("nobody"))),
                        group(READ)));
            case CONSUMER_GROUP_HEARTBEAT ->
                List.of(sending(
                        b -> consumerJoin("new-consumers").setSubscribedTopicNames(List.of(TOPIC)),
                        group(READ, "new-consumers"),
                        topic(DESCRIBE)));
            case STREAMS_GROUP_HEARTBEAT ->
                List.of(sending(b -> streamsJoin("new-streams", TOPIC), group(READ, "new-streams"), topic(DESCRIBE)));
            case OFFSET_COMMIT -> List.of(sending(b -> commit(b, 1, TOPIC, OTHER_TOPIC), group(READ), topic(READ)));
            case OFFSET_FETCH ->
                List.of(
                        sending(
                                b -> new OffsetFetchRequestData()
                                        .setGroupId(GROUP)
                                        .setTopics(topics(name -> new OffsetFetchRequestTopic()
                                                .setName(name)
                                                .setPartitionIndexes(PARTITION_0)))
                                        .setGroups(List.of(
                                                new OffsetFetchRequestGroup()
                                                        .setGroupId(GROUP)
                                                        .setTopics(topics(name -> new OffsetFetchRequestTopics()
                                                                .setName(name)
                                                                .setTopicId(b.id(name))
                                                                .setPartitionIndexes(PARTITION_0))),
                                                new OffsetFetchRequestGroup()
                                                        .setGroupId(OTHER_GROUP)
                                                        .setTopics(null))),
                                group(DESCRIBE),
                                topic(DESCRIBE)),
                        sending(b -> allOffsets(), group(DESCRIBE), topic(DESCRIBE))
                                .shows(TOPIC)
                                .versions(2, 9));
            case OFFSET_DELETE ->
                List.of(sending(
                        b -> {
                            var request = new OffsetDeleteRequestData().setGroupId(GROUP);
                            request.topics()
                                    .addAll(topics(name -> new OffsetDeleteRequestTopic()
                                            .setName(name)
                                            .setPartitions(List.of(new OffsetDeleteRequestPartition()))));
                            return request;
                        },
                        group(DELETE),
                        topic(READ)));
            case LIST_GROUPS ->
                List.of(sending(b -> new ListGroupsRequestData(), group(DESCRIBE, CLASSIC_GROUP))
                        .shows(CLASSIC_GROUP));
            case DESCRIBE_GROUPS ->
                List.of(
                        sending(
                                b -> new DescribeGroupsRequestData()
                                        .setGroups(GROUPS)
                                        .setIncludeAuthorizedOperations(true),
                                group(DESCRIBE)),
                        sending(
                                        b -> new DescribeGroupsRequestData().setGroups(List.of(CLASSIC_GROUP)),
                                        group(DESCRIBE, CLASSIC_GROUP),
                                        topic(DESCRIBE))
                                .shows(TOPIC));
            case CONSUMER_GROUP_DESCRIBE ->
                List.of(sending(
                        b -> {
                            b.joinConsumerGroup();
                            return new ConsumerGroupDescribeRequestData()
                                    .setGroupIds(List.of(CONSUMER_GROUP, OTHER_GROUP))
                                    .setIncludeAuthorizedOperations(true);
                        },
                        group(DESCRIBE, CONSUMER_GROUP),
                        topic(DESCRIBE)));
            case STREAMS_GROUP_DESCRIBE ->
                List.of(sending(
                        b -> new StreamsGroupDescribeRequestData()
                                .setGroupIds(List.of(STREAMS_GROUP, OTHER_GROUP))
                                .setIncludeAuthorizedOperations(true),
                        group(DESCRIBE, STREAMS_GROUP),
                        topic(DESCRIBE)));
            case STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE ->
                List.of(sending(
                        b -> new StreamsGroupTopologyDescriptionUpdateRequestData().setGroupId(GROUP), group(READ)));
            case DELETE_GROUPS ->
                List.of(sending(b -> new DeleteGroupsRequestData().setGroupsNames(GROUPS), group(DELETE)));
            default -> transactions(api);
        };
    }

    private static List<AclCase> transactions(ApiKeys api) {
        Need write = transaction(WRITE, OPEN_TRANSACTION);
        return switch (api) {
            case INIT_PRODUCER_ID ->
                List.of(
                        sending(b -> initProducer(TRANSACTION), transaction(WRITE)),
                        sending(b -> initProducer(null), cluster(IDEMPOTENT_WRITE))
                                .named("without an id"),
                        sending(b -> initProducer(null), topic(WRITE)).named("with Write on any topic"));
            case ADD_PARTITIONS_TO_TXN ->
                List.of(
                        sending(b -> addPartitions(b, TOPIC, OTHER_TOPIC), write, topic(WRITE))
                                .versions(0, 3),
                        sending(b -> {
                                    var request = new AddPartitionsToTxnRequestData();
                                    request.transactions()
                                            .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction()
                                                    .setTransactionalId(OPEN_TRANSACTION));
                                    return request;
                                })
                                .named("as between Kafka's brokers")
                                .gets(Errors.CLUSTER_AUTHORIZATION_FAILED)
                                .from(4));
            case ADD_OFFSETS_TO_TXN ->
                List.of(sending(
                        b -> new AddOffsetsToTxnRequestData()
                                .setTransactionalId(OPEN_TRANSACTION)
                                .setProducerId(b.producerId())
                                .setGroupId(GROUP),
                        write,
                        group(READ)));
            case TXN_OFFSET_COMMIT ->
                List.of(sending(
                        b -> new TxnOffsetCommitRequestData()
                                .setTransactionalId(OPEN_TRANSACTION)
                                .setProducerId(b.producerId())
                                .setGroupId(GROUP)
                                .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                                        .setName(TOPIC)
                                        .setTopicId(b.id(TOPIC))
                                        .setPartitions(List.of(new TxnOffsetCommitRequestPartition())))),
                        write,
                        group(READ),
                        topic(READ)));
            // The epoch is wrong, so that the transaction stays open for the other cases.
            case END_TXN ->
                List.of(sending(
                        b -> new EndTxnRequestData()
                                .setTransactionalId(OPEN_TRANSACTION)
                                .setProducerId(b.producerId())
                                .setProducerEpoch((short) 9),
                        write));
            case WRITE_TXN_MARKERS ->
                List.of(sending(
                        b -> new WriteTxnMarkersRequestData()
                                .setMarkers(List.of(new WritableTxnMarker()
                                        .setTopics(List.of(new WritableTxnMarkerTopic()
                                                .setName("missing")
                                                .setPartitionIndexes(PARTITION_0))))),
                        cluster(ALTER)));
            case DESCRIBE_TRANSACTIONS ->
                List.of(
                        sending(
                                b -> describeTransactions(OPEN_TRANSACTION, OTHER_TRANSACTION),
                                transaction(DESCRIBE, OPEN_TRANSACTION)),
                        sending(
                                        b -> describeTransactions(OPEN_TRANSACTION),
                                        transaction(DESCRIBE, OPEN_TRANSACTION),
                                        topic(DESCRIBE))
                                .shows(TOPIC));
            case LIST_TRANSACTIONS ->
                List.of(sending(b -> new ListTransactionsRequestData(), transaction(DESCRIBE, OPEN_TRANSACTION))
                        .shows(OPEN_TRANSACTION));
            default -> cluster(api);
        };
    }

    private static List<AclCase> cluster(ApiKeys api) {
        return switch (api) {
            case DESCRIBE_CLUSTER ->
                List.of(
                        sending(b -> new DescribeClusterRequestData().setIncludeClusterAuthorizedOperations(true)),
                        sending(
                                        b -> new DescribeClusterRequestData()
                                                .setIncludeClusterAuthorizedOperations(true),
                                        cluster(DESCRIBE))
                                .shows("clusterAuthorizedOperations=256"));
            case DESCRIBE_QUORUM ->
                List.of(sending(
                        b -> DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION),
                        cluster(DESCRIBE)));
            case DESCRIBE_LOG_DIRS ->
                List.of(
                        sending(b -> new DescribeLogDirsRequestData(), cluster(DESCRIBE))
                                .from(3),
                        sending(
                                        b -> new DescribeLogDirsRequestData().setTopics(null),
                                        cluster(DESCRIBE),
                                        topic(DESCRIBE))
                                .shows(TOPIC));
            case ALTER_REPLICA_LOG_DIRS ->
                List.of(sending(
                        b -> {
                            var directory = new AlterReplicaLogDir().setPath("/nowhere");
                            directory
                                    .topics()
                                    .add(new AlterReplicaLogDirTopic()
                                            .setName(TOPIC)
                                            .setPartitions(PARTITION_0));
                            var request = new AlterReplicaLogDirsRequestData();
                            request.dirs().add(directory);
                            return request;
                        },
                        cluster(ALTER)));
            case ELECT_LEADERS ->
                List.of(
                        sending(
                                b -> {
                                    var request = new ElectLeadersRequestData();
                                    request.topicPartitions()
                                            .add(new ElectLeadersRequestData.TopicPartitions()
                                                    .setTopic(TOPIC)
                                                    .setPartitions(PARTITION_0));
                                    return request;
                                },
                                cluster(ALTER)),
                        sending(
                                        b -> new ElectLeadersRequestData().setTopicPartitions(null),
                                        cluster(ALTER),
                                        topic(DESCRIBE))
                                .shows(TOPIC));
            case ALTER_PARTITION_REASSIGNMENTS ->
                List.of(sending(
                        b -> new AlterPartitionReassignmentsRequestData()
                                .setTopics(List.of(new ReassignableTopic()
                                        .setName(TOPIC)
                                        .setPartitions(List.of(new ReassignablePartition())))),
                        cluster(ALTER)));
            case LIST_PARTITION_REASSIGNMENTS ->
                List.of(sending(b -> new ListPartitionReassignmentsRequestData(), cluster(DESCRIBE)));
            case UNREGISTER_BROKER ->
                List.of(sending(b -> new UnregisterBrokerRequestData().setBrokerId(99), cluster(ALTER)));
            case UNREGISTER_CONTROLLER ->
                List.of(sending(b -> new UnregisterControllerRequestData().setControllerId(99), cluster(ALTER)));
            case UPDATE_FEATURES -> List.of(sending(b -> new UpdateFeaturesRequestData(), cluster(ALTER)));
            case ADD_RAFT_VOTER ->
                List.of(sending(b -> new AddRaftVoterRequestData().setClusterId("another"), cluster(ALTER)));
            case REMOVE_RAFT_VOTER ->
                List.of(sending(b -> new RemoveRaftVoterRequestData().setClusterId("another"), cluster(ALTER)));
            case DESCRIBE_ACLS -> List.of(sending(b -> describeAcls(AclBindingFilter.ANY), cluster(DESCRIBE)));
            case CREATE_ACLS ->
                List.of(sending(b -> createAcls(List.of(topic(READ).allow("friend"))), cluster(ALTER)));
            case DELETE_ACLS ->
                List.of(sending(b -> deleteAcls(topic(READ).allow("friend").toFilter()), cluster(ALTER)));
            case DESCRIBE_USER_SCRAM_CREDENTIALS ->
                List.of(sending(
                        b -> new DescribeUserScramCredentialsRequestData()
                                .setUsers(List.of(new UserName().setName("friend"))),
                        cluster(DESCRIBE)));
            case ALTER_USER_SCRAM_CREDENTIALS ->
                List.of(sending(
                        b -> new AlterUserScramCredentialsRequestData().setUpsertions(List.of(upsertion("friend"))),
                        cluster(ALTER)));
            case DESCRIBE_CLIENT_QUOTAS ->
                List.of(sending(b -> new DescribeClientQuotasRequestData(), cluster(DESCRIBE_CONFIGS)));
            case ALTER_CLIENT_QUOTAS ->
                List.of(sending(b -> alterQuota("user", "friend", "producer_byte_rate", 1e6), cluster(ALTER_CONFIGS)));
            default -> throw new AssertionError(api + " is served, but no case says what it needs");
        };
    }

    private static List<AclCase> configs(AclOperation operation, Function<List<ConfigResource>, ApiMessage> request) {
        return List.of(
                sending(
                        b -> request.apply(topics(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))),
                        topic(operation)),
                sending(
                                b -> request.apply(List.of(new ConfigResource(ConfigResource.Type.GROUP, GROUP))),
                                group(operation))
                        .named("of a group"),
                sending(
                                b -> request.apply(List.of(new ConfigResource(ConfigResource.Type.BROKER, "1"))),
                                cluster(operation))
                        .named("of a broker"));
    }

    private static ApiMessage alterConfigs(List<ConfigResource> resources) {
        var request = new IncrementalAlterConfigsRequestData();
        for (ConfigResource resource : resources) {
            var entry = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                    .setResourceType(resource.type().id())
                    .setResourceName(resource.name());
            if (resource.type() == ConfigResource.Type.TOPIC) {
                entry.configs()
                        .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                                .setName("retention.ms")
                                .setValue("86400000"));
            }
            request.resources().add(entry);
        }
        return request;
    }

    private static <T> List<T> topics(Function<String, T> entry) {
        return Stream.of(TOPIC, OTHER_TOPIC).map(entry).toList();
    }

    static Need topic(AclOperation operation) {
        return topic(operation, TOPIC);
    }

    static Need topic(AclOperation operation, String name) {
        return new Need(operation, ResourceType.TOPIC, name);
    }

    private static Need group(AclOperation operation) {
        return group(operation, GROUP);
    }

    static Need group(AclOperation operation, String name) {
        return new Need(operation, ResourceType.GROUP, name);
    }

    private static Need transaction(AclOperation operation) {
        return transaction(operation, TRANSACTION);
    }

    static Need transaction(AclOperation operation, String name) {
        return new Need(operation, ResourceType.TRANSACTIONAL_ID, name);
    }

    private static Need cluster(AclOperation operation) {
        return new Need(operation, ResourceType.CLUSTER, "kafka-cluster");
    }
}
