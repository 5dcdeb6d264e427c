package io.raftlog.tools.mirror;

import io.raftlog.client.admin.Topic;
import io.raftlog.model.PartitionId;

/**
 * What a mirror does with one topic of its source.
 *
 * <p>Immutable.
 *
 * @param name the topic's name on the target
 * @param mark the {@code mirror.source} that the copy has, or gets
 * @param copy the topic on the target; for {@link Action#CREATE} the result of a dry run
 */
public record TopicPlan(
        Source.Topic source, String name, String mark, TopicSettings settings, Action action, Topic copy) {
    /** What happens to the topic on the target. */
    public enum Action {
        CREATE,
        /** The topic is a mirror already. */
        FOLLOW,
        /** The topic takes the records of producers, or has stopped, and an {@link Adoption} makes it a mirror. */
        ADOPT,
        /** The topic is no mirror. It is only checked to have the source's records. */
        CHECK,
        /** The topic was a mirror of this source, and is left alone. */
        PROMOTED
    }

    PartitionId id(int partition) {
        return new PartitionId(copy.id(), partition);
    }

    TopicPlan with(Action next, Topic changed) {
        return new TopicPlan(source, name, mark, settings, next, changed);
    }
}
