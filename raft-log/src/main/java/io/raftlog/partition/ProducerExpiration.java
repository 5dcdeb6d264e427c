package io.raftlog.partition;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.raft.RaftGroupHandle;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires producers that have been idle for long (Kafka's {@code producer.id.expiration.ms}). Each replica samples the
 * log's end offset over time. The leader turns the idle time into an offset with its own samples and replicates only
 * the offset, so producer state never depends on the replicas' clocks. Samples are lost in a restart: a producer may
 * then be kept longer, but never shorter.
 *
 * <p>Confined to one thread at a time.
 */
final class ProducerExpiration {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerExpiration.class);
    /**
     * Idle time that is enough while there are more than {@link #MANY_PRODUCERS}: several times as long as clients retry.
     * Most of them wrote one record and ended, as each {@code raftlog produce} does.
     */
    static final Duration CROWDED = Duration.ofMinutes(15);

    static final int MANY_PRODUCERS = 8_192;

    private static final int NOTES_IN_THE_SHORTEST = 8;

    private final PartitionId id;
    private final PartitionStateMachine machine;
    private @Nullable LogEndHistory notes;

    ProducerExpiration(PartitionId id, PartitionStateMachine machine) {
        this.id = id;
        this.machine = machine;
    }

    /** @param silence shortest idle time after which a producer expires; the same with each call */
    void look(long nowNanos, Duration silence) {
        if (notes == null) {
            notes = new LogEndHistory(silence, min(silence, CROWDED).dividedBy(NOTES_IN_THE_SHORTEST));
        }
        notes.note(nowNanos, machine.applied().nextOffset());
        PartitionLeader leader = machine.leader();
        if (leader == null) {
            return;
        }
        notes.silentBelow(nowNanos, enough(silence, machine.applied().rememberedProducers()))
                .ifPresent(offset -> {
                    if (machine.applied().remembersProducersBelow(offset)) {
                        forget(leader, new ForgetProducers(leader.term(), offset));
                    }
                });
    }

    /** The idle time after which producers expire, given how many there are. */
    static Duration enough(Duration silence, int remembered) {
        return remembered > MANY_PRODUCERS ? min(silence, CROWDED) : silence;
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    private void forget(PartitionLeader leader, ForgetProducers command) {
        RaftGroupHandle group = machine.group();
        group.propose(PartitionLogCommandCodec.encode(command, group.clusterLevel()), List.of())
                .whenComplete((reply, failure) -> {
                    if (failure == null) {
                        leader.forgotten(command);
                        LOG.debug("partition {}: producers idle since offset {} expired", id, command.belowOffset());
                    } else {
                        LOG.debug(
                                "partition {}: idle producers did not expire; will retry: {}", id, failure.toString());
                    }
                });
    }
}
