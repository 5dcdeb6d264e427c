package io.raftlog.broker.storage;

import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.UserShare;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.BatchMeta;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * The use of a heap share by the replicas of this node. The <em>holder</em> of some state is its user, or its topic if
 * it has no user.
 *
 * <p>Immutable.
 */
public final class HeldBytes {
    private static final String TOPIC = "Topic:";

    private final long capacity;
    private final Map<String, Long> byHolder;
    private final long total;

    HeldBytes(long capacity, Map<String, Long> byHolder) {
        this.capacity = capacity;
        this.byHolder = Map.copyOf(byHolder);
        this.total = byHolder.values().stream().mapToLong(Long::longValue).sum();
    }

    static String holder(PartitionId partition, String owner) {
        return owner.equals(UserShare.NO_OWNER) ? TOPIC + partition.topicId() : BatchMeta.ownerName(owner);
    }

    public long total() {
        return total;
    }

    /**
     * Whether a holder has reached its {@link UserShare}. A flood between two counts can use up the capacity, so each
     * holder is guaranteed an equal part of a quarter of it.
     */
    boolean hasReachedShare(String holder) {
        long held = byHolder.getOrDefault(holder, 0L);
        return UserShare.room(capacity, total, held) == 0 && held * byHolder.size() > capacity / 4;
    }

    /** @param topicNames finds the name of a topic by its id */
    public BudgetPressure pressure(HeapShare share, Function<UUID, Optional<String>> topicNames, String hint) {
        BudgetPressure pressure = BudgetPressure.of(share.label(), capacity, total, byHolder, hint);
        return Optional.of(pressure.holder())
                .filter(holder -> holder.startsWith(TOPIC))
                .flatMap(holder -> topicNames.apply(UUID.fromString(holder.substring(TOPIC.length()))))
                .map(name -> new BudgetPressure(share.label(), pressure.ratio(), TOPIC + name, hint))
                .orElse(pressure);
    }
}
