package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.MemoryNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * Checks, using Kafka's own {@link FetchSessionHandler}, that incremental fetches yield the same results as full
 * fetches.
 */
class FetchSessionProperties {
    private static final int STEPS = 150;
    private static final int MAX_PARTITIONS = 20;
    private static final Map<String, Uuid> IDS = Map.of("a", new Uuid(0, 1), "b", new Uuid(0, 2), "c", new Uuid(0, 3));
    /** The last version that identifies topics by name. */
    private static final short BY_NAME = 12;

    private long now;
    private final FetchSessions sessions = new FetchSessions(MAX_PARTITIONS, new Random(1), () -> now);

    /** The state of a partition on the node. */
    private record State(long start, long end, short error) {
        PartitionData response(int partition, long position) {
            return new PartitionData()
                    .setPartitionIndex(partition)
                    .setErrorCode(error)
                    .setLogStartOffset(start)
                    .setHighWatermark(end)
                    .setLastStableOffset(end)
                    .setRecords(
                            hasRecords(position)
                                    ? MemoryRecords.readableRecords(MemoryNode.batch(1))
                                    : MemoryRecords.EMPTY);
        }

        boolean hasRecords(long position) {
            return error == Errors.NONE.code() && position < end;
        }

        static State of(PartitionData response) {
            return new State(response.logStartOffset(), response.highWatermark(), response.errorCode());
        }
    }

    private final class Client {
        final FetchSessionHandler handler = new FetchSessionHandler(new LogContext(), 1);
        final Map<TopicPartition, Long> positions = new HashMap<>();
        final Map<TopicPartition, State> received = new HashMap<>();
        boolean knowsIds = true;
        /** How many partitions the last request and its response named. */
        int requestedPartitions;

        int returnedPartitions;

        /** @return false if the node refused the request */
        boolean fetch(Map<TopicPartition, State> node, boolean responseIsLost) {
            FetchSessionHandler.Builder builder = handler.newBuilder();
            positions.forEach((partition, position) -> builder.add(
                    partition,
                    new FetchRequest.PartitionData(
                            knowsIds ? IDS.get(partition.topic()) : Uuid.ZERO_UUID,
                            position,
                            -1,
                            1_000,
                            Optional.empty())));
            FetchSessionHandler.FetchRequestData built = builder.build();
            short version = built.canUseTopicIds() ? ApiKeys.FETCH.latestVersion() : BY_NAME;
            FetchRequest request = FetchRequest.Builder.forConsumer(version, 0, 1, built.toSend())
                    .metadata(built.metadata())
                    .removed(built.toForget())
                    .replaced(built.toReplace())
                    .build(version);
            requestedPartitions = built.toSend().size();

            // Serialize and parse the request, so that it loses the fields that this version lacks.
            FetchSessions.Lookup lookup = sessions.begin(
                    Caller.ANONYMOUS,
                    FetchRequest.parse(request.serialize(), version).data(),
                    version > BY_NAME);
            if (lookup instanceof FetchSessions.Refused refused) {
                assertThat(refused.error())
                        .isIn(Errors.FETCH_SESSION_ID_NOT_FOUND, Errors.FETCH_SESSION_TOPIC_ID_ERROR);
                handler.handleResponse(
                        FetchResponse.of(new FetchResponseData()
                                .setErrorCode(refused.error().code())),
                        version);
                return false;
            }
            FetchSession session = (FetchSession) lookup;
            FetchResponseData response = response(session.topics(), node);
            session.removeUnchanged(response.responses());
            response.setSessionId(sessions.idOf(session));
            if (responseIsLost) {
                handler.handleError(DisconnectException.INSTANCE);
            } else {
                assertThat(handler.handleResponse(FetchResponse.of(response), version))
                        .isTrue();
                learn(response, node);
            }
            return true;
        }

