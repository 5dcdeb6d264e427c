package io.raftlog.partition.queue;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.raftlog.partition.queue.Ranges.Range;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.StoredQueues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The state of a queue in one partition, for a mirror or a backup: which records are finished, waiting, delayed and dead. The copy has no
 * workers, so a held record becomes a released one.
 *
 * <p>Not thread-safe.
 */
public final class QueueCopy {
    /** Bounds the changes that wait in the heap. */
    private static final int MAX_CHANGES = 20_000;

    private static final int MAX_FIELDS = 200_000;
    private static final int MAX_FIELD_BYTES = 64 << 10;

    /**
     * A part of the way from one state to another.
     *
     * @param endOffset the states are equal below this offset afterwards
     */
    public record Step(List<QueueRange> changes, long endOffset) {}

    private final QueueState state;

    /** @throws IllegalArgumentException if the bytes are no result of {@link #encode} */
    public QueueCopy(ByteString encoded) {
        try {
            requireBounded(encoded);
            state = new QueueState(StoredQueues.Queue.parseFrom(encoded), /* isLevel1= */ false);
        } catch (IOException | RuntimeException e) {
            throw new IllegalArgumentException("not the state of a queue: " + e.getMessage(), e);
        }
    }

    /** A caller supplies the bytes, and tiny ranges or huge pages would take a hundred times as much heap. */
    private static void requireBounded(ByteString encoded) throws IOException {
        CodedInputStream in = encoded.newCodedInput();
        for (int fields = 0; !in.isAtEnd(); fields++) {
            int start = in.getTotalBytesRead();
            if (!in.skipField(in.readTag())
                    || fields == MAX_FIELDS
                    || in.getTotalBytesRead() - start > MAX_FIELD_BYTES) {
                throw new IllegalArgumentException("it has too many parts, or one is too large");
            }
        }
    }

    public static ByteString encode(PartitionQueues queues, String queue) {
        return queues.get(queue).toProto().toBuilder()
                .clearName()
                .clearOwner()
                .clearVersion()
                .clearCopied()
                .clearDeleted()
                .clearUnlisted()
                .build()
                .toByteString();
    }

    /** The first offset that was never handed out. */
    public long next() {
        return state.next();
    }

    /** The change that lets a queue begin at {@link #next}, if it is beyond that. Ranges cannot lower it. */
    public Optional<QueueChange> rewind(PartitionQueues queues, String queue) {
        QueueState current = queues.get(queue);
        return current.next() <= Math.max(next(), queues.logStartOffset())
                ? Optional.empty()
                : Optional.of(QueueChange.newBuilder()
                        .setQueue(queue)
                        .setVersion(current.version())
                        .setReset(QueueChange.Reset.newBuilder()
                                .setOwner(current.owner())
                                .setCopied(true))
                        .build());
    }

    /** Returns the first changes that give a queue this state, for the offsets from {@code first}, inclusive, to {@code end}, exclusive. */
    public Step stepFrom(PartitionQueues queues, String queue, long first, long end) {
        QueueState current = queues.get(queue);
        long offset = Math.max(Math.min(first, current.next()), queues.logStartOffset());
        var actual = new Cursor(current, offset);
        var wanted = new Cursor(state, offset);
        List<QueueRange> changes = new ArrayList<>();
        while (offset < end && changes.size() < MAX_CHANGES) {
            Range<Progress> to = wanted.at(offset);
            Progress value = to.value().status() == QueueRange.Status.UNFINISHED
                            && to.value().isHeld()
                    ? to.value().excuse().released()
                    : to.value();
            long next = Math.min(end, to.end());
            boolean differs = true;
            if (offset < current.next()) {
                Range<Progress> from = actual.at(offset);
                next = Math.min(next, from.end());
                differs = !from.value().equals(value);
            }
            if (differs) {
                changes.add(value.toProto(offset, next));
            }
            offset = next;
        }
        return new Step(changes, offset);
    }

    /** Walks through the offsets below a queue's next one. */
    private static final class Cursor {
        private final long end;
        private final PeekingIterator<Range<Progress>> listed;

        Cursor(QueueState state, long first) {
            end = state.next();
            listed = Iterators.peekingIterator(Iterators.mergeSorted(
                    List.of(
                            state.held().within(first, end).iterator(),
                            state.waiting().within(first, end).iterator(),
                            state.dead().within(first, end).iterator()),
                    Comparator.comparingLong(Range::first)));
        }

        /** The range of equal records that has this offset. Offsets must not decrease. */
        Range<Progress> at(long offset) {
            while (listed.hasNext()) {
                Range<Progress> range = Objects.requireNonNull(listed.peek());
                if (range.end() > offset) {
                    return range.first() <= offset ? range : new Range<>(offset, range.first(), Progress.FINISHED);
                }
                listed.next();
            }
            return new Range<>(offset, end, Progress.FINISHED);
        }
    }
}
