package io.raftlog.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.Serdes;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.FakePartition;
import io.raftlog.client.fake.ModelCoordinator;
import io.raftlog.client.fake.UnreliableCoordinator;
import io.raftlog.client.internal.group.GroupSubscription;
import io.raftlog.client.internal.group.MemberHeartbeat;
import io.raftlog.client.internal.group.MemberHeartbeatResponse;
import io.raftlog.client.internal.group.MemberIdentity;
import io.raftlog.client.internal.group.MemberProfile;
import io.raftlog.client.internal.group.Membership;
import io.raftlog.client.internal.producer.RecordSender;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Simulates group members that copy the offset of each input record to an output topic, in transactions. The injected
 * faults are lost coordinator requests and responses, member crashes, and fencing in the middle of a commit.
 *
 * <p>A run is deterministic for its seed, because one thread executes all steps and each commit completes before the
 * next step.
 */
final class ProcessSimulation implements AutoCloseable {
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 40;
    private static final GroupSubscription SUBSCRIPTION = new GroupSubscription(Set.of("input"), "");
    private static final List<Record> INPUT = input();

    private final Random random;
    private final FakeCluster cluster = new FakeCluster(1);
    private final List<FakePartition> inputPartitions = cluster.createTopic("input", PARTITIONS);
    private final List<FakePartition> outputPartitions = cluster.createTopic("output", PARTITIONS);
    private final ClusterRouter router = cluster.router(1);
    private final CachedTopic inputTopic = router.metadata().topic("input").join();
    private final ModelCoordinator coordinator = new ModelCoordinator(
            () -> inputPartitions.stream().collect(Collectors.toMap(FakePartition::id, each -> "input")));
    private final List<Member> members = new ArrayList<>();
    private final List<Throwable> fatalErrors = new ArrayList<>();
    private boolean faults = true;

    ProcessSimulation(long seed) {
        random = new Random(seed);
        coordinator.endTransactionsWith(cluster::end);
    }

