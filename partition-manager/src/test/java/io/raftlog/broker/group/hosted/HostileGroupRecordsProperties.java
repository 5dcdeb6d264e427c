package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.hostile.Garbled;
import io.raftlog.metadata.GroupLogImage;
import io.raftlog.metadata.GroupLogImage.Kept;
import io.raftlog.metadata.GroupRecord;
import io.raftlog.metadata.MemoryGroupLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Tests that a group log with damaged records either loads and serves all queries, or is rejected with the offset of
 * the invalid record.
 */
class HostileGroupRecordsProperties {
    /** The records of two members, their commits and a reset. */
    private static final List<Kept> WRITTEN = written();

    private final GroupIndex index = new GroupIndex(new SnapshotRegistry(new LogContext()), new HeartbeatWaiters());

    @Example
    void thereIsARecordOfEveryKind() {
        GroupRecordSerde bytes = new GroupRecordSerde();

        assertThat(WRITTEN.stream()
                        .map(kept -> bytes.read(kept.offset(), kept.record().key(), value(kept)))
                        .map(record -> GroupNote.is(record)
                                ? GroupNote.keyOf(record).getKindCase().name()
                                : record.key().getClass().getSimpleName()))
                .contains(
                        "REBALANCE_SLOT",
                        "RESET",
                        "TOPIC_ID",
                        "ConsumerGroupMetadataKey",
                        "ConsumerGroupMemberMetadataKey",
                        "ConsumerGroupTargetAssignmentMemberKey",
                        "ConsumerGroupCurrentMemberAssignmentKey",
                        "OffsetCommitKey");
        assertThat(load(WRITTEN)).isEmpty();
    }

    @Property(tries = 3_000)
    void aGarbledRecordIsReadOrRefusedByItsOffset(
            @ForAll @IntRange(max = 1_000) int which,
            @ForAll("damages") UnaryOperator<byte[]> damage,
            @ForAll boolean inKey) {
        List<Kept> records = new ArrayList<>(WRITTEN);
        Kept hit = records.get(which % records.size());
        ByteBuffer key = hit.record().key();
        ByteBuffer value = value(hit);
        records.set(
                which % records.size(),
                new Kept(
                        hit.offset(),
                        inKey
                                ? new GroupRecord(garbled(key, damage), value)
                                : new GroupRecord(key, garbled(value, damage))));

        Optional<Throwable> refused = load(records);

        if (refused.isPresent()) {
            assertThat(refused.get())
                    .isInstanceOf(CorruptGroupLogException.class)
                    .hasMessageContaining("offset " + hit.offset() + " of the log of consumer groups");
        } else {
            assertThat(new RebalanceHistory(index, Time.SYSTEM).history(SimulatedGroups.GROUP))
                    .isNotNull();
            assertThat(new TopicNotes(index, () -> {
                                throw new AssertionError("unexpected call");
                            })
                            .partitionCounts(SimulatedGroups.GROUP))
                    .isNotNull();
            index.note(ResetNotes.key(SimulatedGroups.GROUP))
                    .ifPresent(reset -> assertThat(ResetNotes.read(reset)).isNotNull());
        }
    }

    /** Why the log was refused; empty if it was loaded. */
    private Optional<Throwable> load(List<Kept> records) {
        var partition = new GroupLogPartition(
                new MemoryGroupLog().leader(),
                new GroupLogImage(1, 1_000, records),
                (id, epoch, phase) -> true,
                Runnable::run,
                failure -> {});
        try {
            partition.load(new TopicPartition("groups", 0), new Index()).join();
            return Optional.empty();
        } catch (CompletionException e) {
            return Optional.of(Objects.requireNonNull(e.getCause()));
        }
    }

    private final class Index implements CoordinatorPlayback<CoordinatorRecord> {
        @Override
        public void replay(long offset, long producerId, short producerEpoch, CoordinatorRecord record) {
            if (GroupNote.is(record)) {
                index.replayNote(record);
            } else {
                index.replay(record);
            }
        }

        @Override
        public void replayEndTransactionMarker(long producerId, short producerEpoch, TransactionResult result) {}

        @Override
        public void updateLastWrittenOffset(long offset) {}

        @Override
        public void updateLastCommittedOffset(long offset) {}
    }

    private static List<Kept> written() {
        SimulatedGroups groups = new SimulatedGroups(6);
        for (int i = 1; i <= 2; i++) {
            groups.await(groups.heartbeat(new UUID(5, i), GroupCoordinator.JOIN_EPOCH, Set.of()));
        }
        List<Kept> records = new ArrayList<>(groups.log.image().inOrder());
        groups.advance(60_000);
        groups.settle();
        groups.await(groups.commit(Optional.empty(), 1, 42));
        records.addAll(groups.log.image().inOrder());
        GroupRecordSerde bytes = new GroupRecordSerde();
        CoordinatorRecord reset = GroupNote.record(
                ResetNotes.key(SimulatedGroups.GROUP),
                ResetNotes.note(5, List.of(new Offset(groups.partition(1), SimulatedGroups.TOPIC, 42, 3, "m"))));
        records.add(new Kept(
                900,
                new GroupRecord(
                        ByteBuffer.wrap(bytes.serializeKey(reset)),
                        ByteBuffer.wrap(Objects.requireNonNull(bytes.serializeValue(reset))))));
        return List.copyOf(records);
    }

    private static ByteBuffer value(Kept kept) {
        return Objects.requireNonNull(kept.record().value());
    }

    private static ByteBuffer garbled(ByteBuffer bytes, UnaryOperator<byte[]> damage) {
        byte[] intact = new byte[bytes.remaining()];
        bytes.duplicate().get(intact);
        return ByteBuffer.wrap(damage.apply(intact));
    }

    @Provide
    Arbitrary<UnaryOperator<byte[]>> damages() {
        return Garbled.damages();
    }
}
