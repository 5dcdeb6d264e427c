package io.raftlog.broker.cluster;

import io.raftlog.metadata.Commands;
import io.raftlog.metadata.FoundingId;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;

/**
 * The cluster levels that the nodes support.
 *
 * <p>Thread-safe.
 *
 * @param newest maps a node id to the highest level that the node supports, or to 0 if the node is unreachable
 */
public record NodeLevels(IntUnaryOperator newest) {
    /** The registered nodes that support this level. */
    public Set<Integer> able(MetadataImage image, int level) {
        return image.nodes().keySet().stream()
                .filter(node -> newest.applyAsInt(node) >= level)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** The command that raises the cluster by one level; empty unless every node supports that level. */
    public Optional<Command> next(MetadataImage image) {
        int next = image.level() + 1;
        Set<Integer> able = able(image, next);
        return !able.isEmpty() && able.equals(image.nodes().keySet())
                ? Optional.of(Commands.raiseLevel(next, able, FoundingId.ofExisting(image)))
                : Optional.empty();
    }
}
