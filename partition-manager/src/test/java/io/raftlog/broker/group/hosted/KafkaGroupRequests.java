package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.transaction.TransactionChanges;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopicCollection;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** Base class for tests that send Kafka group requests to a coordinator in virtual time. */
abstract class KafkaGroupRequests {
    static final short BY_NAME = 9;
    static final short BY_ID = 10;

    /**
     * The last JoinGroup version in which a new member joins in one step. Later versions first return a member id
     * (KIP-394).
     */
    private static final short WITHOUT_KNOWN_MEMBER = 3;

    SimulatedGroups groups = new SimulatedGroups(1);
    KafkaGroups kafka = new KafkaGroups(groups.coordinator(), groups.log.images);

    void failOver() {
        groups.failOver(Integer.MAX_VALUE, true);
        groups.settle();
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
    }

    void beginTransaction(long producer) {
        if (groups.log.images.transactions().find("t" + producer).isEmpty()) {
            groups.log.apply(TransactionChanges.begin("t" + producer, 60_000, producer, -1, (short) -1, 0));
        }
        groups.log.apply(TransactionChanges.enlist("t" + producer, producer, (short) 0, Set.of(), true, 0));
    }

    void end(long producer, boolean commits) {
        groups.log.apply(TransactionChanges.decide("t" + producer, producer, (short) 0, commits, 0));
        groups.await(groups.coordinator().endTransaction(producer, (short) 0, commits));
        long number = groups.log
                .images
                .transactions()
                .find("t" + producer)
                .orElseThrow()
                .number();
        groups.log.apply(TransactionChanges.finished("t" + producer, number, Set.of(), true));
    }

    Errors commitInTransaction(long producer, long offset) {
        return commitInTransaction(producer, 0, offset);
    }

    Errors commitInTransaction(long producer, int partition, long offset) {
        return commitInTransaction((short) 3, producer, partition, offset);
    }

    Errors commitInTransaction(short version, long producer, int partition, long offset) {
        return commitInTransaction(version, producer, partition, offset, () -> Errors.NONE);
    }

    /** @param verification returns the transaction coordinator's verdict on the producer */
    Errors commitInTransaction(
            short version, long producer, int partition, long offset, Supplier<Errors> verification) {
        var response = groups.await(kafka.commitInTransaction(
                context(ApiKeys.TXN_OFFSET_COMMIT, version),
                new TxnOffsetCommitRequestData()
                        .setTransactionalId("t" + producer)
                        .setGroupId(GROUP)
                        .setProducerId(producer)
                        .setProducerEpoch((short) 0)
                        .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                                .setName(TOPIC)
                                .setPartitions(List.of(new TxnOffsetCommitRequestPartition()
                                        .setPartitionIndex(partition)
                                        .setCommittedOffset(offset))))),
                topic -> Errors.NONE,
                () -> CompletableFuture.completedFuture(verification.get())));
        return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
    }

    /** The error of an offset fetch that requires stable offsets. */
    Errors errorOfOffset() {
        return Errors.forCode(offset(true).errorCode());
    }

    private OffsetFetchResponsePartitions offset(boolean stable) {
        return offsets(stable).topics().get(0).partitions().get(0);
    }

    OffsetFetchResponseGroup offsets(boolean stable) {
        var request = new OffsetFetchRequestGroup()
                .setGroupId(GROUP)
                .setTopics(List.of(new OffsetFetchRequestTopics().setName(TOPIC).setPartitionIndexes(List.of(0))));
        return groups.await(
                kafka.offsets(context(ApiKeys.OFFSET_FETCH, BY_NAME), request, stable, topic -> Errors.NONE));
    }

    void deleteOffset() {
        var topics = new OffsetDeleteRequestTopicCollection();
        topics.add(new OffsetDeleteRequestTopic()
                .setName(TOPIC)
                .setPartitions(List.of(new OffsetDeleteRequestPartition().setPartitionIndex(0))));
        var request = new OffsetDeleteRequestData().setGroupId(GROUP).setTopics(topics);
        var response = groups.await(
                kafka.deleteOffsets(context(ApiKeys.OFFSET_DELETE, (short) 0), request, topic -> Errors.NONE));
        assertThat(response.errorCode()).isEqualTo(Errors.NONE.code());
    }

    Errors join(String groupId) {
        return join(groupId, 5_000);
    }

    Errors join(String groupId, long waitMs) {
        var protocols = new JoinGroupRequestProtocolCollection();
        byte[] subscription = ConsumerProtocol.serializeSubscription(new Subscription(List.of(TOPIC)))
                .array();
        protocols.add(new JoinGroupRequestProtocol().setName("range").setMetadata(subscription));
        var joined = kafka.join(
                context(ApiKeys.JOIN_GROUP, WITHOUT_KNOWN_MEMBER),
                new JoinGroupRequestData()
                        .setGroupId(groupId)
                        .setProtocolType("consumer")
                        .setProtocols(protocols)
                        .setSessionTimeoutMs(10_000)
                        .setRebalanceTimeoutMs(10_000));
        groups.settle();
        groups.advance(waitMs);
        return Errors.forCode(groups.await(joined).errorCode());
    }

    Uuid id() {
        RegisteredTopic topic = groups.log.images.latest().topic(TOPIC).orElseThrow();
        return TopicsImage.uuid(topic.id());
    }

    Errors commit(short version, String name, Uuid topicId, int partition) {
        var request = new OffsetCommitRequestData()
                .setGroupId(GROUP)
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(name)
                        .setTopicId(topicId)
                        .setPartitions(List.of(new OffsetCommitRequestPartition()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(500)))));
        var response =
                groups.await(kafka.commit(context(ApiKeys.OFFSET_COMMIT, version), request, topic -> Errors.NONE));
        assertThat(response.topics()).hasSize(1);
        if (version == BY_ID) {
            assertThat(response.topics().get(0).topicId()).isEqualTo(topicId);
        } else {
            assertThat(response.topics().get(0).name()).isEqualTo(name);
        }
        return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
    }

    long committed() {
        OffsetFetchResponsePartitions offset = offset(false);
        assertThat(offset.errorCode()).isEqualTo(Errors.NONE.code());
        return offset.committedOffset();
    }

    static RequestContext context(ApiKeys api, short version) {
        return context(api, version, Caller.anonymous(InetAddress.getLoopbackAddress(), "connection"));
    }

    static RequestContext context(ApiKeys api, short version, Caller caller) {
        return new RequestContext(
                new RequestHeader(api, version, "client", 1),
                "connection",
                InetAddress.getLoopbackAddress(),
                new CallerPrincipal(caller),
                ListenerName.forSecurityProtocol(SecurityProtocol.PLAINTEXT),
                SecurityProtocol.PLAINTEXT,
                ClientInformation.EMPTY,
                false);
    }
}