    private static List<Record> input() {
        RecordBatchBuilder builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 16);
        for (int i = 0; i < RECORDS; i++) {
            builder.tryAppend(i, null, ByteBuffer.allocate(0), List.of());
        }
        List<Record> records = new ArrayList<>();
        RecordBatch.of(builder.build(1, (short) 0, 0)).records(0).forEach(records::add);
        return records;
    }

    void run(int steps) throws Exception {
        members.add(new Member());
        members.add(new Member());
        for (int i = 0; i < steps; i++) {
            step(members.get(random.nextInt(members.size())));
        }
        drain();
        verify();
    }

    private void step(Member member) throws Exception {
        switch (random.nextInt(20)) {
            case 0 -> coordinator.expire(member.profile.memberId());
            case 1 -> {
                // The member crashes and restarts with a new member id.
                member.sender.close();
                coordinator.expire(member.profile.memberId());
                members.set(members.indexOf(member), new Member());
            }
            case 2, 3, 4, 5, 6, 7 -> member.heartbeat();
            case 8, 9, 10, 11, 12 -> member.commit(member.owned());
            default -> member.process(1 + random.nextInt(3));
        }
    }

    /**
     * Disables the faults, and runs enough rounds for all members to rejoin, rebalance and commit the remaining
     * records.
     */
    private void drain() throws Exception {
        faults = false;
        for (int round = 0; round < 8; round++) {
            for (Member member : members) {
                member.heartbeat();
                member.process(RECORDS);
                member.commit(member.owned());
            }
        }
        coordinator.expireAll();
        coordinator.expireAbandonedTransactions();
    }

    private void verify() {
        assertThat(fatalErrors).isEmpty();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(coordinator.committed(inputPartitions.get(partition).id()))
                    .contains((long) RECORDS);
            assertThat(outputPartitions.get(partition).records())
                    .extracting(record -> Objects.requireNonNull(record.value()).getLong())
                    .as("the committed output of partition %d", partition)
                    .containsExactlyElementsOf(
                            LongStream.range(0, RECORDS).boxed().toList());
        }
    }

    @Override
    public void close() {
        members.forEach(member -> member.sender.close());
        router.close();
        cluster.close();
    }

    /**
     * A simulated member. It uses the real classes for output and commits, and a synchronous model of the group
     * session.
     */
    private final class Member implements Membership {
        final MemberProfile profile = new MemberProfile(
                "copy", new UUID(random.nextLong(), random.nextLong()), "", "test", Duration.ofHours(1));
        final RecordSender sender = TransactionalCommits.sender(router);
        private final UncommittedOutput<Long, Long> output = new UncommittedOutput<>(
                (record, out) -> out.send(
                        ProducerRecord.<Long, Long>of("output", record.offset()).withPartition(record.partition())),
                router,
                new Observers(List.of()),
                new RecordEncoder<>(Serdes.long64(), Serdes.long64(), RecordEncoder.BY_KEY, topic -> 0),
                profile.groupId(),
                Optional.empty());
        /** The offset of the next record to process in each owned partition. */
        private final Map<OwnedPartition, Long> positions = new LinkedHashMap<>();

        private final TransactionalCommits commits = new TransactionalCommits(
                new GroupCommits(
                        new UnreliableCoordinator(coordinator, this::nextFault),
                        this,
                        positions::containsKey,
                        Duration.ofHours(1),
                        router.timer()),
                output,
                sender,
                router.metadata(),
                fatalErrors::add,
                Runnable::run);
        private int epoch = MemberHeartbeat.JOIN;

        /**
         * Chooses the fault for the next coordinator request. As a side effect, sometimes expires the member in the middle of a commit.
         */
        private int nextFault() {
            if (!faults) {
                return Integer.MAX_VALUE;
            }
            if (random.nextInt(12) == 0) {
                coordinator.expire(profile.memberId());
                fenced();
                heartbeat();
            }
            return random.nextInt(6);
        }

        List<OwnedPartition> owned() {
            return List.copyOf(positions.keySet());
        }

        void heartbeat() {
            Set<PartitionId> held = owned().stream().map(OwnedPartition::id).collect(Collectors.toSet());
            MemberHeartbeatResponse response;
            try {
                response = coordinator.handleHeartbeat(
                        profile, new MemberHeartbeat(epoch, MemberHeartbeat.Extent.ALL, SUBSCRIPTION, held));
            } catch (CallFailedException e) {
                fenced();
                return;
            }
            epoch = response.epoch();
            Set<PartitionId> assigned = response.assignment().orElseThrow().keySet();
            List<OwnedPartition> revoked = owned().stream()
                    .filter(each -> !assigned.contains(each.id()))
                    .toList();
            IntStream.range(0, PARTITIONS)
                    .mapToObj(inputTopic::partitionId)
                    .filter(id -> assigned.contains(id) && !held.contains(id))
                    .forEach(this::acquire);
            commit(revoked);
            revoked.forEach(this::release);
        }

        private void acquire(PartitionId id) {
            long committed = coordinator.committed(id).orElse(0L);
            positions.put(
                    new OwnedPartition(id, new TopicPartition("input", id.partition()), inputTopic, committed),
                    committed);
        }

        private void release(OwnedPartition partition) {
            if (positions.remove(partition) != null) {
                output.ended(partition.name());
            }
        }

        private void fenced() {
            owned().forEach(this::release);
            epoch = MemberHeartbeat.JOIN;
        }

        void process(int count) throws Exception {
            for (Map.Entry<OwnedPartition, Long> position : positions.entrySet()) {
                long end = Math.min(RECORDS, position.getValue() + count);
                for (Record record : INPUT.subList(position.getValue().intValue(), (int) end)) {
                    output.handle(new ConsumerRecord<>(
                            position.getKey().name(),
                            record.offset(),
                            record.timestamp(),
                            1,
                            record.key(),
                            record.value(),
                            List::of,
                            Serdes.long64(),
                            Serdes.long64()));
                }
                position.setValue(end);
            }
        }

        void commit(List<OwnedPartition> partitions) {
            Map<OwnedPartition, Long> offsets = new HashMap<>(positions);
            offsets.entrySet()
                    .removeIf(each -> !partitions.contains(each.getKey())
                            || each.getValue() <= each.getKey().committed());
            try {
                commits.commit(offsets, false).join();
            } catch (CompletionException e) {
                assertThat(Futures.cause(e)).isInstanceOf(CallFailedException.class);
            }
        }

        @Override
        public MemberIdentity identity() {
            return profile.at(epoch);
        }

        @Override
        public boolean isMember() {
            return epoch != MemberHeartbeat.JOIN;
        }

        @Override
        public CompletableFuture<Void> confirm() {
            return CompletableFuture.completedFuture(null);
        }
    }
}
