package io.raftlog.partition.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.StoredQueues;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** A queue that has any state gets any other. */
class QueueCopyProperties {
    private static final String QUEUE = "jobs";

    @Property(tries = 300)
    void eachRecordHasTheStateOfTheSourceAndNoWorker(@ForAll long seed) {
        var random = new SplittableRandom(seed);
        PartitionQueues source = randomQueue(random);
        PartitionQueues target = randomQueue(random);
        target.advanceLogStart(random.nextInt(20));
        var copy = new QueueCopy(QueueCopy.encode(source, QUEUE));

        copy.rewind(target, QUEUE).ifPresent(target::evolve);
        QueueCopy.Step step = copy.stepFrom(target, QUEUE, 0, copy.next());
        target.evolve(QueueChange.newBuilder()
                .setQueue(QUEUE)
                .addAllRanges(step.changes())
                .setCopied(true)
                .build());

        source.advanceLogStart(target.logStartOffset());
        assertThat(target.get(QUEUE).next()).isEqualTo(source.get(QUEUE).next());
        Map<Long, Progress> wanted = byOffset(source);
        wanted.replaceAll((offset, progress) -> progress.equals(Progress.NEW.delivered(false))
                ? progress.excuse().released()
                : progress);
        assertThat(byOffset(target)).isEqualTo(wanted);
        assertThat(target.isCopied(QUEUE)).isTrue();
        assertThat(copy.stepFrom(target, QUEUE, 0, copy.next()).changes())
                .as("a repetition")
                .isEmpty();
    }

    @Property(tries = 300)
    void otherBytesAreRefusedOrHarmless(@ForAll long seed) {
        var random = new SplittableRandom(seed);
        byte[] bytes = QueueCopy.encode(randomQueue(random), QUEUE)
                .concat(ByteString.copyFrom(new byte[] {32, 99}))
                .toByteArray();
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        QueueCopy copy;
        try {
            copy = new QueueCopy(ByteString.copyFrom(bytes));
        } catch (IllegalArgumentException refused) {
            return;
        }
        PartitionQueues target = randomQueue(random);

        QueueCopy.Step step = copy.stepFrom(target, QUEUE, 0, Math.min(copy.next(), 500));
        target.evolve(QueueChange.newBuilder()
                .setQueue(QUEUE)
                .addAllRanges(step.changes())
                .build());

        assertThat(new PartitionQueues(target.toProto(), 0).toProto()).isEqualTo(target.toProto());
    }

    private static PartitionQueues randomQueue(SplittableRandom random) {
        var queues = new PartitionQueues(StoredQueues.newBuilder().setLevel(2).build(), 0);
        QueueChange.Builder change =
                QueueChange.newBuilder().setQueue(QUEUE).setReset(QueueChange.Reset.getDefaultInstance());
        Progress delivered = Progress.NEW.delivered(false);
        List<Progress> states = List.of(
                Progress.FINISHED,
                delivered,
                delivered.released(),
                delivered.retriedAt(1_000),
                delivered.dead(QueueRange.Status.REJECTED));
        for (long first = 0, end = random.nextInt(200); first < end; ) {
            long next = first + 1 + random.nextInt(4);
            change.addRanges(states.get(random.nextInt(states.size())).toProto(first, next));
            first = next;
        }
        queues.evolve(change.build());
        return queues;
    }

    private static Map<Long, Progress> byOffset(PartitionQueues queues) {
        QueueState state = queues.get(QUEUE);
        Map<Long, Progress> all = new TreeMap<>();
        Stream.of(
                        state.held().all().stream(),
                        state.waiting().within(0, state.next()),
                        state.dead().within(0, state.next()))
                .flatMap(ranges -> ranges)
                .forEach(range ->
                        LongStream.range(range.first(), range.end()).forEach(offset -> all.put(offset, range.value())));
        return all;
    }
}
