package io.raftlog.partition;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.PartitionLogCommand.ChangeQueues;
import io.raftlog.partition.PartitionLogCommand.ChangeRemote;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.partition.PartitionLogCommand.LimitCompaction;
import io.raftlog.partition.PartitionLogCommand.Truncate;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.partition.v1.QueueChanges;
import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.partition.v1.StoredCheckpoint;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.record.TransactionMarker;
import io.raftlog.replay.ExtremeValues;
import io.raftlog.replay.RecordedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Generates and records the log of a release's partition. */
final class PartitionRecorder {
    private static final List<String> OWNERS = List.of("", "", "User:ann", "User:bob", "User:eve");

    private final Random random = new Random(1);
    private final int level;
    private final PartitionReplayer replica;
    private final RecordedLog log;
    private long term;

    private PartitionRecorder(int level, PartitionReplayer replica, RecordedLog log) {
        this.level = level;
        this.replica = replica;
        this.log = log;
    }

    /** @param level the cluster level of the release */
    static void record(Path directory, int level) throws IOException {
        var replica = new PartitionReplayer();
        try (var log = new RecordedLog(directory, "partition", replica)) {
            new PartitionRecorder(level, replica, log).record();
        }
        try (var log = new RecordedLog(directory, "extremes", replica)) {
            new PartitionRecorder(level, replica, log).extremes();
        }
        try (var log = new RecordedLog(directory, "tiering", replica)) {
            new PartitionRecorder(level, replica, log).tiering();
        }
    }

    private void record() {
        for (int partition = 0; partition < 30; partition++) {
            newPartition();
            // Many producers fill several pages of the table.
            int producers = partition % 10 == 0 ? 400 : 4;
            for (int i = 0; i < 300; i++) {
                term += oneIn(15) ? 1 : 0;
                byte[] command = bytes(next(producers));
                if (producers < 10 && oneIn(8)) {
                    byte[] resized = Arrays.copyOf(command, command.length + (oneIn(3) ? random.nextInt(-9, 9) : 0));
                    int position = random.nextInt(resized.length);
                    // A later release knows more versions and kinds, so these two bytes only become zero.
                    applyDamaged(resized, position, position < 2 ? 0 : random.nextInt(-1, 4));
                } else {
                    log.apply(command);
                }
            }
        }
        newPartition();
        BatchMeta half = new BatchMeta(61, 1 << 30, 0, 0, -1, (short) -1, -1);
        for (int count : List.of(1 << 30, (1 << 30) - 1)) {
            log.apply(bytes(
                    new AppendBatches(term, 0, List.of(half, new BatchMeta(61, count, 0, 0, -1, (short) -1, -1)))));
        }
        var owned = new BatchMeta(61, 1, 0, 0, 1, (short) 0, 0, new TransactionPart(1, null), "o");
        byte[] valid = bytes(new AppendBatches(term, replica.state().nextOffset(), List.of(owned, owned)));
        for (int position = 2; position < valid.length; position++) {
            for (int value : List.of(-1, 0, 2)) {
                applyDamaged(valid.clone(), position, value);
            }
        }
        // The last byte of the number of batches.
        applyDamaged(Arrays.copyOf(valid, 22), 21, 0);
        manyDeadRanges();
        newPartition();
        log.apply(bytes(changeQueues(QueueChange.newBuilder().setLevel(level))));
        manyDeadRanges();
        manyWaitingRanges();
    }

    /** Uploads that race with retention and truncations, and replicas that have lost their list of remote segments. */
    private void tiering() throws IOException {
        for (int partition = 0; partition < 20; partition++) {
            newPartition();
            for (int i = 0; i < 200; i++) {
                PartitionState state = replica.state();
                long offset = Math.max(0, state.nextOffset() + random.nextInt(-30, 3));
                switch (random.nextInt(40)) {
                    case 0 -> log.apply(bytes(new Truncate(term++, oneIn(6) ? 0 : offset)));
                    case 1 -> log.apply(bytes(new LimitCompaction(term, offset)));
                    case 2 -> loseAndRestoreStart();
                    case 3, 4, 5, 6, 7, 8, 9, 10 -> log.apply(bytes(added(upload())));
                    default -> log.apply(bytes(next(4)));
                }
            }
        }
        newPartition();
        log.apply(bytes(new AppendBatches(term, 0, List.of(batch(-1)))));
        ChangeRemote upload = added(segment(0, 1));
        byte[] before = replica.snapshot();
        for (List<Message> variants : ExtremeValues.variants(upload.change()).values()) {
            for (Message variant : variants) {
                log.apply(bytes(new ChangeRemote(term, (RemoteChange) variant)));
                log.restore(before);
            }
        }
        log.apply(bytes(new ChangeRemote(term, RemoteChange.getDefaultInstance())));
        RemoteChange.Builder withGap = RemoteChange.newBuilder();
        withGap.getRestoredBuilder()
                .getOlderBuilder()
                .addSegments(segment(0, 1).toProto())
                .addSegments(segment(2, 3).toProto());
        log.apply(bytes(new ChangeRemote(term, withGap.build())));
        for (PartitionLogCommand command : List.of(new Truncate(term, 0), new LimitCompaction(term, 0), upload)) {
            byte[] valid = bytes(command);
            // The format of level 1 has none of these commands.
            applyDamaged(valid.clone(), 0, 1);
            for (int position = 2; position < valid.length; position++) {
                applyDamaged(valid.clone(), position, -1);
            }
        }
    }

