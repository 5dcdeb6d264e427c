package io.raftlog.client.fake;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.internal.RoutedClient;
import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.RoutedCoordinatorClient;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AcknowledgeRecordsRequest;
import io.raftlog.protocol.v1.AcknowledgeRecordsResponse;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.AlterTopicResponse;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.DeleteTopicRequest;
import io.raftlog.protocol.v1.DeleteTopicResponse;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.FollowerStatus;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.Leader;
import io.raftlog.protocol.v1.ListOffsetsPartition;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.ListOffsetsResponse;
import io.raftlog.protocol.v1.ListedOffset;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.record.Record;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A cluster of fake nodes. They run in one process and share the same topic objects. */
public final class FakeCluster implements AutoCloseable {
    /** A request of a worker, to which the test responds. */
    public record PendingAcknowledgement(
            AcknowledgeRecordsRequest request, StreamObserver<AcknowledgeRecordsResponse> response) {}

    /** Handles one batch of a produce request. The default appends and acknowledges it. */
    public interface ProduceFault {
        CompletableFuture<ProduceResponse> apply(FakeNode node, FakePartition partition, ByteBuffer batch);
    }

    private final BlockingQueue<PendingAcknowledgement> acknowledgements = new LinkedBlockingQueue<>();
    private final Map<Integer, FakeNode> nodes = new TreeMap<>();
    private final Map<String, List<FakePartition>> topics = new TreeMap<>();
    private final AtomicLong producerIds = new AtomicLong(1000);
    private volatile ProduceFault fault = FakeCluster::append;
    private volatile boolean hintsGiven = true;
    private volatile String id = "fake";
    private volatile UnaryOperator<Message> responses = UnaryOperator.identity();
    private final AtomicLong fetches = new AtomicLong();
    private final Map<Integer, GetMetadataResponse> frozenMetadata = new TreeMap<>();
    private volatile int readReplica;
    private long version = 1;
    private final MockClock clock = new MockClock();
    private final AtomicLong foreignStreams = new AtomicLong();
    private final FakeGroups groups = new FakeGroups();

    public FakeCluster(int nodeCount) {
        for (int id = 1; id <= nodeCount; id++) {
            nodes.put(id, new FakeNode(id, this));
        }
    }

    public synchronized void addNode() {
        int nodeId = nodes.size() + 1;
        nodes.put(nodeId, new FakeNode(nodeId, this));
        version++;
    }

