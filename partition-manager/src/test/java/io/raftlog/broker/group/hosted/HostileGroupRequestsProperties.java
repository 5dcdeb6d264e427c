package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Sends unusual requests of all three protocols to one group. In virtual time it cheaply reaches states that the fuzzer
 * rarely does, because they need several members, timeouts or a failover.
 */
class HostileGroupRequestsProperties {
    private static final int STEPS = 40;

    /**
     * Regression seeds: one produced a log that no coordinator could load, and three made a classic group's protocol
     * upgrade fail.
     */
    @Example
    void earlierFindingsStayFixed() {
        LongStream.of(1_734_261, 7_919, 4_854_347, 9_890_831).forEach(this::noRequestMakesTheCoordinatorLogAnError);
    }

    @Property(tries = 100)
    void noRequestMakesTheCoordinatorLogAnError(@ForAll long seed) {
        var root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        var log = new ListAppender<ILoggingEvent>();
        log.start();
        root.addAppender(log);
        try {
            new Session(new Random(seed)).run(false);
            new Session(new Random(seed)).run(true);
        } finally {
            root.detachAppender(log);
        }

        assertThat(log.list.stream()
                        .filter(line -> line.getLevel().equals(Level.ERROR))
                        .filter(line -> line.getThreadName()
                                .equals(Thread.currentThread().getName()))
                        .map(line -> line.getFormattedMessage() + "\n"
                                + ThrowableProxyUtil.asString(line.getThrowableProxy()))
                        .findFirst())
                .isEmpty();
    }

    private static final class Session extends KafkaGroupRequests {
        private static final List<String> TOPICS = List.of(TOPIC, "repartition", "changelog", "other");

        private final Random random;
        private final List<String> members = new ArrayList<>(List.of("a", "b"));
        private final Map<String, Integer> epochs = new HashMap<>();

        Session(Random random) {
            this.random = random;
        }

        void run(boolean withQueues) {
            groups.log.apply(Commands.raiseLevel(Format.NEWEST_LEVEL, Set.of(1)));
            var noDelays = Map.of("streams.initial.rebalance.delay.ms", "0", "streams.assignment.interval.ms", "0");
            groups.log.apply(Commands.alterGroupConfigs(GROUP, oneIn(4) ? Map.of() : noDelays, Set.of(), 1));
            List<Runnable> classic =
                    List.of(this::join, this::join, this::sync, this::sync, this::heartbeat, this::leave);
            List<Runnable> consumer = List.of(this::consumerHeartbeat);
            List<Runnable> streams = List.of(this::streamsHeartbeat);
            List<List<Runnable>> protocols = anyOf(List.of(
                    List.of(classic),
                    List.of(classic, classic, consumer),
                    List.of(streams),
                    List.of(classic, consumer, streams)));
            List<Runnable> share = List.of(this::shareHeartbeat);
            if (withQueues) {
                protocols = oneIn(2) ? List.of(share) : List.of(share, classic, consumer);
            }
            List<Runnable> others = List.of(
                    this::commit,
                    this::fetchOffsets,
                    this::describe,
                    this::changeTopic,
                    this::changeTopic,
                    () -> groups.advance(600),
                    () -> groups.advance(mostly(600, 11_000, 70_000)),
                    () -> send(kafka.delete(List.of(GROUP))),
                    this::failOver);
            for (int step = 0; step < STEPS; step++) {
                anyOf(oneIn(3) ? others : anyOf(protocols)).run();
                groups.settle();
            }
            failOver();
            describe();
        }

        private void join() {
            var protocols = new JoinGroupRequestProtocolCollection();
            for (String name : list(1, i -> mostly("range", "other", ""))) {
                var subscription = new Subscription(list(1, i -> topic(TOPIC)), null, list(0, i -> partition()));
                byte[] metadata = Utils.toArray(ConsumerProtocol.serializeSubscription(subscription));
                protocols.add(new JoinGroupRequestProtocol().setName(name).setMetadata(corrupt(metadata)));
            }
            var request = new JoinGroupRequestData()
                    .setGroupId(GROUP)
                    .setMemberId(oneIn(2) ? "" : member())
                    .setGroupInstanceId(instance())
                    .setProtocolType(mostly("consumer", "connect", ""))
                    .setProtocols(protocols)
                    .setSessionTimeoutMs(10_000)
                    .setRebalanceTimeoutMs(number(10_000));
            send(kafka.join(context(ApiKeys.JOIN_GROUP, (short) mostly(3, 5, 9).intValue()), request)
                    .thenAccept(response -> learn(response.memberId(), response.generationId())));
        }

        private void sync() {
            String member = member();
            List<SyncGroupRequestAssignment> assignments = list(
                    1,
                    i -> new SyncGroupRequestAssignment()
                            .setMemberId(member())
                            .setAssignment(corrupt(Utils.toArray(
                                    ConsumerProtocol.serializeAssignment(new Assignment(list(1, j -> partition())))))));
            var request = new SyncGroupRequestData()
                    .setGroupId(GROUP)
                    .setMemberId(member)
                    .setGroupInstanceId(instance())
                    .setGenerationId(epoch(member))
                    .setAssignments(assignments);
            send(kafka.sync(latest(ApiKeys.SYNC_GROUP), request));
        }