    /** Usually continues the list, or takes the place of its first segment. */
    private RemoteSegment upload() {
        PartitionState state = replica.state();
        List<RemoteSegment> listed = state.remote().segments();
        int error = oneIn(4) ? random.nextInt(-2, 3) : 0;
        if (!listed.isEmpty() && oneIn(4)) {
            return segment(state.logStartOffset() + error, listed.get(0).endOffset() + (oneIn(4) ? 1 : 0));
        }
        long base = (listed.isEmpty() ? state.logStartOffset() : state.remote().endOffset()) + error;
        return segment(base, base + random.nextInt(1, 12));
    }

    private RemoteSegment segment(long from, long to) {
        long base = Math.max(0, from);
        long end = Math.max(base + 1, to);
        return new RemoteSegment(base, end, end, 61, (int) term, 1, 99, random.nextInt(2), random.nextLong());
    }

    private ChangeRemote added(RemoteSegment segment) {
        return new ChangeRemote(
                term, RemoteChange.newBuilder().setAdded(segment.toProto()).build());
    }

    /** The log begins at a local segment, as after the loss of the checkpoint. The restored list may be late, or come twice. */
    private void loseAndRestoreStart() throws IOException {
        RemoteSegments listed = replica.state().remote();
        long listedStart = replica.state().logStartOffset();
        long lostStart = Math.min(
                replica.state().nextOffset(), Math.max(listedStart, listed.endOffset() + random.nextInt(-4, 2)));
        log.apply(bytes(new AdvanceLogStart(term, lostStart)));
        log.restore(StoredCheckpoint.parseFrom(replica.snapshot()).toBuilder()
                .setRemote(RemoteSegments.LOST.toProto())
                .build()
                .toByteArray());
        if (oneIn(2)) {
            log.apply(bytes(added(upload())));
        }
        for (int changes = random.nextInt(1, 3); changes > 0; changes--) {
            RemoteChange.Restored restored = listed.toRestore(listedStart, lostStart - (oneIn(4) ? 1 : 0));
            log.apply(bytes(new ChangeRemote(
                    term, RemoteChange.newBuilder().setRestored(restored).build())));
        }
    }

    /** See {@link ExtremeValues}. */
    private void extremes() {
        QueueChange.Builder change = QueueChange.newBuilder().setQueue("jobs");
        change.getResetBuilder();
        change.addRangesBuilder().setEnd(5);
        for (QueueRange.Status status : List.of(QueueRange.Status.UNFINISHED, QueueRange.Status.REJECTED)) {
            change.getRangesBuilder(0).setStatus(status);
            for (QueueChange.Builder base :
                    List.of(change, change.clone().clearRanges(), change.clone().setDelete(true))) {
                ExtremeValues.variants(base.build()).values().stream()
                        .flatMap(List::stream)
                        .forEach(variant -> {
                            newPartition();
                            log.apply(bytes(changeQueues(((QueueChange) variant).toBuilder())));
                        });
            }
        }
        for (int i = 0; i < ExtremeValues.INTS.size(); i++) {
            int small = Math.abs(ExtremeValues.INTS.get(i));
            long large = Math.abs(ExtremeValues.LONGS.get(i));
            var part = new TransactionPart(large, null);
            var batch = new BatchMeta(
                    61, small + 1, 0, large, large, (short) small, small, part, ExtremeValues.TEXTS.get(i));
            newPartition();
            log.apply(bytes(new AppendBatches(small, 0, List.of(batch))));
            log.apply(bytes(new AdvanceLogStart(small, large)));
        }
    }

    private void newPartition() {
        log.restore(new PartitionReplayer().snapshot());
        term = 1;
    }

    /** What is left of a command may be valid but absurd, so the log continues from the state before it. */
    private void applyDamaged(byte[] command, int position, int value) {
        byte[] before = replica.snapshot();
        command[position] = (byte) value;
        if (!log.apply(command).equals("invalid")) {
            log.restore(before);
        }
    }

    private PartitionLogCommand next(int producers) {
        PartitionState state = replica.state();
        long offset = state.nextOffset() + random.nextInt(-60, 3);
        return switch (random.nextInt(30)) {
            case 0 -> new AdvanceLogStart(term, offset);
            case 1 -> new ForgetProducers(term, producers > 10 ? offset - 400 : offset);
            case 2 -> new Barrier(term);
            case 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 -> changeQueues(queueChange());
            default ->
                new AppendBatches(
                        term,
                        state.nextOffset(),
                        Stream.generate(() -> batch(random.nextInt(-1, producers)))
                                .limit(oneIn(3) ? random.nextInt(1, 5) : 1)
                                .toList());
        };
    }

