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
 * One run of a scenario against one broker. It holds the random generator and the connections, and records all
 * requests.
 *
 * <p>The sessions of both brokers have the same seed, so they send the same requests as long as the responses agree.
 * For this to hold, a scenario's control flow must not depend on ids, on the order of response elements, or on the
 * time.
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

    /**
     * The base timestamp for records: one minute before the run. It is the same for both brokers, so it can be compared
     * literally.
     */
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

    /**
     * Returns a name for a topic, group or transaction that is unique to this run. Names from other runs are filtered
     * out of responses.
     */
    String name(String suffix) {
        return prefix + suffix;
    }

    /** Returns one of the choices at random. The choices may include null. */
    @SafeVarargs
    final <T> T anyOf(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns {@code usual} with a probability of 80%, and otherwise a random edge case. */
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

    /** Returns a random version of the API that Kafka supports. */
    short version(ApiKeys api) {
        return (short) between(api.oldestVersion(), api.latestVersion(false));
    }

    /** Sends a request in a random version. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // The response type cannot be inferred; see Connection.send.
    <R extends ApiMessage> R send(ApiMessage request) {
        return send(request, version(ApiKeys.forId(request.apiKey())));
    }

    /** Sends a request on the connection {@code main}, and waits for the response and for the request's effects. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // The response type cannot be inferred; see Connection.send.
    <R extends ApiMessage> R send(ApiMessage request, int version) {
        R response = connection("main").send(request, version);
        broker.awaitEffects(request);
        return response;
    }

    /**
     * Polls with a read-only request until the response satisfies {@code wanted}. Then sends the request once more, and
     * records only that exchange for the comparison.
     */
    <R extends ApiMessage> R sendWhen(ApiMessage request, int version, Predicate<R> wanted) {
        Broker.await(request.toString(), () -> wanted.test(broker.send(request, version)));
        return send(request, version);
    }

    /**
     * Returns the connection with this name, creating it if needed. Scenarios use extra connections for pipelined and
     * blocking requests. All requests on them are compared.
     */
    Connection connection(String name) {
        return connections.computeIfAbsent(name, _ -> new Connection(broker.address, calls::add));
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

    /** Sends a Metadata request for the topic, which also assigns aliases to its id and its current leader epochs. */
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

    /**
     * Returns the partition's leader epoch on this broker, or -1 if it is unknown. The first epoch is 0 in Kafka and 1
     * in raftlog.
     */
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