    public FakeNode node(int id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    public ClientConfig config() {
        return ClientConfig.of(nodes.values().stream().map(FakeNode::address).toList())
                .withRequestTimeout(Duration.ofSeconds(10));
    }

    /** The clock of the clients that {@link #connect} returns. */
    public MockClock clock() {
        return clock;
    }

    public RaftlogClient connect() {
        return connect(config());
    }

    public RaftlogClient connect(ClientConfig config) {
        return RoutedClient.connect(config, clock, RoutedCoordinatorClient::new);
    }

    /** A client whose group members call this coordinator directly. */
    public RaftlogClient connect(CoordinatorClient coordinator) {
        return RoutedClient.connect(config(), clock, router -> coordinator);
    }

    /** A router that is bootstrapped with these nodes. */
    public ClusterRouter router(Integer... nodeIds) {
        List<NodeAddress> addresses =
                Stream.of(nodeIds).map(each -> node(each).address()).toList();
        return ClusterRouter.connect(
                ClientConfig.of(addresses).withClientId("test").withRequestTimeout(config().requestTimeout()), clock);
    }

    /** Counts the produce streams that were refused because they were meant for another cluster. */
    public AtomicLong foreignStreams() {
        return foreignStreams;
    }

    /** Changes the cluster id, so that these nodes appear to be another cluster with the same topics. */
    public void becomes(String otherId) {
        id = otherId;
    }

    String id() {
        return id;
    }

    /** Creates a topic with a replica on each of the n nodes. Partition p is led by node (p mod n) + 1. */
    public synchronized List<FakePartition> createTopic(String name, int partitions) {
        UUID id = PartitionId.toTopicId(UUID.randomUUID());
        List<FakePartition> created = new ArrayList<>();
        for (int partition = 0; partition < partitions; partition++) {
            created.add(new FakePartition(new PartitionId(id, partition), partition % nodes.size() + 1));
        }
        topics.put(name, created);
        return created;
    }

    /** Makes the node keep serving its current metadata, which becomes stale with the next change. */
    public synchronized void freezeMetadata(int node) {
        frozenMetadata.put(node, metadata(node(node), GetMetadataRequest.getDefaultInstance()));
    }

    public synchronized void addPartition(String topic) {
        version++;
        List<FakePartition> more = new ArrayList<>(partitions(topic));
        more.add(new FakePartition(new PartitionId(more.get(0).id().topicId(), more.size()), 1));
        topics.put(topic, more);
    }

    public synchronized void deleteTopic(String name) {
        topics.remove(name);
    }

    public synchronized boolean has(PartitionId id) {
        return topics.values().stream()
                .flatMap(List::stream)
                .anyMatch(partition -> partition.id().equals(id));
    }

    public synchronized FakePartition partition(String topic, int partition) {
        return partitions(topic).get(partition);
    }

    private List<FakePartition> partitions(String topic) {
        return Objects.requireNonNull(topics.get(topic), topic);
    }

    public synchronized int partitionCount(String topic) {
        return topics.getOrDefault(topic, List.of()).size();
    }

    public void onProduce(ProduceFault newFault) {
        fault = newFault;
    }

    /** Transforms every response of every node. */
    public void onResponse(UnaryOperator<Message> newResponses) {
        responses = newResponses;
    }

    public BlockingQueue<PendingAcknowledgement> acknowledgements() {
        return acknowledgements;
    }

    public FakeGroups groups() {
        return groups;
    }

    Message transform(Message response) {
        return responses.apply(response);
    }

    public void giveHints(boolean given) {
        hintsGiven = given;
    }

    public long fetches() {
        return fetches.get();
    }

    public static CompletableFuture<ProduceResponse> append(FakeNode node, FakePartition partition, ByteBuffer batch) {
        return CompletableFuture.completedFuture(partition.append(batch));
    }

    public static CompletableFuture<ProduceResponse> refuse(ErrorCode code, String message) {
        return CompletableFuture.completedFuture(FakePartition.refused(code, message));
    }

    /** Ends a transaction in all partitions. */
    public synchronized void end(ProducerIdentity transaction, boolean committed) {
        topics.values().stream().flatMap(List::stream).forEach(partition -> partition.end(transaction, committed));
    }

    long nextProducerId() {
        return producerIds.incrementAndGet();
    }

    CompletableFuture<ProduceResponse> produce(FakeNode node, io.raftlog.protocol.v1.PartitionId id, ByteBuffer batch) {
        Optional<FakePartition> partition = find(id);
        Optional<Error> error = refusal(node, partition);
        if (error.isPresent()) {
            return CompletableFuture.completedFuture(
                    ProduceResponse.newBuilder().setError(error.get()).build());
        }
        return fault.apply(node, partition.orElseThrow(), batch);
    }

    private Optional<Error> refusal(FakeNode node, Optional<FakePartition> partition) {
        if (partition.isEmpty()) {
            return Optional.of(FakePartition.error(ErrorCode.UNKNOWN_TOPIC, "no such topic id")
                    .build());
        }
        int leader = partition.get().leaderId();
        if (leader == node.id()) {
            return Optional.empty();
        }
        Error.Builder error = FakePartition.error(ErrorCode.NOT_LEADER, "node " + node.id() + " does not lead");
        if (leader != 0 && hintsGiven) {
            NodeAddress address = node(leader).address();
            error.setLeader(Leader.newBuilder()
                    .setNodeId(leader)
                    .setHost(address.host())
                    .setPort(address.port())
                    .setLeaderEpoch(partition.get().leaderEpoch()));
        }
        return Optional.of(error.build());
    }

    /** Makes leaders send all consumers with a rack to this node, whether it runs or not. */
    public void preferReadReplica(int nodeId) {
        readReplica = nodeId;
    }

    FetchResponse fetch(FakeNode node, FetchRequest request) {
        fetches.incrementAndGet();
        long deadline =
                System.nanoTime() + Duration.ofMillis(request.getMaxWaitMs()).toNanos();
        while (true) {
            FetchResponse.Builder response = FetchResponse.newBuilder();
            boolean any = false;
            for (FetchPartition requested : request.getPartitionsList()) {
                FetchedPartition part =
                        fetch(node, requested, !request.getRack().isEmpty() && !requested.getLeaderOnly());
                any |= part.hasError()
                        || part.getPreferredReadReplica() != 0
                        || !part.getBatches().isEmpty();
                response.addPartitions(part);
            }
            if (any || System.nanoTime() >= deadline) {
                return response.build();
            }
            find(request.getPartitions(0).getPartition()).ifPresent(FakeCluster::awaitChange);
        }
    }

    private static void awaitChange(FakePartition partition) {
        synchronized (partition) {
            try {
                partition.wait(5);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw Status.CANCELLED.asRuntimeException();
            }
        }
    }

    private FetchedPartition fetch(FakeNode node, FetchPartition requested, boolean hasRack) {
        FetchedPartition.Builder response = FetchedPartition.newBuilder().setPartition(requested.getPartition());
        Optional<FakePartition> found = find(requested.getPartition());
        boolean isReadReplica = hasRack && node.id() == readReplica;
        Optional<Error> error = isReadReplica ? Optional.empty() : refusal(node, found);
        if (error.isPresent()) {
            return response.setError(error.get()).build();
        } else if (hasRack && !isReadReplica && readReplica != 0) {
            return response.setPreferredReadReplica(readReplica).build();
        }
        FakePartition partition = found.orElseThrow();
        partition.recordFetch(requested.getOffset());
        synchronized (partition) {
            long end = partition.endOf(requested.getLeaderEpoch());
            response.setLogStartOffset(partition.logStartOffset());
            if (requested.getOffset() < partition.logStartOffset() || requested.getOffset() > end) {
                return response.setHighWatermark(end)
                        .setError(FakePartition.error(ErrorCode.OFFSET_OUT_OF_RANGE, "offset " + requested.getOffset()))
                        .build();
            }
            return response.setHighWatermark(partition.endOffset())
                    .setLeaderEpoch(partition.leaderEpoch())
                    .setBatches(partition.read(requested.getOffset(), requested.getMaxBytes()))
                    .build();
        }
    }

    ListOffsetsResponse listOffsets(FakeNode node, ListOffsetsRequest request) {
        ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
        for (ListOffsetsPartition requested : request.getPartitionsList()) {
            Optional<FakePartition> found = find(requested.getPartition());
            ListedOffset.Builder listed = ListedOffset.newBuilder()
                    .setPartition(requested.getPartition())
                    .setTimestamp(-1);
            Optional<Error> error = refusal(node, found);
            if (error.isPresent()) {
                listed.setError(error.get());
            } else if (requested.getEarliest()) {
                listed.setOffset(found.orElseThrow().logStartOffset());
            } else if (requested.getLatest()) {
                listed.setOffset(found.orElseThrow().stableOffset());
            } else {
                listed.setOffset(-1);
                for (Record record : found.orElseThrow().records()) {
                    if (record.timestamp() >= requested.getTimestamp()) {
                        listed.setOffset(record.offset()).setTimestamp(record.timestamp());
                        break;
                    }
                }
            }
            response.addPartitions(listed);
        }
        return response.build();
    }

    synchronized GetMetadataResponse metadata(FakeNode node, GetMetadataRequest request) {
        GetMetadataResponse old = frozenMetadata.get(node.id());
        if (old != null) {
            return old;
        }
        GetMetadataResponse.Builder response = GetMetadataResponse.newBuilder()
                .setClusterId(id)
                .setNodeId(node.id())
                .setMetadataVersion(version)
                .setMetadataLeaderId(1);
        for (FakeNode each : nodes.values()) {
            response.addNodes(NodeInfo.newBuilder()
                    .setNodeId(each.id())
                    .setHost(each.address().host())
                    .setPort(each.address().port()));
        }
        List<String> requested = request.getTopicsCount() == 0 ? List.copyOf(topics.keySet()) : request.getTopicsList();
        requested.forEach(name -> response.addTopics(topics.containsKey(name) ? info(name) : unknown(name)));
        return response.build();
    }

    private TopicInfo unknown(String name) {
        return TopicInfo.newBuilder()
                .setName(name)
                .setError(FakePartition.error(ErrorCode.UNKNOWN_TOPIC, "topic \"" + name + "\" does not exist")
                        .setHint("did you mean: " + String.join(", ", topics.keySet())))
                .build();
    }

    private TopicInfo info(String name) {
        List<FakePartition> partitions = partitions(name);
        TopicInfo.Builder info = TopicInfo.newBuilder()
                .setName(name)
                .setMetadataVersion(version)
                .setTopicId(ByteStrings.of(partitions.get(0).id().topicId()))
                .setReplicationFactor(nodes.size())
                .putEffectiveConfigs(
                        "max.message.bytes", Integer.toString(partitions.get(0).maxMessageBytes()));
        for (FakePartition partition : partitions) {
            info.addPartitions(PartitionInfo.newBuilder()
                    .setPartition(partition.id().partition())
                    .addAllReplicas(nodes.keySet())
                    .setLeaderId(partition.leaderId())
                    .setLeaderEpoch(partition.leaderEpoch()));
        }
        return info.build();
    }

    synchronized GetNodeStatusResponse status(FakeNode node) {
        GetNodeStatusResponse.Builder status = GetNodeStatusResponse.newBuilder()
                .setNodeId(node.id())
                .setClusterId(id)
                .setVersion("0")
                .setReady(true)
                .setMetadataLeaderId(1);
        topics.values().stream().flatMap(List::stream).forEach(partition -> {
            boolean leads = partition.leaderId() == node.id();
            ReplicaStatus.Builder replica = ReplicaStatus.newBuilder()
                    .setPartition(io.raftlog.protocol.v1.PartitionId.newBuilder()
                            .setTopicId(ByteStrings.of(partition.id().topicId()))
                            .setPartition(partition.id().partition()))
                    .setLeader(leads)
                    .setWritable(leads)
                    .setLeaderId(partition.leaderId())
                    .setLeaderEpoch(partition.leaderEpoch())
                    .setHighWatermark(partition.endOffset())
                    .setLogEndOffset(partition.endOffset());
            if (leads) {
                nodes.keySet().stream()
                        .filter(id -> id != node.id())
                        .forEach(id -> replica.addFollowers(
                                FollowerStatus.newBuilder().setNodeId(id).setEntriesBehind(id)));
            }
            status.addReplicas(replica);
        });
        return status.build();
    }

    synchronized CreateTopicResponse create(FakeNode node, CreateTopicRequest request) {
        if (topics.containsKey(request.getName())) {
            return CreateTopicResponse.newBuilder()
                    .setError(FakePartition.error(
                            ErrorCode.TOPIC_EXISTS, "topic \"" + request.getName() + "\" exists already"))
                    .build();
        }
        createTopic(request.getName(), Math.max(1, request.getPartitions()));
        TopicInfo info = info(request.getName());
        if (request.getDryRun()) {
            topics.remove(request.getName());
        }
        return CreateTopicResponse.newBuilder().setTopic(info).build();
    }

    synchronized AlterTopicResponse alter(AlterTopicRequest request) {
        while (partitions(request.getName()).size() < request.getPartitions()) {
            addPartition(request.getName());
        }
        return AlterTopicResponse.newBuilder().setTopic(info(request.getName())).build();
    }

    synchronized DeleteTopicResponse delete(DeleteTopicRequest request) {
        topics.remove(request.getName());
        return DeleteTopicResponse.getDefaultInstance();
    }

    private synchronized Optional<FakePartition> find(io.raftlog.protocol.v1.PartitionId id) {
        return topics.values().stream()
                .flatMap(List::stream)
                .filter(partition -> ByteStrings.of(partition.id().topicId()).equals(id.getTopicId())
                        && partition.id().partition() == id.getPartition())
                .findFirst();
    }

    @Override
    public void close() {
        nodes.values().forEach(FakeNode::close);
    }
}
