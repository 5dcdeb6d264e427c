package io.raftlog.kafka.oracle;

import io.raftlog.kafka.KafkaBroker;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.net.SocketFactory;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.awaitility.Awaitility;

/**
 * One of the two brokers that are compared: Kafka or raftlog. Both complete some work asynchronously after they have
 * responded. This class waits for that work, using requests that are not compared, so that scenarios are free of races.
 *
 * <p>Confined to one thread at a time.
 */
abstract class Broker implements AutoCloseable {
    private static final int TIMEOUT_MS = (int) Connection.TIMEOUT.toMillis();
    private static final byte TOPIC_RESOURCE = 2;

    /**
     * The name of the topic, group and transactional id that this class uses internally. It has the prefix of run 0, so
     * it is filtered out of the responses that are compared.
     */
    private static final String OWN_NAME = Session.prefix(0) + "oracle";

    static final Map<String, String> KAFKA_SETTINGS = Map.ofEntries(
            Map.entry("transaction.max.timeout.ms", "3600000"),
            // Effectively disable retention, because it would make the scenarios nondeterministic.
            Map.entry("offsets.retention.check.interval.ms", "86400000"),
            Map.entry("log.retention.check.interval.ms", "86400000"),
            Map.entry("log.initial.task.delay.ms", "86400000"));

    final String address;
    final Connection control;

    private Broker(String address, SocketFactory sockets) {
        this.address = address;
        this.control = new Connection(address, sockets, call -> {});
    }

    static Broker kafka(Path directory) throws IOException {
        return kafka(new KafkaBroker(directory, KAFKA_SETTINGS));
    }

    static Broker kafka(KafkaBroker kafka) {
        return new Broker(kafka.address(), SocketFactory.getDefault()) {
            private long barriers;

            @Override
            void restartProcess() {
                kafka.restart();
            }

            // Kafka's controller responds before the broker has applied a change, and the broker publishes new metadata
            // before it has acted on it. So this method makes two dummy changes (barriers) in turn. Once the second is
            // visible, the broker has acted on all changes before the first.
            @Override
            void awaitMetadata() {
                barrier(++barriers);
                barrier(++barriers);
            }

            @Override
            public void close() {
                kafka.close();
            }
        };
    }

    static Broker raftlog(Path directory) {
        return raftlog(oneNode(directory), SocketFactory.getDefault());
    }

    /** Creates a cluster of one node, without starting it. Like the Kafka beside it, it has no tiered storage. */
    static LocalCluster oneNode(Path directory) {
        return LocalCluster.create(
                directory,
                LocalCluster.Layout.DEFAULT
                        .withNodes(1)
                        .withFirstPort(TestPorts.nextCluster())
                        .withConfig(Map.of(
                                "default.partitions", "1", "group.initial.rebalance.delay.ms", "0", "remote.url", "")));
    }

    /**
     * Starts the cluster.
     *
     * @param sockets connects as a user who may do everything
     */
    static Broker raftlog(LocalCluster cluster, SocketFactory sockets) {
        cluster.start(Duration.ofMinutes(3), ready -> {});
        return new Broker(cluster.kafkaServers(), sockets) {
            @Override
            void restartProcess() {
                cluster.restart(1, Duration.ofMinutes(3), ready -> {});
            }

            // Does not wait: a raftlog node applies a change before it responds, and the comparison checks this.
            @Override
            void awaitMetadata() {}

            @Override
            public void close() {
                cluster.end();
            }
        };
    }

    abstract void restartProcess();

    /** Blocks until the broker has applied all metadata changes that it has acknowledged. */
    abstract void awaitMetadata();

    @Override
    public abstract void close();