        private FetchResponseData response(List<FetchTopic> topics, Map<TopicPartition, State> node) {
            Map<TopicPartition, Long> understood = new HashMap<>();
            FetchResponseData response = new FetchResponseData();
            for (FetchTopic topic : topics) {
                List<PartitionData> partitions = new ArrayList<>();
                for (FetchPartition partition : topic.partitions()) {
                    TopicPartition name =
                            new TopicPartition(nameOf(topic.topic(), topic.topicId()), partition.partition());
                    understood.put(name, partition.fetchOffset());
                    partitions.add(of(name, node).response(partition.partition(), partition.fetchOffset()));
                }
                response.responses()
                        .add(new FetchableTopicResponse()
                                .setTopic(topic.topic())
                                .setTopicId(topic.topicId())
                                .setPartitions(partitions));
            }
            assertThat(understood).isEqualTo(positions);
            return response;
        }

        private void learn(FetchResponseData response, Map<TopicPartition, State> node) {
            Set<TopicPartition> withRecords = new HashSet<>();
            returnedPartitions = 0;
            for (FetchableTopicResponse topic : response.responses()) {
                for (PartitionData data : topic.partitions()) {
                    TopicPartition name =
                            new TopicPartition(nameOf(topic.topic(), topic.topicId()), data.partitionIndex());
                    received.put(name, State.of(data));
                    returnedPartitions++;
                    if (data.records().sizeInBytes() > 0) {
                        withRecords.add(name);
                    }
                }
            }
            positions.forEach((partition, position) -> {
                assertThat(received.get(partition)).isEqualTo(of(partition, node));
                assertThat(withRecords.contains(partition))
                        .isEqualTo(of(partition, node).hasRecords(position));
            });
            withRecords.forEach(partition -> positions.merge(partition, 1L, Long::sum));
        }
    }

    private static String nameOf(String name, Uuid id) {
        return name.isEmpty()
                ? IDS.entrySet().stream()
                        .filter(topic -> topic.getValue().equals(id))
                        .findFirst()
                        .orElseThrow()
                        .getKey()
                : name;
    }

    private static State of(TopicPartition partition, Map<TopicPartition, State> node) {
        return Objects.requireNonNull(node.get(partition));
    }

    private static Map<TopicPartition, State> emptyNode() {
        Map<TopicPartition, State> node = new HashMap<>();
        for (String topic : IDS.keySet()) {
            for (int partition = 0; partition < 4; partition++) {
                node.put(new TopicPartition(topic, partition), new State(0, 0, Errors.NONE.code()));
            }
        }
        return node;
    }

    @Property
    void incrementalFetchesMatchFullFetches(@ForAll long seed) {
        Random random = new Random(seed);
        Map<TopicPartition, State> node = emptyNode();
        List<TopicPartition> all = List.copyOf(node.keySet());
        List<Client> clients = List.of(new Client(), new Client(), new Client());

        for (int step = 0; step < STEPS; step++) {
            Client client = clients.get(random.nextInt(clients.size()));
            TopicPartition one = all.get(random.nextInt(all.size()));
            State state = of(one, node);
            switch (random.nextInt(12)) {
                case 0, 1 -> node.put(one, new State(state.start(), state.end() + 1, state.error()));
                case 2 -> node.put(one, new State(state.end(), state.end(), state.error()));
                case 3 ->
                    node.put(
                            one,
                            new State(
                                    state.start(),
                                    state.end(),
                                    (random.nextBoolean() ? Errors.NONE : Errors.NOT_LEADER_OR_FOLLOWER).code()));
                case 4, 5 -> client.positions.put(one, (long) random.nextInt(5));
                case 6 -> client.positions.remove(one);
                case 7 -> client.knowsIds = random.nextInt(4) > 0;
                case 8 -> now += random.nextLong(2 * FetchSessions.EVICTION_TIME.toNanos());
                default -> {
                    if (!client.positions.isEmpty() && !client.fetch(node, random.nextInt(10) == 0)) {
                        assertThat(client.fetch(node, false))
                                .as("with a new session")
                                .isTrue();
                    }
                }
            }
        }
    }

    @Example
    void unchangedPartitionsAreSentOnlyOnce() {
        Map<TopicPartition, State> node = emptyNode();
        Client client = new Client();
        node.keySet().forEach(partition -> client.positions.put(partition, 0L));
        client.fetch(node, false);
        int first = client.requestedPartitions + client.returnedPartitions;

        client.fetch(node, false);
        int quiet = client.requestedPartitions + client.returnedPartitions;
        node.put(new TopicPartition("b", 3), new State(0, 1, Errors.NONE.code()));
        client.fetch(node, false);

        assertThat(first).isEqualTo(2 * node.size());
        assertThat(quiet).isZero();
        assertThat(client.requestedPartitions).isZero();
        assertThat(client.returnedPartitions).isEqualTo(1);
    }

