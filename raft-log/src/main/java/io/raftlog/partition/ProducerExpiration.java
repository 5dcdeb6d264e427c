package io.raftlog.partition;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.raft.RaftGroupHandle;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires producers that have been idle for too long (Kafka's {@code producer.id.expiration.ms}). Each replica samples
 * the log's end offset over time. From its own samples, the leader finds the offset below which all records are older
 * than the idle time. It replicates only that offset, so producer state never depends on the replicas' clocks. Samples
 * are lost in a restart: a producer may then expire late, but never early.
 *
 * <p>Confined to one thread at a time.
 */
final class ProducerExpiration {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerExpiration.class);
    /**
     * The idle time after which producers expire if memory is scarce, or if a partition has more than
     * {@link #MANY_PRODUCERS}. Most producers of such a partition are short-lived, like {@code raftlog produce}. The
     * time is safe, because clients stop retrying much sooner.
     */
    static final Duration SHORT_IDLE_TIME = Duration.ofMinutes(15);

    static final int MANY_PRODUCERS = 8_192;

    private static final int SAMPLES_PER_IDLE_TIME = 8;

    private final PartitionId id;
    private final PartitionStateMachine machine;
    private @Nullable LogEndHistory history;
    private CompletableFuture<?> proposed = CompletableFuture.completedFuture(null);

    ProducerExpiration(PartitionId id, PartitionStateMachine machine) {
        this.id = id;
        this.machine = machine;
    }

    /** @param idleTime the idle time after which a producer expires; the same in each call */
    void check(long nowNanos, Duration idleTime, boolean scarce) {
        if (history == null) {
            history = new LogEndHistory(idleTime, min(idleTime, SHORT_IDLE_TIME).dividedBy(SAMPLES_PER_IDLE_TIME));
        }
        history.add(nowNanos, machine.applied().nextOffset());
        PartitionLeader leader = machine.leader();
        if (leader == null || !proposed.isDone()) {
            return;
        }
        history.idleBelow(
                        nowNanos,
                        effectiveIdleTime(
                                idleTime,
                                scarce ? Integer.MAX_VALUE : machine.applied().producerCount()))
                .ifPresent(offset -> {
                    if (machine.applied().hasProducersIdleSince(offset)) {
                        expire(leader, new ForgetProducers(leader.term(), offset));
                    }
                });
    }

    /**
     * The idle time after which producers expire. It is capped at {@link #SHORT_IDLE_TIME} if the partition has more
     * than {@link #MANY_PRODUCERS} producers.
     */
    static Duration effectiveIdleTime(Duration idleTime, int producerCount) {
        return producerCount > MANY_PRODUCERS ? min(idleTime, SHORT_IDLE_TIME) : idleTime;
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    private void expire(PartitionLeader leader, ForgetProducers command) {
        RaftGroupHandle group = machine.group();
        proposed = group.propose(PartitionLogCommandCodec.encode(command, group.clusterLevel()), List.of())
                .whenComplete((reply, failure) -> {
                    if (failure == null) {
                        leader.expired(command);
                        LOG.debug("partition {}: producers idle since offset {} expired", id, command.belowOffset());
                    } else {
                        LOG.debug(
                                "partition {}: idle producers did not expire; will retry: {}", id, failure.toString());
                    }
                });
    }
}