    /** Sends a request that is not compared. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // The response type cannot be inferred; see Connection.send.
    <R extends ApiMessage> R send(ApiMessage request, int version) {
        Connection.Call<R> call = control.queue(request, version);
        if (call.failure() != null) {
            throw new IllegalStateException(address + ", " + call.header.apiKey() + ": " + call.failure());
        }
        return call.get();
    }

    static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .atMost(Connection.TIMEOUT)
                .until(condition);
    }

    /** Blocks until all partitions have a leader, and the group and transaction coordinators are loaded. */
    void awaitReady() {
        control.close();
        await("the broker", () -> control.queue(new MetadataRequestData(), 1).failure() == null);
        var create = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
        create.topics()
                .add(new CreatableTopic().setName(OWN_NAME).setNumPartitions(1).setReplicationFactor((short) 1));
        await("a topic", () -> {
            send(create, 7);
            return topics().stream().anyMatch(topic -> topic.name().equals(OWN_NAME));
        });
        for (byte keyType = 0; keyType <= 1; keyType++) {
            var find = new FindCoordinatorRequestData().setKey(OWN_NAME).setKeyType(keyType);
            await(
                    "a coordinator",
                    () -> this.<FindCoordinatorResponseData>send(find, 3).errorCode() == 0);
        }
        awaitMetadata();
        await("leaders", () -> topics().stream().allMatch(this::isServed));
        await(
                "groups",
                () -> this.<ListGroupsResponseData>send(new ListGroupsRequestData(), 0)
                                .errorCode()
                        == 0);
        // Kafka allocates its first block of producer ids on demand, so trigger the allocation now.
        for (String id : Arrays.asList(OWN_NAME, null)) {
            var init = new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(TIMEOUT_MS);
            await(
                    "producer ids",
                    () -> this.<InitProducerIdResponseData>send(init, 4).errorCode() == 0);
        }
    }

    private boolean isServed(MetadataResponseTopic topic) {
        var requested = new ListOffsetsTopic().setName(topic.name());
        topic.partitions()
                .forEach(partition -> requested
                        .partitions()
                        .add(new ListOffsetsPartition()
                                .setPartitionIndex(partition.partitionIndex())
                                .setTimestamp(-1)));
        ListOffsetsResponseData offsets =
                send(new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(requested)), 7);
        return offsets.topics().stream()
                .flatMap(each -> each.partitions().stream())
                .allMatch(partition -> partition.errorCode() == 0);
    }

    /** Waits for the asynchronous effects of a request: transaction markers, or the propagation of metadata. */
    void awaitEffects(ApiMessage request) {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        if (api == ApiKeys.END_TXN || api == ApiKeys.INIT_PRODUCER_ID || api == ApiKeys.WRITE_TXN_MARKERS) {
            var ending = new ListTransactionsRequestData()
                    .setStateFilters(List.of("PrepareCommit", "PrepareAbort", "PrepareEpochFence"));
            await(
                    "markers",
                    () -> this.<ListTransactionsResponseData>send(ending, 0)
                            .transactionStates()
                            .isEmpty());
        } else if (api.forwardable) {
            awaitMetadata();
        }
    }

    /** Sets a topic setting to the given number, and waits until DescribeConfigs returns the new value. */
    void barrier(long number) {
        var setting = new AlterableConfig().setName("flush.ms").setValue(String.valueOf(number));
        var resource =
                new AlterConfigsResource().setResourceType(TOPIC_RESOURCE).setResourceName(OWN_NAME);
        resource.configs().add(setting);
        var alter = new IncrementalAlterConfigsRequestData();
        alter.resources().add(resource);
        send(alter, 1);
        var describe = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(TOPIC_RESOURCE)
                        .setResourceName(OWN_NAME)
                        .setConfigurationKeys(List.of(setting.name()))));
        await(
                "a barrier",
                () -> this.<DescribeConfigsResponseData>send(describe, 4).results().stream()
                        .flatMap(result -> result.configs().stream())
                        .anyMatch(shown -> setting.value().equals(shown.value())));
    }

    List<MetadataResponseTopic> topics() {
        var all = new MetadataRequestData().setTopics(null).setAllowAutoTopicCreation(false);
        return List.copyOf(this.<MetadataResponseData>send(all, 12).topics());
    }

    /** Deletes all topics that scenarios have created. */
    void deleteTopics() {
        List<String> names = topics().stream()
                .filter(topic -> !topic.isInternal() && !topic.name().equals(OWN_NAME))
                .map(MetadataResponseTopic::name)
                .toList();
        if (!names.isEmpty()) {
            send(new DeleteTopicsRequestData().setTopicNames(names).setTimeoutMs(TIMEOUT_MS), 5);
            awaitMetadata();
        }
    }
}