        private void heartbeat() {
            String member = member();
            var request = new HeartbeatRequestData()
                    .setGroupId(GROUP)
                    .setMemberId(member)
                    .setGroupInstanceId(instance())
                    .setGenerationId(epoch(member));
            send(kafka.heartbeat(latest(ApiKeys.HEARTBEAT), request));
        }

        private void leave() {
            var request = new LeaveGroupRequestData()
                    .setGroupId(GROUP)
                    .setMembers(list(
                            1,
                            i -> new MemberIdentity()
                                    .setMemberId(mostly(member(), ""))
                                    .setGroupInstanceId(instance())));
            send(kafka.leave(latest(ApiKeys.LEAVE_GROUP), request));
        }

        private void consumerHeartbeat() {
            String member = member();
            int epoch = mostly(epoch(member), 0, -1, -1, -2);
            Uuid topicId = groups.log.images.latest().topic(TOPIC).isPresent() ? id() : Uuid.ONE_UUID;
            var request = new ConsumerGroupHeartbeatRequestData()
                    .setGroupId(GROUP)
                    .setMemberId(member)
                    .setMemberEpoch(epoch)
                    .setInstanceId(instance())
                    .setRebalanceTimeoutMs(number(10_000))
                    .setServerAssignor(oneIn(4) ? "range" : null)
                    .setSubscribedTopicNames(oneIn(4) ? null : list(1, i -> topic(TOPIC)))
                    .setSubscribedTopicRegex(oneIn(4) ? mostly(".*", "", "t") : null)
                    .setTopicPartitions(
                            oneIn(8)
                                    ? null
                                    : list(
                                            epoch == 0 ? 0 : 1,
                                            i -> new TopicPartitions()
                                                    .setTopicId(topicId)
                                                    .setPartitions(list(1, this::number))));
            send(kafka.consumerHeartbeat(context(ApiKeys.CONSUMER_GROUP_HEARTBEAT, (short) random.nextInt(2)), request)
                    .thenAccept(response -> learn(member, response.memberEpoch())));
        }

        private void shareHeartbeat() {
            String member = member();
            var request = new ShareGroupHeartbeatRequestData()
                    .setGroupId(GROUP)
                    .setMemberId(member)
                    .setMemberEpoch(mostly(epoch(member), 0, -1, -2))
                    .setSubscribedTopicNames(oneIn(4) ? null : list(1, i -> topic(TOPIC)));
            send(kafka.shareHeartbeat(latest(ApiKeys.SHARE_GROUP_HEARTBEAT), request, topic -> true)
                    .thenAccept(response -> learn(member, response.memberEpoch())));
        }

        private void streamsHeartbeat() {
            String member = member();
            int epoch = mostly(epoch(member), 0, -1, -2);
            var request = new StreamsGroupHeartbeatRequestData()
                    .setGroupId(GROUP)
                    .setMemberId(member)
                    .setMemberEpoch(epoch)
                    .setInstanceId(epoch == -2 || oneIn(2) ? mostly("instance", member) : null)
                    .setEndpointInformationEpoch(number(0))
                    .setProcessId(oneIn(8) ? null : mostly(member, "process"))
                    .setRebalanceTimeoutMs(number(10_000))
                    .setUserEndpoint(oneIn(3) ? new Endpoint().setHost("host") : null)
                    .setClientTags(oneIn(2) ? null : list(1, i -> keyValue()))
                    .setShutdownApplication(oneIn(20));
            if (epoch == 0) {
                request.setTopology(new Topology()
                        .setEpoch(number(0))
                        .setSubtopologies(list(1 + random.nextInt(2), this::subtopology)));
            }
            if (epoch == 0 || !oneIn(4)) {
                request.setActiveTasks(epoch == 0 ? List.of() : list(1, this::tasks))
                        .setStandbyTasks(epoch == 0 ? List.of() : list(0, this::tasks))
                        .setWarmupTasks(epoch == 0 ? List.of() : list(0, this::tasks));
            }
            if (oneIn(2)) {
                request.setTaskOffsets(list(1, this::taskOffset)).setTaskEndOffsets(list(1, this::taskOffset));
            }
            send(kafka.streamsHeartbeat(latest(ApiKeys.STREAMS_GROUP_HEARTBEAT), request, topic -> true)
                    .thenAccept(result -> learn(member, result.data().memberEpoch())));
        }

