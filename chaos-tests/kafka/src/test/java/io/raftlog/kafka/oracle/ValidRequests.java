package io.raftlog.kafka.oracle;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.utils.Utils;

/** Builds requests for a {@link SecuredBroker} that are valid in any version. They use partition 0 of each topic. */
final class ValidRequests {
    private static final int TIMEOUT_MS = 30_000;

    /** The timeout of sessions and transactions, which must outlast a test. */
    static final int LIFETIME_MS = 900_000;

    private ValidRequests() {}

    static SimpleRecord record() {
        return new SimpleRecord(System.currentTimeMillis(), Batches.bytes("value"));
    }

    static ProduceRequestData produce(SecuredBroker broker, MemoryRecords records, String... topics) {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(TIMEOUT_MS);
        for (String topic : topics) {
            request.topicData()
                    .add(new TopicProduceData()
                            .setName(topic)
                            .setTopicId(broker.id(topic))
                            .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
        }
        return request;
    }

    static FetchRequestData fetch(SecuredBroker broker, String... topics) {
        return new FetchRequestData()
                .setTopics(Stream.of(topics)
                        .map(topic -> new FetchTopic()
                                .setTopic(topic)
                                .setTopicId(broker.id(topic))
                                .setPartitions(List.of(
                                        new FetchPartition().setFetchOffset(1).setPartitionMaxBytes(1 << 20))))
                        .toList());
    }

    static ListOffsetsRequestData listOffsets(String... topics) {
        return new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(Stream.of(topics)
                        .map(topic -> new ListOffsetsTopic()
                                .setName(topic)
                                .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(-1))))
                        .toList());
    }

    /** @param topics null for all topics */
    static MetadataRequestData metadata(List<MetadataRequestData.MetadataRequestTopic> topics) {
        return new MetadataRequestData()
                .setTopics(topics)
                .setAllowAutoTopicCreation(false)
                .setIncludeTopicAuthorizedOperations(true)
                .setIncludeClusterAuthorizedOperations(true);
    }

    static CreateTopicsRequestData createTopics(String... names) {
        var request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
        for (String name : names) {
            request.topics()
                    .add(new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1));
        }
        return request;
    }

    static DeleteTopicsRequestData deleteById(SecuredBroker broker, String topic) {
        return new DeleteTopicsRequestData()
                .setTimeoutMs(TIMEOUT_MS)
                .setTopics(List.of(new DeleteTopicState().setTopicId(broker.id(topic))));
    }

    static SaslHandshakeRequestData handshake(String mechanism) {
        return new SaslHandshakeRequestData().setMechanism(mechanism);
    }

    static SaslAuthenticateRequestData plain(String user, String password) {
        return new SaslAuthenticateRequestData().setAuthBytes(Batches.bytes("\0" + user + "\0" + password));
    }

    static JoinGroupRequestData join(String group) {
        return join(group, SecuredBroker.TOPIC);
    }

    static JoinGroupRequestData join(String group, String... topics) {
        var request = new JoinGroupRequestData()
                .setGroupId(group)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(LIFETIME_MS)
                .setRebalanceTimeoutMs(LIFETIME_MS);
        request.protocols()
                .add(new JoinGroupRequestProtocol()
                        .setName("range")
                        .setMetadata(Utils.toArray(
                                ConsumerProtocol.serializeSubscription(new Subscription(List.of(topics))))));
        return request;
    }

    /** The leader assigns the partitions to itself. */
    static SyncGroupRequestData sync(String group, JoinGroupResponseData joined, TopicPartition... partitions) {
        return new SyncGroupRequestData()
                .setGroupId(group)
                .setMemberId(joined.memberId())
                .setGenerationId(joined.generationId())
                .setProtocolType(joined.protocolType())
                .setProtocolName(joined.protocolName())
                .setAssignments(List.of(new SyncGroupRequestAssignment()
                        .setMemberId(joined.memberId())
                        .setAssignment(Utils.toArray(
                                ConsumerProtocol.serializeAssignment(new Assignment(List.of(partitions)))))));
    }

    /** The heartbeat lacks only a subscription. */
    static ConsumerGroupHeartbeatRequestData consumerJoin(String group) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("member")
                .setRebalanceTimeoutMs(LIFETIME_MS)
                .setTopicPartitions(List.of());
    }

    static StreamsGroupHeartbeatRequestData streamsJoin(String group, String source) {
        return new StreamsGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("member")
                .setProcessId("process")
                .setRebalanceTimeoutMs(LIFETIME_MS)
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of())
                .setTopology(new Topology()
                        .setSubtopologies(
                                List.of(new Subtopology().setSubtopologyId("0").setSourceTopics(List.of(source)))));
    }

    static OffsetCommitRequestData commit(SecuredBroker broker, long offset, String... topics) {
        return new OffsetCommitRequestData()
                .setGroupId(SecuredBroker.GROUP)
                .setTopics(Stream.of(topics)
                        .map(topic -> new OffsetCommitRequestTopic()
                                .setName(topic)
                                .setTopicId(broker.id(topic))
                                .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(offset))))
                        .toList());
    }

    static OffsetFetchRequestData allOffsets() {
        return new OffsetFetchRequestData()
                .setGroupId(SecuredBroker.GROUP)
                .setTopics(null)
                .setGroups(List.of(new OffsetFetchRequestGroup()
                        .setGroupId(SecuredBroker.GROUP)
                        .setTopics(null)));
    }

    static InitProducerIdRequestData initProducer(String transactionalId) {
        return new InitProducerIdRequestData()
                .setTransactionalId(transactionalId)
                .setTransactionTimeoutMs(LIFETIME_MS);
    }

    static AddPartitionsToTxnRequestData addPartitions(SecuredBroker broker, String... topics) {
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(SecuredBroker.OPEN_TRANSACTION)
                .setV3AndBelowProducerId(broker.producerId());
        for (String topic : topics) {
            request.v3AndBelowTopics()
                    .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
        }
        return request;
    }

    static DescribeTransactionsRequestData describeTransactions(String... ids) {
        return new DescribeTransactionsRequestData().setTransactionalIds(List.of(ids));
    }

    static DescribeAclsRequestData describeAcls(AclBindingFilter filter) {
        return new DescribeAclsRequest.Builder(filter).build().data();
    }

    static CreateAclsRequestData createAcls(List<AclBinding> acls) {
        return new CreateAclsRequestData()
                .setCreations(acls.stream().map(CreateAclsRequest::aclCreation).toList());
    }

    static DeleteAclsRequestData deleteAcls(AclBindingFilter... filters) {
        return new DeleteAclsRequestData()
                .setFilters(Stream.of(filters)
                        .map(DeleteAclsRequest::deleteAclsFilter)
                        .toList());
    }

    static AlterUserScramCredentialsRequestData.ScramCredentialUpsertion upsertion(String user) {
        return new AlterUserScramCredentialsRequestData.ScramCredentialUpsertion()
                .setName(user)
                .setMechanism((byte) 1)
                .setIterations(4_096)
                .setSalt(new byte[16])
                .setSaltedPassword(new byte[32]);
    }

    static AlterClientQuotasRequestData alterQuota(String type, String name, String key, double value) {
        return new AlterClientQuotasRequestData()
                .setEntries(List.of(new EntryData()
                        .setEntity(List.of(new EntityData().setEntityType(type).setEntityName(name)))
                        .setOps(List.of(new OpData().setKey(key).setValue(value)))));
    }
}