    @Example
    void aPreferredReadReplicaIsSentEvenIfNothingElseHasChanged() {
        var session = new FetchSession(1, false);
        session.update(next(0, 0)
                .setTopics(List.of(new FetchTopic().setTopic("a").setPartitions(List.of(new FetchPartition())))));
        session.removeUnchanged(response(session.topics().get(0), -1));

        List<FetchableTopicResponse> unchanged = response(session.topics().get(0), -1);
        List<FetchableTopicResponse> redirect = response(session.topics().get(0), 2);
        session.removeUnchanged(unchanged);
        session.removeUnchanged(redirect);

        assertThat(unchanged).isEmpty();
        assertThat(redirect).hasSize(1);
    }

    private static List<FetchableTopicResponse> response(FetchTopic topic, int preferredReadReplica) {
        PartitionData data = new State(0, 0, Errors.NONE.code()).response(0, 0);
        return new ArrayList<>(List.of(new FetchableTopicResponse()
                .setTopic(topic.topic())
                .setPartitions(new ArrayList<>(List.of(data.setPreferredReadReplica(preferredReadReplica))))));
    }

    @Example
    void aFullCacheAdmitsANewSessionOnlyByEvictingAnIdleOne() {
        Map<TopicPartition, State> node = emptyNode();
        List<Client> clients = List.of(new Client(), new Client());
        for (Client client : clients) {
            node.keySet().forEach(partition -> client.positions.put(partition, 0L));
            client.fetch(node, false);
        }
        int beforeItsTime = clients.get(1).handler.sessionId();

        now += FetchSessions.EVICTION_TIME.toNanos() + 1;
        clients.get(1).fetch(node, false);

        assertThat(clients.get(0).handler.sessionId()).isNotZero();
        assertThat(beforeItsTime).isZero();
        assertThat(clients.get(1).handler.sessionId()).isNotZero();
        assertThat(clients.get(0).fetch(node, false)).isFalse();
    }

    @Example
    void aRequestWithAWrongSessionEpochIsRefused() {
        FetchRequestData first = new FetchRequestData()
                .setSessionEpoch(0)
                .setTopics(List.of(new FetchTopic().setTopic("a").setPartitions(List.of(new FetchPartition()))));
        int id = sessions.idOf((FetchSession) sessions.begin(Caller.ANONYMOUS, first, false));

        assertThat(sessions.begin(Caller.ANONYMOUS, next(id, 2), false))
                .isEqualTo(new FetchSessions.Refused(Errors.INVALID_FETCH_SESSION_EPOCH));
        assertThat(sessions.begin(Caller.ANONYMOUS, next(id, 1), true))
                .isEqualTo(new FetchSessions.Refused(Errors.FETCH_SESSION_TOPIC_ID_ERROR));
        assertThat(sessions.begin(Caller.ANONYMOUS, next(id, 1), false)).isInstanceOf(FetchSession.class);
        assertThat(sessions.begin(Caller.ANONYMOUS, next(id, 1), false))
                .isEqualTo(new FetchSessions.Refused(Errors.INVALID_FETCH_SESSION_EPOCH));
        assertThat(sessions.begin(Caller.ANONYMOUS, next(id, -1), false)).isInstanceOf(FetchSession.class);
        assertThat(sessions.begin(Caller.ANONYMOUS, next(id, 2), false))
                .isEqualTo(new FetchSessions.Refused(Errors.FETCH_SESSION_ID_NOT_FOUND));
    }

    @Example
    void aNameThatNoTopicCanHaveCountsByItsLength() {
        FetchRequestData request = next(0, 0)
                .setTopics(List.of(
                        new FetchTopic().setTopic("x".repeat(30_000)).setPartitions(List.of(new FetchPartition()))));

        assertThat(sessions.idOf((FetchSession) sessions.begin(Caller.ANONYMOUS, request, false)))
                .isZero();
    }

    private static FetchRequestData next(int session, int epoch) {
        return new FetchRequestData().setSessionId(session).setSessionEpoch(epoch);
    }
}
