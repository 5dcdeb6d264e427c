package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.BatchRules;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatchValidator;
import io.raftlog.record.RecordBatchValidator.Valid;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that records on a replica's disk are not readable until they are committed, because a new leader may truncate
 * them.
 */
class UncommittedReadsTest {
    private static final long TERM = 3;

    @TempDir
    private Path directory;

    private final HeldRaftGroup group = new HeldRaftGroup();
    private PartitionReplica replica;
    private PartitionStateMachine machine;

    @BeforeEach
    void lead() throws IOException {
        var id = new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0);
        replica = PartitionReplica.open(id, directory, new PartitionReplica.Settings(1 << 20, 4096), Runnable::run);
        machine = (PartitionStateMachine) replica.machine();
        machine.opened(group);
        machine.leaderReady(TERM);
    }

    @AfterEach
    void close() {
        machine.closed();
    }

    @Test
    void anUncommittedRecordIsNeitherReadNorFound() {
        commit(write("a"), 0);
        var readable = replica.readable(1, Isolation.READ_UNCOMMITTED);

        HeldRaftGroup.Held written = write("b");

        assertThat(machine.log().endOffset()).isEqualTo(2);
        assertThat(read()).as("read before it is committed").containsExactly("0=a");
        assertThat(readable).isNotDone();
        assertThat(replica.offsetForTime(0))
                .hasValueSatisfying(found -> assertThat(found.offset()).isZero());
        assertThat(replica.fetch(2, 1_000)).isInstanceOf(FetchResult.Refused.class);
        commit(written, 1);
        assertThat(read()).containsExactly("0=a", "1=b");
        assertThat(readable).isDone();
    }

    @Test
    void aFollowerServesOnlyCommittedRecords() {
        commit(write("a"), 0);
        HeldRaftGroup.Held written = write("b");
        machine.leaderLost();
        var readable = replica.readableAsFollower(1, Isolation.READ_UNCOMMITTED);

        assertThat(readAsFollower()).containsExactly("0=a");
        assertThat(readable).isNotDone();
        commit(written, 1);
        assertThat(readAsFollower()).containsExactly("0=a", "1=b");
        assertThat(readable).isDone();
    }

    @Test
    void aFollowerNeverServesARecordThatItHasYetToOverwrite() {
        commit(write("a"), 0);
        write("x");
        machine.leaderLost();
        group.held.clear();
        machine.leaderReady(TERM + 1);
        replica.append(Batches.of("b"));
        HeldRaftGroup.Held replacement = group.held.element();
        machine.leaderLost();
        var position = new EntryPosition(TERM + 1, 1);

        machine.truncate(1);
        machine.write(position, PartitionLogCommandCodec.encode(replacement.command(), 1), replacement.data());
        machine.apply(position, PartitionLogCommandCodec.encode(replacement.command(), 1));

        assertThat(readAsFollower()).as("read before it is overwritten").doesNotContain("1=x");
        machine.flush(1);
        assertThat(readAsFollower()).containsExactly("0=a", "1=b");
    }

    @Test
    void aFollowerNeverSaysThatAnOffsetIsOutOfRange() {
        commit(write("a"), 0);
        replica.advanceLogStart(1);
        commit(group.held.element(), 1);
        machine.leaderLost();

        for (long offset : new long[] {0, 2}) {
            var refused = (FetchResult.Refused) replica.fetchAsFollower(offset, 1_000, Isolation.READ_COMMITTED);
            assertThat(refused.refusal().code()).isEqualTo(ErrorCode.NOT_LEADER);
        }
    }

    @Test
    void commitsAreAnnouncedOnlyOnRequest() {
        commit(write("a"), 0);
        assertThat(group.announced).isEmpty();

        replica.announceCommits(Duration.ofHours(1));
        commit(write("b"), 1);
        replica.announceCommits(Duration.ZERO);
        commit(write("c"), 2);

        assertThat(group.announced).containsExactly(0L, 1L);
    }

    private List<String> readAsFollower() {
        var fetched = (FetchResult.Fetched) replica.fetchAsFollower(0, 1 << 20, Isolation.READ_UNCOMMITTED);
        return Batches.read(fetched.batches());
    }

    @Test
    void theEndOffsetIsTheHighWatermark() {
        write("a");

        assertThat(replica.endOffset()).isCompletedWithValue(0L);
        assertThat(replica.offsetForTime(0)).isEmpty();
    }

    @Test
    void theLargestTimestampIsThatOfARecordThatCanBeRead() {
        long[] timestamps = {900, 10, 30, 20, 30};
        for (int i = 0; i < timestamps.length; i++) {
            commit(write(dated(timestamps[i])), i);
        }
        assertThat(replica.largestTimestamp()).hasValue(new PartitionReplica.TimedOffset(0, 900));

        replica.advanceLogStart(1);
        commit(group.held.element(), timestamps.length);
        assertThat(replica.largestTimestamp()).hasValue(new PartitionReplica.TimedOffset(2, 30));
    }

    @Test
    void anUncommittedRecordDoesNotHideTheLargestTimestamp() {
        commit(write(dated(10)), 0);

        write(dated(20));

        assertThat(replica.largestTimestamp()).hasValue(new PartitionReplica.TimedOffset(0, 10));
    }

    @Test
    void theSearchForTheLargestTimestampReadsATrimmedBatchAtMostTwice() {
        int bytes = 900_000;
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 2 * bytes);
        builder.tryAppend(1L << 40, null, ByteBuffer.allocate(bytes), List.of());
        builder.tryAppend(0, null, ByteBuffer.allocate(1), List.of());
        commit(write(builder.build(-1, (short) -1, -1)), 0);
        replica.advanceLogStart(1);
        commit(group.held.element(), 1);
        assertThat(replica.largestTimestamp()).hasValue(new PartitionReplica.TimedOffset(1, 0));
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        assertThat(replica.largestTimestamp()).isPresent();

        // Count reads by allocation: each read of the batch allocates a buffer of the batch's size.
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(3L * bytes);
    }

    @Test
    void aSearchEndsAtTheFirstBatchWhoseHeaderMatches() {
        // The builder refuses negative timestamps, so set the base timestamp and the CRC here.
        ByteBuffer sent = dated(0).putLong(27, -2);
        var crc = new CRC32C();
        crc.update(sent.slice(21, sent.limit() - 21));
        var corrected =
                (Valid) RecordBatchValidator.validate(sent.putInt(17, (int) crc.getValue()), BatchRules.upTo(1_000));
        commit(write(corrected.batch()), 0);
        commit(write(dated(5)), 1);

        assertThat(replica.offsetForTime(-1)).hasValue(new PartitionReplica.TimedOffset(0, -1));
        assertThat(replica.offsetForTime(0)).hasValue(new PartitionReplica.TimedOffset(1, 5));
    }

    private static ByteBuffer dated(long timestamp) {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1_000);
        builder.tryAppend(timestamp, null, ByteBuffer.allocate(1), List.of());
        return builder.build(-1, (short) -1, -1);
    }

    private HeldRaftGroup.Held write(String value) {
        return write(Batches.of(value));
    }

    /** Appends a batch to this node's Raft log and disk, without committing it. */
    private HeldRaftGroup.Held write(ByteBuffer batch) {
        replica.append(batch);
        HeldRaftGroup.Held proposed = group.held.element();
        long index = machine.log().endOffset();
        machine.write(
                new EntryPosition(TERM, index),
                PartitionLogCommandCodec.encode(proposed.command(), 1),
                proposed.data());
        machine.flush(index);
        return proposed;
    }

    private void commit(HeldRaftGroup.Held written, long index) {
        machine.apply(new EntryPosition(TERM, index), PartitionLogCommandCodec.encode(written.command(), 1));
        group.commitNext();
    }

    private List<String> read() {
        return Batches.read(((FetchResult.Fetched) replica.fetch(0, 1 << 20)).batches());
    }
}