    private BatchMeta batch(long producerId) {
        int count = random.nextInt(1, 5);
        if (producerId < 0) {
            return new BatchMeta(61, count, 0, 0, -1, (short) -1, -1);
        }
        ProducerSequence known = replica.state().producers().get(producerId);
        int epoch = known == null ? 0 : known.describe(producerId).epoch();
        LatestTransaction latest = known == null ? null : known.transaction();
        boolean open = latest != null && latest.open();
        long number = latest == null ? 1 : latest.number() + (open ? 0 : 1);
        TransactionMarker marker = oneIn(open ? 3 : 15) ? replica.state().markerFor(producerId, oneIn(2)) : null;
        return new BatchMeta(
                61,
                marker == null ? count : 1,
                0,
                random.nextInt(-1, 100),
                producerId,
                (short) Math.max(0, epoch + (oneIn(10) ? random.nextInt(-1, 2) : 0)),
                oneIn(20) ? Integer.MAX_VALUE - 1 : random.nextInt(20),
                marker != null || open || oneIn(4) ? new TransactionPart(number, marker) : null,
                OWNERS.get(random.nextInt(OWNERS.size())));
    }

    private QueueChange.Builder queueChange() {
        String name = oneIn(3) ? "mail" : "jobs";
        QueueChange.Builder change = QueueChange.newBuilder()
                .setQueue(name)
                .setVersion(oneIn(5) ? random.nextInt(100) : 0)
                .setDelete(oneIn(40));
        if (oneIn(60)) {
            change.setLevel(level);
        }
        change.setCopied(oneIn(20));
        long next = replica.state().queues().toProto().getQueuesList().stream()
                .filter(queue -> queue.getName().equals(name))
                .mapToLong(StoredQueues.Queue::getNext)
                .findFirst()
                .orElse(-1);
        if (oneIn(next < 0 ? 2 : 30)) {
            change.getResetBuilder()
                    .setOffset(random.nextLong(replica.state().nextOffset() + 1))
                    .setOwner(OWNERS.get(random.nextInt(OWNERS.size())))
                    .setCopied(oneIn(2));
            return change;
        }
        for (int ranges = random.nextInt(3); ranges > 0; ranges--) {
            long first = next - (oneIn(2) ? 0 : random.nextInt(12));
            change.addRangesBuilder()
                    .setFirst(first)
                    .setEnd(first + random.nextInt(6))
                    .setStatusValue(random.nextInt(5))
                    .setDeliveries(random.nextInt(2))
                    .setRetries(oneIn(5) ? 1 : 0)
                    .setExcused(oneIn(5) ? 1 : 0)
                    .setSessionBound(oneIn(5))
                    .setNotBeforeMs(oneIn(5) ? 1_000 : 0);
        }
        return change;
    }

    private void manyDeadRanges() {
        QueueChange.Builder change = QueueChange.newBuilder().setQueue("jobs");
        change.getResetBuilder();
        for (int offset = 0; offset < 1_010; offset++) {
            // Neighbors differ, so that they are not merged.
            change.addRangesBuilder().setFirst(offset).setEnd(offset + 1L).setStatusValue(2 + offset % 2);
            if (offset >= 997 && (offset < 1_003 || offset == 1_009)) {
                log.apply(bytes(changeQueues(change)));
                change = QueueChange.newBuilder().setQueue("jobs");
            }
        }
        change.addRangesBuilder().setFirst(1_011).setEnd(1_012);
        log.apply(bytes(changeQueues(change)));
    }

    /** Fills several pages with delayed jobs, and then finishes, kills and deletes some in each. */
    private void manyWaitingRanges() {
        int jobs = 3_000;
        newPartition();
        log.apply(bytes(new AppendBatches(term, 0, List.of(new BatchMeta(61, jobs, 0, 0, -1, (short) -1, -1)))));
        QueueChange.Builder change = QueueChange.newBuilder().setQueue("jobs").setLevel(level);
        change.getResetBuilder();
        for (int offset = 0; offset < jobs; offset++) {
            change.addRangesBuilder()
                    .setFirst(offset)
                    .setEnd(offset + 1L)
                    .setStatus(QueueRange.Status.UNFINISHED)
                    .setDeliveries(random.nextInt(1, 3))
                    .setNotBeforeMs(1_800_000_000_000L + random.nextInt(100_000));
        }
        log.apply(bytes(changeQueues(change)));
        for (int i = 0; i < 100; i++) {
            int first = random.nextInt(jobs - 100);
            change = QueueChange.newBuilder().setQueue("jobs");
            change.addRangesBuilder()
                    .setFirst(first)
                    .setEnd(first + random.nextLong(1, 100))
                    .setStatusValue(random.nextInt(4));
            log.apply(bytes(oneIn(10) ? new AdvanceLogStart(term, 20L * i) : changeQueues(change)));
        }
    }

    private ChangeQueues changeQueues(QueueChange.Builder change) {
        return new ChangeQueues(
                term, QueueChanges.newBuilder().addChanges(change).build());
    }

    private byte[] bytes(PartitionLogCommand command) {
        return ByteString.copyFrom(PartitionLogCommandCodec.encode(command, level))
                .toByteArray();
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }
}