        private Subtopology subtopology(int index) {
            int first = index == 0 ? 1 : 0;
            return new Subtopology()
                    .setSubtopologyId(String.valueOf(number(index)))
                    .setSourceTopics(list(first, i -> topic(TOPIC)))
                    .setRepartitionSinkTopics(list(first, i -> topic("repartition")))
                    .setRepartitionSourceTopics(list(1 - first, i -> internalTopic("repartition")))
                    .setStateChangelogTopics(list(oneIn(3) ? 1 : 0, i -> internalTopic("changelog")))
                    .setCopartitionGroups(list(
                            0,
                            i -> new CopartitionGroup()
                                    .setSourceTopics(list(first, j -> (short) number(j)))
                                    .setRepartitionSourceTopics(list(1 - first, j -> (short) number(j)))));
        }

        private TopicInfo internalTopic(String name) {
            return new TopicInfo()
                    .setName(topic(name))
                    .setPartitions(number(0))
                    .setReplicationFactor((short) number(0))
                    .setTopicConfigs(list(1, i -> keyValue()));
        }

        private TaskIds tasks(int index) {
            return new TaskIds().setSubtopologyId(String.valueOf(number(index))).setPartitions(list(1, this::number));
        }

        private TaskOffset taskOffset(int index) {
            return new TaskOffset()
                    .setSubtopologyId(String.valueOf(number(0)))
                    .setPartition(number(index))
                    .setOffset(number(0));
        }

        private KeyValue keyValue() {
            return new KeyValue().setKey(mostly("key", "")).setValue("value");
        }

        private void commit() {
            String member = mostly(member(), "");
            var topic = new OffsetCommitRequestTopic()
                    .setName(topic(TOPIC))
                    .setPartitions(list(
                            1,
                            i -> new OffsetCommitRequestPartition()
                                    .setPartitionIndex(number(0))
                                    .setCommittedOffset(number(0))));
            var request = new OffsetCommitRequestData()
                    .setGroupId(GROUP)
                    .setMemberId(member)
                    .setGroupInstanceId(instance())
                    .setGenerationIdOrMemberEpoch(mostly(epoch(member), -1))
                    .setTopics(List.of(topic));
            send(kafka.commit(context(ApiKeys.OFFSET_COMMIT, BY_NAME), request, name -> Errors.NONE));
        }

        private void fetchOffsets() {
            String member = member();
            var request = new OffsetFetchRequestGroup()
                    .setGroupId(GROUP)
                    .setMemberId(oneIn(3) ? null : member)
                    .setMemberEpoch(epoch(member))
                    .setTopics(null);
            send(kafka.offsets(latest(ApiKeys.OFFSET_FETCH), request, oneIn(2), topic -> Errors.NONE));
        }

        private void describe() {
            send(kafka.describe(latest(ApiKeys.DESCRIBE_GROUPS), List.of(GROUP)));
            send(kafka.describeConsumerGroups(List.of(GROUP)));
            send(kafka.describeStreamsGroups(List.of(GROUP)));
            assertThat(groups.describe()).isNotNull();
        }

        private void changeTopic() {
            String name = anyOf(TOPICS);
            if (groups.log.images.latest().topic(name).isEmpty()) {
                groups.log.createTopic(name, mostly(1, 2));
            } else if (oneIn(2)) {
                groups.log.deleteTopic(name);
            }
        }

        /**
         * Does not wait for the response, because a request of the classic protocol may block until other members send
         * theirs.
         */
        private void send(CompletableFuture<?> response) {
            groups.settle();
            response.getNow(null);
        }

        private void learn(String member, int epoch) {
            if (!member.isEmpty() && !members.contains(member)) {
                members.add(member);
            }
            epochs.put(member, Math.max(0, epoch));
        }

        /** Prefers the members that joined last. */
        private String member() {
            return mostly(members.get(members.size() - 1 - random.nextInt(2)), anyOf(members));
        }

        private int epoch(String member) {
            return number(epochs.getOrDefault(member, 0));
        }

        private @Nullable String instance() {
            return oneIn(4) ? mostly("instance", "other", "") : null;
        }

        private String topic(String usual) {
            return mostly(usual, anyOf(TOPICS));
        }

        private TopicPartition partition() {
            return new TopicPartition(topic(TOPIC), number(0));
        }

        private byte[] corrupt(byte[] usual) {
            return mostly(usual, new byte[0], new byte[2], new byte[] {-1, -1});
        }

        private int number(int usual) {
            return mostly(usual, usual + 1, usual - 1, -2, Integer.MAX_VALUE);
        }

        private <T> List<T> list(int usualSize, IntFunction<T> element) {
            return new ArrayList<>(IntStream.range(0, mostly(usualSize, 0, 1, 2, 3))
                    .mapToObj(element)
                    .toList());
        }

        @SafeVarargs
        private <T> T mostly(T usual, T... others) {
            return oneIn(8) ? others[random.nextInt(others.length)] : usual;
        }

        private <T> T anyOf(List<T> alternatives) {
            return alternatives.get(random.nextInt(alternatives.size()));
        }

        private boolean oneIn(int count) {
            return random.nextInt(count) == 0;
        }

        private static RequestContext latest(ApiKeys api) {
            return context(api, api.latestVersion());
        }
    }
}
