package io.raftlog.partition;

import com.google.protobuf.ByteString;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.PartitionLogCommand.ChangeQueues;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.partition.v1.QueueChanges;
import io.raftlog.partition.v1.QueueRange;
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
        if (level > 1 && oneIn(60)) {
            change.setLevel(level);
        }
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
                    .setExcused(level > 1 && oneIn(5) ? 1 : 0)
                    .setSessionBound(level > 1 && oneIn(5))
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
