package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.MemoryPartition;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.SlotPool;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.common.ThrottledLog;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests a Kafka connection at the byte level, over an embedded channel. */
class KafkaConnectionTest {
    private static final int OTHER = 2;
    private static final int MAX_REQUEST_BYTES = 32 << 20;
    private static final String STARTING = "starting";

    private final ServingGate gate = new ServingGate();
    private final Map<QuotaEntity, Quota> quotas = new HashMap<>();
    private long nowNanos;
    private Executor bulkThread = Runnable::run;
    private final KafkaApis apis = new KafkaApis(
            new Api(
                    Authorizer.ALLOW_ALL,
                    new ClientQuotas(() -> quotas, NodeMeter.NONE, () -> nowNanos),
                    gate,
                    NodeMeter.NONE),
            "cluster",
            1,
            () -> 1,
            task -> bulkThread.execute(task));
    private final Queue<Runnable> checks = new ArrayDeque<>();
    private final MemoryPool memory = new MemoryPool(1 << 20, 1 << 20, checks::add);
    private final MemoryPool responses = new MemoryPool(1 << 20, 1 << 20, checks::add);

    @AutoClose
    private final Liveness liveness = MemoryBackend.livenessOf(OTHER);

    @BeforeEach
    void openTheGate(TestInfo test) {
        if (!test.getTags().contains(STARTING)) {
            gate.open();
        }
    }

    static IntStream versionsOfFetch() {
        return IntStream.rangeClosed(ApiKeys.FETCH.oldestVersion(), ApiKeys.FETCH.latestVersion());
    }

    @ParameterizedTest
    @MethodSource("versionsOfFetch")
    void aFetchFromAFollowerFailsInEveryVersion(int version) throws NodeStartException {
        MemoryNode node = new MemoryNode();
        RegisteredTopic topic = node.topic("t", 1);
        node.host(topic.partitionId(0)).leaderId = OTHER;
        new FetchRequests(MemoryBackend.of(node, liveness)).serveIn(apis);
        EmbeddedChannel client = connect(memory);

        client.writeInbound(fetch(version, topic));

        FetchResponseData response = parseFetch(version, client.readOutbound());
        assertThat(response.responses().get(0).partitions().get(0).errorCode())
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertThat(node.fetchMemory.usedBytes()).isZero();
    }

    @Test
    void aQuotaChargesReceivedBytesAndPausesAClientThatIgnoresItsThrottleTime() {
        var entity = new QuotaEntity(null, "client");
        quotas.put(entity, new Quota(entity, 1_000, 0));
        apis.serve(ApiKeys.PRODUCE, (context, request) -> CompletableFuture.completedFuture(new ProduceResponseData()));
        RegisteredTopic topic = new MemoryNode().topic("t", 1);
        ByteBuf first = produce(topic, 0, 2_000);
        int expectedMs = first.readableBytes() - Integer.BYTES - 500;
        connect(memory).writeInbound(produce(topic, 0, 100_000).writerIndex(100));
        EmbeddedChannel client = connect(memory);

        client.writeInbound(first, produce(topic, 0));
        ByteBuffer response =
                client.<ByteBuf>readOutbound().skipBytes(Integer.BYTES).nioBuffer();
        short version = ApiKeys.PRODUCE.latestVersion();
        ResponseHeader.parse(response, ApiKeys.PRODUCE.responseHeaderVersion(version));
        assertThat(new ProduceResponseData(new ByteBufferAccessor(response), version).throttleTimeMs())
                .isEqualTo(expectedMs);

        advance(client, expectedMs - 1);
        assertThat(client.outboundMessages()).isEmpty();
        assertThat(client.config().isAutoRead()).isFalse();
        advance(client, 1);
        assertThat(client.outboundMessages()).hasSize(1);
        advance(client, 1_000);
        assertThat(client.config().isAutoRead()).isTrue();
    }

