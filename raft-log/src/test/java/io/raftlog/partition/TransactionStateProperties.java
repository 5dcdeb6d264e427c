package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.TransactionMarker;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Compares a partition's open transactions with a model that keeps every batch and searches all of them. */
class TransactionStateProperties {
    private static final int PRODUCERS = 3;

    /** @param number 0 for a batch that is in no transaction */
    private record Appended(long offset, long producer, long number, boolean marker) {}

    @Property(tries = 1_000)
    void openTransactionsAreThoseWithoutAMarker(@ForAll long seed) {
        Random random = new Random(seed);
        PartitionState state = new PartitionState();
        List<Appended> log = new ArrayList<>();
        int[] nextSequence = new int[PRODUCERS];
        long stableBefore = 0;

        for (int i = 0; i < 100; i++) {
            int producer = random.nextInt(PRODUCERS);
            long number = Math.max(0, latest(log, producer) + random.nextInt(3) - 1);
            switch (random.nextInt(8)) {
                case 0 -> {
                    state.evolve(new ForgetProducers(1, random.nextLong(state.nextOffset() + 1)));
                    PartitionState left = state;
                    log.removeIf(batch -> !knows(left, batch.producer()));
                }
                case 1 -> state.evolve(new AdvanceLogStart(1, random.nextLong(state.nextOffset() + 1)));
                case 2 ->
                    state = PartitionState.of(PartitionCheckpointCodec.decode(
                            PartitionCheckpointCodec.encode(state.checkpoint(new EntryPosition(1, i)))));
                case 3, 4 -> end(state, log, producer, number);
                default -> append(state, log, producer, number, nextSequence);
            }
            assertThat(state.lastStableOffset())
                    .as("after %s", log)
                    .isEqualTo(Math.max(state.logStartOffset(), stable(log, state.nextOffset())))
                    .isBetween(stableBefore, state.nextOffset());
            stableBefore = state.lastStableOffset();
        }
    }

    private static void append(PartitionState state, List<Appended> log, int producer, long number, int[] sequences) {
        BatchMeta plain = new BatchMeta(100, 1 + producer, 7, 0, producer, (short) 0, sequences[producer]);
        BatchMeta batch = number == 0 ? plain : plain.in(new TransactionPart(number, null));
        Admission admission = state.decide(batch);
        if (admission instanceof Admission.Refused refused && refused.refusal().code() == ErrorCode.UNKNOWN_PRODUCER) {
            // The producer has expired, so it starts again at sequence 0.
            sequences[producer] = 0;
            return;
        }
        long open = open(log, producer);
        boolean fits = open != 0 ? number == open : number == 0 || number > latest(log, producer);
        assertThat(admission instanceof Admission.Accepted)
                .as("%s: transaction %d of producer %d after %s", admission, number, producer, log)
                .isEqualTo(fits);
        if (fits) {
            log.add(new Appended(state.nextOffset(), producer, number, false));
            state.evolve(new AppendBatches(1, state.nextOffset(), List.of(batch)));
            sequences[producer] += batch.count();
        }
    }

    private static boolean knows(PartitionState state, long producer) {
        return state.producers().get(producer) != null;
    }

    private static void end(PartitionState state, List<Appended> log, int producer, long number) {
        if (number == 0 || !(state.decideEnd(producer, number) instanceof Admission.Accepted)) {
            // The transaction has either already ended or never begun.
            assertThat(open(log, producer) == number && number != 0).isFalse();
            return;
        }
        TransactionMarker marker = state.markerFor(producer, false);
        long offset = state.nextOffset();
        assertThat(marker.firstOffset()).isEqualTo(firstOpen(log, producer, offset));
        BatchMeta batch = new BatchMeta(80, 1, 7, 0, producer, (short) 0, -1).in(new TransactionPart(number, marker));
        state.evolve(new AppendBatches(1, offset, List.of(batch)));
        log.add(new Appended(offset, producer, number, true));
        assertThat(marker.lastStableOffset()).isEqualTo(stable(log, offset + 1));
        assertThat(state.decideEnd(producer, number)).isEqualTo(new Admission.Duplicate(offset));
    }

    private static long latest(List<Appended> log, long producer) {
        return log.stream()
                .filter(batch -> batch.producer() == producer)
                .mapToLong(Appended::number)
                .max()
                .orElse(0);
    }

    /** Number of the open transaction; 0 if there is none. */
    private static long open(List<Appended> log, long producer) {
        return log.stream()
                .filter(batch -> batch.producer() == producer && batch.number() > 0)
                .reduce((one, next) -> next)
                .filter(batch -> !batch.marker())
                .map(Appended::number)
                .orElse(0L);
    }

    /** Offset of the open transaction's first batch. */
    private static long firstOpen(List<Appended> log, long producer, long otherwise) {
        long first = otherwise;
        for (Appended batch : log) {
            if (batch.producer() == producer && batch.number() > 0) {
                first = batch.marker() ? otherwise : Math.min(first, batch.offset());
            }
        }
        return first;
    }

    private static long stable(List<Appended> log, long end) {
        long stable = end;
        for (int producer = 0; producer < PRODUCERS; producer++) {
            stable = Math.min(stable, firstOpen(log, producer, end));
        }
        return stable;
    }
}
