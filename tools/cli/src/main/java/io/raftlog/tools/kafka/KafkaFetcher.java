package io.raftlog.tools.kafka;

import io.raftlog.tools.mirror.Fetcher;
import io.raftlog.tools.mirror.Span;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.Metadata.LeaderAndEpoch;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.internals.ClusterResourceListeners;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * Sends raw fetches to the leaders of a Kafka cluster. {@code KafkaConsumer} would hide the batches and their codec, but its
 * {@link NetworkClient} brings TLS, SASL and the negotiation of versions.
 *
 * <p>Confined to one thread, except for {@link #wakeup}.
 */
final class KafkaFetcher implements Fetcher {
    private static final int MAX_PARTITION_BYTES = 1 << 20;
    private static final int MAX_WAIT_MS = 250;
    private static final int SHORT_WAIT_MS = 10;

    /** The last version of Fetch that names topics. Brokers before 3.1 have no later one, and those before 2.8 no topic ids. */
    private static final short LAST_VERSION_WITH_NAMES = 12;

    private static final Duration METADATA_MAX_AGE = Duration.ofMinutes(1);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);
    private static final Duration MAX_RETRY_BACKOFF = Duration.ofSeconds(1);

    private final LogContext log = new LogContext();
    private final Metrics metrics = new Metrics();
    private final Metadata metadata;
    private final NetworkClient network;
    private final Map<Integer, FetchSessionHandler> sessions = new HashMap<>();
    private final Set<Integer> inFlight = new HashSet<>();

    /** The leader from which each partition was fetched since its last interruption. */
    private final Map<TopicPartition, LeaderAndEpoch> leaders = new HashMap<>();

    private final List<Result> results = new ArrayList<>();

    KafkaFetcher(ConsumerConfig config) {
        // This metadata asks for all topics, so it never creates one.
        metadata = new Metadata(
                RETRY_BACKOFF.toMillis(),
                MAX_RETRY_BACKOFF.toMillis(),
                METADATA_MAX_AGE.toMillis(),
                log,
                new ClusterResourceListeners());
        List<String> servers = config.getList(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG);
        ClientUtils.maybeBootstrapMetadataSynchronously(config, servers, metadata);
        network = ClientUtils.createNetworkClient(
                config, servers, metrics, "mirror", log, new ApiVersions(), Time.SYSTEM, 2, metadata, null, null);
    }

    @Override
    public List<Result> poll(
            Map<io.raftlog.model.TopicPartition, Long> offsets, int maxBytes, boolean moreSoon, Duration timeout) {
        Map<Node, Map<TopicPartition, Long>> byLeader = new HashMap<>();
        offsets.forEach((name, offset) -> {
            var partition = new TopicPartition(name.topic(), name.partition());
            LeaderAndEpoch leader = metadata.currentLeader(partition);
            if (leader.leader.isEmpty()) {
                metadata.requestUpdate(false);
            } else if (!leader.equals(leaders.computeIfAbsent(partition, none -> leader))) {
                interrupt(partition, "its leader on the source has changed");
            } else {
                byLeader.computeIfAbsent(leader.leader.get(), node -> new LinkedHashMap<>())
                        .put(partition, offset);
            }
        });
        long nowMs = Time.SYSTEM.milliseconds();
        byLeader.forEach((node, partitions) -> {
            if (!inFlight.contains(node.id()) && network.ready(node, nowMs)) {
                send(node, partitions, Math.max(1, maxBytes / byLeader.size()), moreSoon ? SHORT_WAIT_MS : MAX_WAIT_MS);
            } else if (network.connectionFailed(node)) {
                metadata.requestUpdate(false);
            }
        });
        network.poll(results.isEmpty() ? timeout.toMillis() : 0, nowMs);
        List<Result> arrived = List.copyOf(results);
        results.clear();
        return arrived;
    }

    private void send(Node node, Map<TopicPartition, Long> offsets, int maxBytes, int maxWaitMs) {
        FetchSessionHandler session = sessions.computeIfAbsent(node.id(), id -> new FetchSessionHandler(log, id));
        FetchSessionHandler.Builder builder = session.newBuilder();
        Map<String, Uuid> topicIds = metadata.topicIds();
        Map<TopicPartition, LeaderAndEpoch> sentTo = new HashMap<>();
        offsets.forEach((partition, offset) -> {
            LeaderAndEpoch leader = leaders.getOrDefault(partition, LeaderAndEpoch.noLeaderOrEpoch());
            sentTo.put(partition, leader);
            builder.add(
                    partition,
                    new FetchRequest.PartitionData(
                            topicIds.getOrDefault(partition.topic(), Uuid.ZERO_UUID),
                            offset,
                            FetchRequest.INVALID_LOG_START_OFFSET,
                            MAX_PARTITION_BYTES,
                            leader.epoch));
        });
        FetchSessionHandler.FetchRequestData data = builder.build();
        FetchRequest.Builder request = FetchRequest.Builder.forConsumer(
                        data.canUseTopicIds() ? ApiKeys.FETCH.latestVersion() : LAST_VERSION_WITH_NAMES,
                        maxWaitMs,
                        1,
                        data.toSend())
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .setMaxBytes(maxBytes)
                .metadata(data.metadata())
                .removed(data.toForget())
                .replaced(data.toReplace());
        long nowMs = Time.SYSTEM.milliseconds();
        inFlight.add(node.id());
        network.send(
                network.newClientRequest(
                        node.idString(),
                        request,
                        nowMs,
                        true,
                        (int) KafkaSource.REQUEST_TIMEOUT.toMillis(),
                        response -> {
                            inFlight.remove(node.id());
                            onResponse(node, session, response, offsets, sentTo);
                        }),
                nowMs);
    }

    private void onResponse(
            Node node,
            FetchSessionHandler session,
            ClientResponse response,
            Map<TopicPartition, Long> offsets,
            Map<TopicPartition, LeaderAndEpoch> sentTo) {
        if (!(response.responseBody() instanceof FetchResponse fetched)) {
            Exception cause = response.authenticationException() != null
                    ? response.authenticationException()
                    : response.versionMismatch();
            String reason = "the broker " + node.host() + ":" + node.port()
                    + (cause == null ? " does not respond" : " refuses: " + cause.getMessage());
            session.handleError(new DisconnectException(reason));
            leaders.entrySet().stream()
                    .filter(each -> each.getValue().leader.equals(Optional.of(node)))
                    .map(Map.Entry::getKey)
                    .toList()
                    .forEach(partition -> interrupt(partition, reason));
            return;
        }
        short version = response.requestHeader().apiVersion();
        if (!session.handleResponse(fetched, version)) {
            metadata.requestUpdate(false);
            return;
        }
        fetched.responseData(session.sessionTopicNames(), version).forEach((partition, data) -> {
            Long offset = offsets.get(partition);
            if (offset != null && Objects.equals(sentTo.get(partition), leaders.get(partition))) {
                onPartition(partition, offset, data);
            }
        });
    }

    private void onPartition(TopicPartition partition, long offset, FetchResponseData.PartitionData data) {
        Errors error = Errors.forCode(data.errorCode());
        if (error == Errors.CORRUPT_MESSAGE) {
            results.add(new Fetched(
                    KafkaSource.nameOf(partition),
                    offset,
                    List.of(new Span.Invalid(offset, offset + 1, "the source cannot read it"))));
        } else if (error != Errors.NONE) {
            interrupt(partition, "the source responds with " + error.name());
        } else if (FetchResponse.recordsOrFail(data) instanceof MemoryRecords records && records.sizeInBytes() > 0) {
            List<Span> spans =
                    FetchedSpans.of(offset, records, Objects.requireNonNullElse(data.abortedTransactions(), List.of()));
            results.add(new Fetched(KafkaSource.nameOf(partition), offset, spans));
        }
    }

    private void interrupt(TopicPartition partition, String reason) {
        leaders.remove(partition);
        metadata.requestUpdate(false);
        results.add(new Interrupted(KafkaSource.nameOf(partition), reason));
    }

    /** Sends a request to one broker, and waits for the response; empty if there is none. Not for use beside {@link #poll}. */
    Optional<AbstractResponse> call(Node node, AbstractRequest.Builder<?> request, Duration connectTimeout) {
        try {
            return NetworkClientUtils.awaitReady(network, node, Time.SYSTEM, connectTimeout.toMillis())
                    ? Optional.of(NetworkClientUtils.sendAndReceive(
                                    network,
                                    network.newClientRequest(
                                            node.idString(), request, Time.SYSTEM.milliseconds(), true),
                                    Time.SYSTEM)
                            .responseBody())
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    @Override
    public void wakeup() {
        network.wakeup();
    }

    @Override
    public void close() {
        network.close();
        metrics.close();
    }
}
