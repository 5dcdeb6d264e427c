package io.raftlog.kafka.oracle;

import io.raftlog.kafka.oracle.Connection.Call;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * One run of a scenario against one broker: its random choices, its connections, and the record of its requests.
 *
 * <p>The other broker's session has the same seed. So both send the same requests as long as the responses agree. A
 * scenario must not choose by ids, by the order of a response's elements, or by the clock.
 *
 * <p>Confined to one thread.
 */
final class Session implements AutoCloseable {
    /** An id that no topic has. */
    static final Uuid UNKNOWN_TOPIC_ID = new Uuid(7, 7);

    private static final int TIMEOUT_MS = 30_000;

    /** The broker of this session. Requests that are sent through it directly are not compared. */
    final Broker broker;

    final SplittableRandom random;

    /** A timestamp for records, a minute before the run and the same for both brokers. It is compared exactly. */
    final long pastMs;

    private final String prefix;
    private final Map<String, Connection> connections = new HashMap<>();
    private final List<Call<?>> calls = new ArrayList<>();

    Session(Broker broker, int run, long seed, long startMs) {
        this.broker = broker;
        this.prefix = prefix(run);
        this.random = new SplittableRandom(seed);
        this.pastMs = startMs - 60_000;
    }

    static String prefix(int run) {
        return "run" + run + "-";
    }

    /** A name for a topic, group or transaction that no other run uses. Listings leave out those of other runs. */
    String name(String suffix) {
        return prefix + suffix;
    }

    /** A random one of the choices, which may include null. */
    @SafeVarargs
    final <T> T anyOf(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** The usual value four times out of five, else one of the edge values. */
    @SafeVarargs
    final <T> T mostly(T usual, T... edges) {
        return oneIn(5) ? anyOf(Arrays.asList(edges)) : usual;
    }

    boolean oneIn(int chances) {
        return random.nextInt(chances) == 0;
    }

    /** A random number from {@code min} to {@code max}, both inclusive. */
    int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    /** A mutable list of {@code min} to {@code max} elements. */
    <T> List<T> listOf(int min, int max, Supplier<T> element) {
        return Stream.generate(element).limit(between(min, max)).collect(Collectors.toCollection(ArrayList::new));
    }

    /** Any version that Kafka serves. */
    short version(ApiKeys api) {
        return (short) between(api.oldestVersion(), api.latestVersion(false));
    }

    /** Sends a request in any version. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // See Connection.send.
    <R extends ApiMessage> R send(ApiMessage request) {
        return send(request, version(ApiKeys.forId(request.apiKey())));
    }

    /** Sends a request on the connection {@code main}, and waits for the response and for the request's effects. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // See Connection.send.
    <R extends ApiMessage> R send(ApiMessage request, int version) {
        R response = connection("main").send(request, version);
        broker.awaitEffects(request);
        return response;
    }

    /** Repeats a request that changes nothing until its response is as wanted, and then sends it to be compared. */
    <R extends ApiMessage> R sendWhen(ApiMessage request, int version, Predicate<R> wanted) {
        Broker.await(request.toString(), () -> wanted.test(broker.send(request, version)));
        return send(request, version);
    }

    /**
     * A named connection, for pipelined requests and for requests that wait for each other. All requests on it are
     * compared.
     */
    Connection connection(String name) {
        return connections.computeIfAbsent(name, unused -> new Connection(broker.address, calls::add));
    }

    /** Restarts the broker, which takes seconds. All partitions have a new leader epoch afterwards. */
    void restart() {
        calls.forEach(Call::get);
        close();
        broker.restartProcess();
        broker.awaitReady();
    }

    /** Creates the topic {@code name(suffix)} and returns that name. */
    String createTopic(String suffix, int partitions, Map<String, String> config) {
        var topic = new CreatableTopic()
                .setName(name(suffix))
                .setNumPartitions(partitions)
                .setReplicationFactor((short) 1);
        config.forEach((key, value) ->
                topic.configs().add(new CreatableTopicConfig().setName(key).setValue(value)));
        var request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
        request.topics().add(topic);
        // Use version 4: later versions return all settings, which another scenario compares.
        send(request, 4);
        describe(topic.name());
        return topic.name();
    }

    /** Compares a topic's metadata. Its id and its current leader epochs are aliased from here on. */
    void describe(String topic) {
        var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
        send(request.setTopics(List.of(new MetadataRequestTopic().setName(topic))), 12);
    }

    void deleteTopic(String topic) {
        send(new DeleteTopicsRequestData().setTopicNames(List.of(topic)).setTimeoutMs(TIMEOUT_MS), 5);
    }

    /** The topic's id at this broker, or {@link #UNKNOWN_TOPIC_ID}. */
    Uuid topicId(String topic) {
        return metadata(topic).map(MetadataResponseTopic::topicId).orElse(UNKNOWN_TOPIC_ID);
    }

    /** The partition's leader epoch at this broker, or -1. Kafka begins with 0, raftlog with 1. */
    int leaderEpoch(String topic, int partition) {
        return metadata(topic).stream()
                .flatMap(found -> found.partitions().stream())
                .filter(each -> each.partitionIndex() == partition)
                .mapToInt(each -> each.leaderEpoch())
                .findAny()
                .orElse(-1);
    }

    private Optional<MetadataResponseTopic> metadata(String topic) {
        return broker.topics().stream()
                .filter(each -> each.name().equals(topic))
                .findAny();
    }

    /** All requests so far, in the order in which they were queued. */
    List<Call<?>> calls() {
        return calls;
    }

    @Override
    public void close() {
        connections.values().forEach(Connection::close);
    }
}