    private void advance(EmbeddedChannel client, long millis) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
        client.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        client.runScheduledPendingTasks();
    }

    @Test
    void aReadTimeoutClosesTheConnectionAndReleasesItsMemory() {
        EmbeddedChannel stalled = connect(memory);

        stalled.writeInbound(Unpooled.buffer().writeInt(1_000).writeByte(0));
        stalled.advanceTimeBy(59, TimeUnit.SECONDS);
        stalled.runScheduledPendingTasks();
        boolean tooEarly = !stalled.isOpen();
        stalled.advanceTimeBy(20, TimeUnit.SECONDS);
        stalled.runScheduledPendingTasks();

        assertThat(tooEarly).isFalse();
        assertThat(stalled.isOpen()).isFalse();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void withoutMemoryAControlRequestIsServedAndAProducerWaitsForAnEviction() throws NodeStartException {
        Producing producing = producing();
        apis.serve(
                ApiKeys.METADATA, (context, request) -> CompletableFuture.completedFuture(new MetadataResponseData()));
        MemoryPool small = new MemoryPool(1, 1 << 20, checks::add);
        EmbeddedChannel stalled = connect(small);
        EmbeddedChannel other = connect(small);
        EmbeddedChannel producer = connect(small);

        stalled.writeInbound(Unpooled.buffer().writeInt(1_000).writeByte(0));
        other.writeInbound(metadata());
        producer.writeInbound(producing.request());

        assertThat(other.outboundMessages()).hasSize(1);
        assertThat(errors(producer)).isEmpty();
        assertThat(producer.config().isAutoRead()).isFalse();
        runChecks();
        stalled.runPendingTasks();
        assertThat(stalled.isOpen()).isFalse();
        assertThat(errors(producer)).containsExactly(Errors.NONE);
        assertThat(producer.config().isAutoRead()).isTrue();
        assertThat(small.usedBytes()).isZero();
    }

    @Test
    void aProducerThatWaitsForItsQuorumIsNotEvicted() throws NodeStartException {
        Producing producing = producing();
        producing.partition.holdBack = true;
        MemoryPool small = new MemoryPool(1, 1 << 20, checks::add);
        EmbeddedChannel first = connect(small);

        first.writeInbound(producing.request());
        connect(small).writeInbound(producing.request());
        runChecks();
        producing.partition.release();

        assertThat(errors(first)).containsExactly(Errors.NONE);
        assertThat(small.usage().evicted()).isZero();
    }

    @Test
    void theNextRequestOfAProducerIsStalledOnlyWhileItsConnectionIsRead() throws NodeStartException {
        Producing producing = producing();
        producing.partition.holdBack = true;
        EmbeddedChannel client = connect(memory);
        client.writeInbound(
                produce(producing.topic, 0, 550_000),
                produce(producing.topic, 0, 300_000).slice(0, 1_000));
        assertThat(client.config().isAutoRead()).isFalse();

        assertThat(memory.lease(this).tryAcquire(memory.capacity())).isFalse();
        runChecks();
        producing.partition.release();
        assertThat(errors(client)).containsExactly(Errors.NONE);
        assertThat(client.isOpen()).isTrue();

        assertThat(memory.lease(this).tryAcquire(memory.capacity())).isFalse();
        runChecks();
        client.runPendingTasks();
        assertThat(client.isOpen()).isFalse();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void requestsThatAreQueuedBehindABatchAreNotStalled() throws NodeStartException {
        Producing producing = producing();
        apis.serve(ApiKeys.METADATA, (context, request) -> new CompletableFuture<MetadataResponseData>());
        producing.partition.holdBack = true;
        EmbeddedChannel client = connect(memory);
        client.writeInbound(producing.request(), metadata(), produce(producing.topic, 0, 300_000));

        assertThat(memory.lease(this).tryAcquire(memory.capacity())).isFalse();
        runChecks();

        assertThat(memory.usage().evicted()).isZero();
        client.close();
        producing.partition.release();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void aSlowProducerThatMakesProgressIsNotEvicted() throws NodeStartException {
        ByteBuf request = produce(producing().topic, 0, 900_000);
        EmbeddedChannel client = connect(memory);

        while (request.isReadable()) {
            client.writeInbound(request.readRetainedSlice(Math.min(50_000, request.readableBytes())));
            if (!memory.lease(this).tryAcquire(memory.capacity())) {
                checks.remove().run();
            }
        }

        assertThat(errors(client)).containsExactly(Errors.NONE);
        assertThat(memory.usage().refused()).isGreaterThan(10);
    }

    @Test
    void aProducerThatDoesNotReadItsResponseIsEvicted() throws NodeStartException {
        Producing producing = producing();
        producing.partition.holdBack = true;
        EmbeddedChannel client = connect(memory);
        client.writeInbound(produce(producing.topic, 0, 300_000));
        client.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
        producing.partition.release();
        client.runPendingTasks();

        assertThat(memory.lease(this).tryAcquire(memory.capacity())).isFalse();
        runChecks();
        client.runPendingTasks();

        assertThat(client.isOpen()).isFalse();
    }

    @Test
    void onlyOneControlRequestOfAConnectionExceedsTheCapacity() {
        apis.serve(ApiKeys.METADATA, (context, request) -> new CompletableFuture<MetadataResponseData>());
        MemoryPool small = new MemoryPool(1, 1 << 20, checks::add);
        assertThat(small.lease(this).reserve(2, 2, () -> {}))
                .as("the overdraft")
                .isTrue();

        connect(small).writeInbound(metadata(), metadata());

        assertThat(small.usage().waiting()).isOne();
    }

    @Test
    void pipelinedRequestsYieldTheEventLoop() {
        EmbeddedChannel client = connect(memory);
        AtomicInteger handled = new AtomicInteger();
        var handledBeforeOthers = new CompletableFuture<Integer>();
        apis.serve(ApiKeys.METADATA, (context, request) -> {
            if (handled.incrementAndGet() == 1) {
                handledBeforeOthers.completeAsync(handled::get, client.eventLoop());
            }
            return CompletableFuture.completedFuture(new MetadataResponseData());
        });

        client.writeInbound(
                Stream.generate(KafkaConnectionTest::metadata).limit(50).toArray());

        assertThat(handledBeforeOthers).isCompletedWithValue(16);
        assertThat(handled.get()).isGreaterThan(16);
    }

    @Test
    void aLargeResponseYieldsTheEventLoop() {
        var large = new MetadataResponseData().setClusterId("x".repeat(20_000));
        EmbeddedChannel client = connect(memory);
        AtomicInteger handled = new AtomicInteger();
        var handledBeforeOthers = new CompletableFuture<Integer>();
        apis.serve(ApiKeys.METADATA, (context, request) -> {
            if (handled.incrementAndGet() == 1) {
                handledBeforeOthers.completeAsync(handled::get, client.eventLoop());
            }
            return CompletableFuture.completedFuture(large);
        });
        client.freezeTime();

        client.writeInbound(metadata(), metadata(), metadata());

        assertThat(handledBeforeOthers).isCompletedWithValue(1);
        assertThat(client.outboundMessages()).hasSize(3);
    }

    @Test
    void aConnectionIsBusyUntilItHasItsResponse() {
        var response = new CompletableFuture<MetadataResponseData>();
        apis.serve(ApiKeys.METADATA, (context, request) -> response);
        var slots = new SlotPool("connections", 10, 1, () -> 0);
        InetAddress address = InetAddress.getLoopbackAddress();
        EmbeddedChannel client = connect(memory, slots.admit(address, () -> {}).orElseThrow());

        client.writeInbound(metadata());
        assertThat(slots.admit(address, () -> {})).isEmpty();

        response.complete(new MetadataResponseData());
        client.runPendingTasks();
        assertThat(slots.admit(address, () -> {})).isPresent();
    }

    @Test
    void aLongPollIsEvictedForOthers() {
        apis.register(ApiKeys.FETCH, () -> new KafkaEndpoint(ApiKeys.FETCH) {
            @Override
            public CompletableFuture<Reply> handle(Caller caller, KafkaRequest request) {
                return new CompletableFuture<>();
            }
        });
        var topic = new FetchTopic().setPartitions(Collections.nCopies(1_000, new FetchPartition()));
        EmbeddedChannel client = connect(memory);
        client.writeInbound(framed(new FetchRequest(new FetchRequestData().setTopics(List.of(topic)), (short) 12)));

        assertThat(memory.lease(this).tryAcquire(memory.capacity())).isFalse();
        runChecks();
        client.runPendingTasks();

        assertThat(client.isOpen()).isFalse();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void aRequestAndItsEntriesTakeNoMoreThanTheLargestRequest() {
        apis.serve(ApiKeys.METADATA, (context, request) -> new CompletableFuture<MetadataResponseData>());
        bulkThread = task -> {};
        var topic = new MetadataRequestData.MetadataRequestTopic().setName("x".repeat(500));
        var data = new MetadataRequestData().setTopics(Collections.nCopies(10_000, topic));

        connect(memory).writeInbound(framed(new MetadataRequest(data, (short) 1)));

        assertThat(memory.usedBytes()).isBetween(8_000_000L, (long) MAX_REQUEST_BYTES);
    }

    @Test
    void aRequestForTheWholeNodeIsNotHandledOnTheNetworkThread() {
        apis.serve(
                ApiKeys.DESCRIBE_LOG_DIRS,
                (context, request) -> CompletableFuture.completedFuture(new DescribeLogDirsResponseData()));
        Queue<Runnable> tasks = new ArrayDeque<>();
        bulkThread = tasks::add;
        EmbeddedChannel client = connect(memory);

        client.writeInbound(
                framed(new DescribeLogDirsRequest(new DescribeLogDirsRequestData().setTopics(null), (short) 1)));
        assertThat(client.outboundMessages()).isEmpty();

        tasks.remove().run();
        client.runPendingTasks();
        assertThat(client.outboundMessages()).hasSize(1);
    }

    @Test
    void unreadResponsesAreCountedAndTheOldestAreEvicted() {
        var large = new MetadataResponseData();
        for (int i = 0; i < 1_000; i++) {
            large.topics().add(new MetadataResponseData.MetadataResponseTopic().setName(i + "x".repeat(200)));
        }
        apis.serve(ApiKeys.METADATA, (context, request) -> CompletableFuture.completedFuture(large));
        List<EmbeddedChannel> clients = new ArrayList<>();

        for (int i = 0; i < 20; i++) {
            EmbeddedChannel client = connect(memory);
            client.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
                @Override
                public void flush(ChannelHandlerContext context) {}
            });
            clients.add(client);
            client.writeInbound(metadata(), metadata(), metadata());
            clients.forEach(EmbeddedChannel::runPendingTasks);
            assertThat(responses.usedBytes()).isBetween(1L, 2L << 20);
        }

        assertThat(clients)
                .extracting(EmbeddedChannel::isOpen)
                .isSorted()
                .startsWith(false)
                .endsWith(true);
        long unread = responses.usedBytes();
        EmbeddedChannel reader = clients.get(clients.size() - 1);
        reader.pipeline().removeFirst();
        reader.flushOutbound();
        assertThat(responses.usedBytes()).as("after one client has read").isLessThan(unread);
        clients.forEach(EmbeddedChannel::close);
        assertThat(responses.usedBytes()).isZero();
        assertThat(memory.usedBytes()).isZero();
    }

    private void runChecks() {
        for (int i = 0; i < 10 && !checks.isEmpty(); i++) {
            checks.remove().run();
        }
    }

    @Test
    void idleTimeDoesNotCountTowardsTheReadTimeout() {
        EmbeddedChannel client = connect(memory);
        client.advanceTimeBy(9, TimeUnit.MINUTES);
        client.runScheduledPendingTasks();

        client.writeInbound(Unpooled.buffer().writeInt(1_000).writeByte(0));
        client.advanceTimeBy(30, TimeUnit.SECONDS);
        client.runScheduledPendingTasks();

        assertThat(client.isOpen()).isTrue();
    }

    @Test
    void pipelinedProduceRequestsAreAppendedTogether() throws NodeStartException {
        MemoryNode node = new MemoryNode();
        RegisteredTopic topic = node.topic("t", 2);
        new ProduceRequests(MemoryBackend.of(node, liveness)).serveIn(apis);
        EmbeddedChannel client = connect(memory);

        client.writeInbound(produce(topic, 0), produce(topic, 1), produce(topic, 0));

        assertThat(node.host(topic.partitionId(0)).appends).containsExactly(2);
        assertThat(node.host(topic.partitionId(1)).appends).containsExactly(1);
        assertThat(client.outboundMessages()).hasSize(3);
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void otherRequestsAreOrderedWithRespectToProduceRequests() throws NodeStartException {
        Producing producing = producing();
        List<CompletableFuture<MetadataResponseData>> started = new ArrayList<>();
        apis.serve(ApiKeys.METADATA, (context, request) -> {
            started.add(new CompletableFuture<>());
            return started.get(started.size() - 1);
        });
        producing.partition.holdBack = true;
        EmbeddedChannel client = connect(memory);

        client.writeInbound(producing.request(), producing.request(), metadata(), metadata(), producing.request());
        assertThat(producing.partition.heldBack()).isEqualTo(2);
        assertThat(started).isEmpty();
        assertThat(client.config().isAutoRead()).isFalse();

        producing.partition.release();
        for (int i = 0; i < 2; i++) {
            client.runPendingTasks();
            assertThat(started).hasSize(i + 1);
            assertThat(producing.partition.heldBack()).isZero();
            started.get(i).complete(new MetadataResponseData());
        }
        client.runPendingTasks();

        assertThat(producing.partition.heldBack()).isEqualTo(1);
        assertThat(client.config().isAutoRead()).isTrue();
    }

    @Test
    void theEntriesOfARequestCountUntilItsWorkIsDoneEvenAfterADisconnect() {
        List<CompletableFuture<MetadataResponseData>> started = new ArrayList<>();
        apis.serve(ApiKeys.METADATA, (context, request) -> {
            started.add(new CompletableFuture<>());
            return started.get(started.size() - 1);
        });
        var data = new MetadataRequestData()
                .setTopics(Collections.nCopies(2_000, new MetadataRequestData.MetadataRequestTopic().setName("")));

        List<EmbeddedChannel> clients =
                Stream.generate(() -> connect(memory)).limit(3).toList();
        clients.forEach(client -> client.writeInbound(framed(new MetadataRequest(data, (short) 1))));
        runChecks();
        assertThat(memory.usage().evicted())
                .as("an eviction would free nothing")
                .isZero();
        clients.get(0).close();
        assertThat(started).as("one within the capacity, and the overdraft").hasSize(2);

        started.get(0).complete(new MetadataResponseData());
        assertThat(started).hasSize(3);
        started.forEach(response -> response.complete(new MetadataResponseData()));
        clients.forEach(EmbeddedChannel::runPendingTasks);
        assertThat(clients.get(2).outboundMessages()).hasSize(1);
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void aTransactionalBatchWithoutItsTransactionalIdIsRefused() throws NodeStartException {
        Producing producing = producing();
        EmbeddedChannel client = connect(memory);
        var data = new ProduceRequestData().setAcks((short) -1);
        data.topicData()
                .add(new TopicProduceData()
                        .setTopicId(KafkaBackend.uuid(producing.topic.id()))
                        .setPartitionData(List.of(new PartitionProduceData()
                                .setRecords(MemoryRecords.withTransactionalRecords(
                                        Compression.NONE, 7, (short) 0, 0, new SimpleRecord(new byte[1]))))));

        client.writeInbound(framed(new ProduceRequest(data, ApiKeys.PRODUCE.latestVersion())));

        assertThat(errors(client)).containsExactly(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        assertThat(producing.partition.appends).isEmpty();
    }

    @Test
    void producersOfABusyPartitionAreNotReadAndNoneIsRefused() throws NodeStartException {
        Producing producing = producing();
        producing.partition.holdBack = true;
        MemoryPool shared = new MemoryPool(64 << 20);
        List<EmbeddedChannel> clients =
                Stream.generate(() -> connect(shared)).limit(20).toList();

        int sent = 0;
        for (EmbeddedChannel client : clients) {
            for (; client.config().isAutoRead(); sent++) {
                client.writeInbound(produce(producing.topic, 0, 900_000));
            }
        }
        assertThat(shared.usedBytes()).as("leaves room for other clients").isBetween(32L << 20, 56L << 20);
        producing.partition.release();

        assertThat(clients.stream().flatMap(client -> errors(client).stream()))
                .hasSize(sent)
                .containsOnly(Errors.NONE);
        assertThat(clients).allMatch(client -> client.config().isAutoRead());
        assertThat(shared.usedBytes()).isZero();
    }

    @Test
    void batchesOfADisconnectedClientKeepTheirMemoryUntilTheyAreAppended() throws NodeStartException {
        Producing producing = producing();
        producing.partition.holdBack = true;
        EmbeddedChannel client = connect(memory);
        client.writeInbound(producing.request());

        client.close();
        long held = memory.usedBytes();
        producing.partition.release();

        assertThat(held).isPositive();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void batchesThatFollowARefusedOneAreRefusedUntilTheirProducerHasBackedOff() throws NodeStartException {
        Producing producing = producing();
        EmbeddedChannel client = refusedDuringAnElection(producing);

        for (int i = 0; i < 10; i++) {
            pass(client, 40);
            client.writeInbound(producing.request());
            assertThat(errors(client)).containsExactly(Errors.NOT_LEADER_OR_FOLLOWER);
        }
        EmbeddedChannel other = connect(memory);
        other.writeInbound(producing.request());
        client.writeInbound(produce(producing.topic, 1));
        pass(client, 50);
        client.writeInbound(producing.request());

        assertThat(errors(other)).containsExactly(Errors.NONE);
        assertThat(errors(client)).containsExactly(Errors.NONE, Errors.NONE);
    }

    @Test
    @Tag(STARTING)
    void aBatchDoesNotOvertakeOneThatWasRefusedWhileTheNodeWasStarting() throws NodeStartException {
        Producing producing = producing();
        EmbeddedChannel client = connect(memory);
        client.freezeTime();

        client.writeInbound(producing.request(), producing.request());
        gate.open();
        client.writeInbound(producing.request());
        pass(client, 60);
        client.writeInbound(producing.request());

        assertThat(errors(client))
                .containsExactly(
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        Errors.NONE);
        assertThat(producing.partition.appends).containsExactly(1);
    }

    @ParameterizedTest
    @MethodSource("versionsOfFetch")
    void aStoppingNodeRefusesEachPartitionOfAFetch(int version) throws NodeStartException {
        MemoryNode node = new MemoryNode();
        RegisteredTopic topic = node.topic("t", 1);
        new FetchRequests(MemoryBackend.of(node, liveness)).serveIn(apis);
        EmbeddedChannel client = connect(memory);
        gate.stop();

        client.writeInbound(fetch(version, topic));

        FetchResponseData response = parseFetch(version, client.readOutbound());
        assertThat(response.errorCode()).isZero();
        assertThat(response.responses().get(0).partitions().get(0).errorCode())
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
    }

    @Test
    void aSlowlyArrivingBatchIsNotTreatedAsARetry() throws NodeStartException {
        Producing producing = producing();
        EmbeddedChannel client = refusedDuringAnElection(producing);
        ByteBuf request = producing.request();

        client.writeInbound(request.readRetainedSlice(10));
        pass(client, 1_000);
        client.writeInbound(request);

        assertThat(errors(client)).containsExactly(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void aProducerThatNeverBacksOffIsServedAfterFiveSeconds() throws NodeStartException {
        Producing producing = producing();
        EmbeddedChannel client = refusedDuringAnElection(producing);

        for (int i = 0; i < 250; i++) {
            pass(client, 20);
            client.writeInbound(producing.request());
        }

        assertThat(errors(client)).endsWith(Errors.NOT_LEADER_OR_FOLLOWER, Errors.NONE);
    }

    @Test
    void aProducerThatDoesNotPipelineMayRetryAtOnce() throws NodeStartException {
        Producing producing = producing();
        EmbeddedChannel client = connect(memory);
        producing.partition.leaderId = 0;
        client.writeInbound(producing.request());
        producing.partition.leaderId = MemoryNode.NODE;

        client.writeInbound(producing.request());

        assertThat(errors(client)).containsExactly(Errors.NOT_LEADER_OR_FOLLOWER, Errors.NONE);
    }

    /** A topic with two partitions, together with its first partition. */
    private record Producing(RegisteredTopic topic, MemoryPartition partition) {
        ByteBuf request() {
            return produce(topic, 0);
        }
    }

    private Producing producing() throws NodeStartException {
        MemoryNode node = new MemoryNode();
        RegisteredTopic topic = node.topic("t", 2);
        new ProduceRequests(MemoryBackend.of(node, liveness)).serveIn(apis);
        return new Producing(topic, node.host(topic.partitionId(0)));
    }

    /** A client whose two batches were refused just before this node won the election. */
    private EmbeddedChannel refusedDuringAnElection(Producing producing) {
        EmbeddedChannel client = connect(memory);
        client.freezeTime();
        producing.partition.leaderId = 0;
        client.writeInbound(producing.request(), producing.request());
        assertThat(errors(client)).containsExactly(Errors.NOT_LEADER_OR_FOLLOWER, Errors.NOT_LEADER_OR_FOLLOWER);
        producing.partition.leaderId = MemoryNode.NODE;
        return client;
    }

    private static void pass(EmbeddedChannel client, int millis) {
        for (int i = 0; i < millis; i++) {
            client.advanceTimeBy(1, TimeUnit.MILLISECONDS);
            client.runPendingTasks();
        }
    }

    /** Reads the errors of the produce responses that have been sent. */
    private static List<Errors> errors(EmbeddedChannel client) {
        client.runPendingTasks();
        short version = ApiKeys.PRODUCE.latestVersion();
        List<Errors> errors = new ArrayList<>();
        for (ByteBuf response = client.readOutbound(); response != null; response = client.readOutbound()) {
            ByteBuffer bytes = response.skipBytes(Integer.BYTES).nioBuffer();
            ResponseHeader.parse(bytes, ApiKeys.PRODUCE.responseHeaderVersion(version));
            errors.addAll(ProduceResponse.parse(new ByteBufferAccessor(bytes), version)
                    .errorCounts()
                    .keySet());
        }
        return errors;
    }

    @Test
    void anUnserializableResponseClosesTheConnectionAndIsReleased() throws NodeStartException {
        short version = ApiKeys.FETCH.oldestVersion();
        var message = new FetchResponseData();
        message.nodeEndpoints().add(new NodeEndpoint().setNodeId(OTHER).setHost("of a later version"));
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        apis.register(ApiKeys.FETCH, () -> new KafkaEndpoint(ApiKeys.FETCH) {
            @Override
            public CompletableFuture<Reply> handle(Caller caller, KafkaRequest request) {
                return reply;
            }
        });
        AtomicInteger released = new AtomicInteger();
        EmbeddedChannel client = connect(memory);
        client.writeInbound(fetch(version, new MemoryNode().topic("t", 1)));

        reply.complete(new Reply(message, false, released::incrementAndGet));
        client.runPendingTasks();

        assertThat(client.isOpen()).isFalse();
        assertThat(released).hasValue(1);
    }

    private EmbeddedChannel connect(MemoryPool shared) {
        return connect(shared, RequestFramesTest.slot());
    }

    private EmbeddedChannel connect(MemoryPool shared, Slot slot) {
        RequestFrames frames = new RequestFrames(shared, slot, MAX_REQUEST_BYTES);
        return new EmbeddedChannel(
                frames,
                new KafkaConnection(
                        Caller.anonymous(InetAddress.getLoopbackAddress(), "connection"),
                        null,
                        apis,
                        new ThrottledLog(line -> {}, System::nanoTime),
                        frames,
                        slot,
                        responses,
                        new ResumeQueue(),
                        Duration.ofMinutes(10))) {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
            }
        };
    }

    private static ByteBuf fetch(int version, RegisteredTopic topic) {
        var data = new FetchRequestData()
                .setMaxWaitMs(0)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(topic.name())
                        .setTopicId(KafkaBackend.uuid(topic.id()))
                        .setPartitions(List.of(new FetchPartition().setPartitionMaxBytes(1 << 20)))));
        return framed(new FetchRequest(data, (short) version));
    }

    private static ByteBuf metadata() {
        return framed(new MetadataRequest(new MetadataRequestData(), ApiKeys.METADATA.latestVersion()));
    }

    private static ByteBuf produce(RegisteredTopic topic, int partition) {
        return produce(topic, partition, 10);
    }

    private static ByteBuf produce(RegisteredTopic topic, int partition, int valueBytes) {
        var data = new ProduceRequestData().setAcks((short) -1);
        data.topicData()
                .add(new TopicProduceData()
                        .setTopicId(KafkaBackend.uuid(topic.id()))
                        .setPartitionData(List.of(new PartitionProduceData()
                                .setIndex(partition)
                                .setRecords(MemoryRecords.readableRecords(MemoryNode.batch(valueBytes))))));
        return framed(new ProduceRequest(data, ApiKeys.PRODUCE.latestVersion()));
    }

    private static ByteBuf framed(AbstractRequest body) {
        ByteBuffer request = body.serializeWithHeader(new RequestHeader(body.apiKey(), body.version(), "client", 7));
        return Unpooled.buffer().writeInt(request.remaining()).writeBytes(request);
    }

    private static FetchResponseData parseFetch(int version, ByteBuf response) {
        ByteBuffer bytes = response.skipBytes(Integer.BYTES).nioBuffer();
        ResponseHeader.parse(bytes, ApiKeys.FETCH.responseHeaderVersion((short) version));
        return new FetchResponseData(new ByteBufferAccessor(bytes), (short) version);
    }
}
