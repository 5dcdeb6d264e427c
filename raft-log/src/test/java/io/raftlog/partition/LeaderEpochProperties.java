package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.checkpoint.LeaderEpochCheckpointFile;
import org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache;
import org.apache.kafka.storage.internals.log.EpochEntry;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;

/** Compares a partition's leader epochs with Kafka's {@code LeaderEpochFileCache}. */
class LeaderEpochProperties {
    private static final EpochEnd UNDEFINED = new EpochEnd(-1, -1);

    enum Step {
        APPEND,
        ELECTION,
        /** No leader is elected in one term, so its epoch is skipped. */
        ELECTION_AFTER_SPLIT_VOTE,
        DELETE_ONE_RECORD,
        DELETE_ALL_RECORDS,
        /** The state is restored from a checkpoint, as after a restart or seeding. */
        RESTORE_FROM_CHECKPOINT
    }

    @Property(tries = 500)
    void epochsBeginAndEndWhereTheyDoInKafka(@ForAll @Size(max = 25) List<Step> steps) throws IOException {
        var state = new PartitionState();
        LeaderEpochFileCache kafka = cacheInMemory();
        int leaderEpoch = 1;
        kafka.assign(leaderEpoch, 0);

        for (Step step : steps) {
            long end = state.nextOffset();
            switch (step) {
                case APPEND ->
                    state.evolve(new AppendBatches(
                            leaderEpoch, end, List.of(new BatchMeta(70, 2, 0, 0, -1, (short) -1, -1))));
                case ELECTION, ELECTION_AFTER_SPLIT_VOTE -> {
                    leaderEpoch += step == Step.ELECTION ? 1 : 2;
                    kafka.assign(leaderEpoch, end);
                }
                case DELETE_ONE_RECORD, DELETE_ALL_RECORDS -> {
                    long start = step == Step.DELETE_ALL_RECORDS ? end : state.logStartOffset() + 1;
                    state.evolve(new AdvanceLogStart(leaderEpoch, start));
                    kafka.truncateFromStartAsyncFlush(state.logStartOffset());
                }
                case RESTORE_FROM_CHECKPOINT ->
                    state = PartitionState.of(state.checkpoint(new EntryPosition(leaderEpoch, 1)));
            }

            for (int epoch = -1; epoch <= leaderEpoch + 1; epoch++) {
                Map.Entry<Integer, Long> expected = kafka.endOffsetFor(epoch, state.nextOffset());
                assertThat(state.endOf(epoch, leaderEpoch).orElse(UNDEFINED))
                        .as("epoch %d under leader epoch %d in %s", epoch, leaderEpoch, state)
                        .isEqualTo(new EpochEnd(expected.getKey(), expected.getValue()));
            }
            for (long offset = state.logStartOffset(); offset <= state.nextOffset(); offset++) {
                assertThat(kafka.epochForOffset(offset)).hasValue(state.epochAt(offset, leaderEpoch));
            }
        }
    }

    private static LeaderEpochFileCache cacheInMemory() throws IOException {
        Path file = Files.createTempFile("leader-epoch", ".checkpoint");
        try {
            var unwritten = new LeaderEpochCheckpointFile(file.toFile(), new LogDirFailureChannel(1)) {
                @Override
                public void write(Collection<EpochEntry> epochs) {}
            };
            // The scheduler is never started, so it drops the cache's background tasks.
            return new LeaderEpochFileCache(new TopicPartition("t", 0), unwritten, new KafkaScheduler(1));
        } finally {
            Files.delete(file);
        }
    }
}
