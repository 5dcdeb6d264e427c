package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when the cluster level is raised automatically: once every node has supported the next level for a day. The
 * delay leaves time to downgrade a node, which is possible only until the level is raised.
 *
 * <p>Confined to one thread.
 */
public final class LevelRaiser {
    static final Duration DELAY = Duration.ofDays(1);

    private final NodeLevels levels;
    private Optional<Long> possibleSinceNanos = Optional.empty();

    public LevelRaiser(NodeLevels levels) {
        this.levels = levels;
    }

    /**
     * Returns the command that raises the level, or empty if the level must not be raised yet.
     *
     * @param leads whether this node leads the metadata group; the one-day delay restarts with each new leader
     */
    public Optional<Command> poll(MetadataImage image, boolean leads, long nowNanos) {
        Optional<Command> next = leads ? levels.next(image) : Optional.empty();
        if (next.isEmpty()) {
            possibleSinceNanos = Optional.empty();
            return next;
        }
        long since = possibleSinceNanos.orElse(nowNanos);
        possibleSinceNanos = Optional.of(since);
        return nowNanos - since >= DELAY.toNanos() ? next : Optional.empty();
    }
}
