package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.format.Format;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Raises the cluster's level on request.
 *
 * <p>Thread-safe.
 */
public final class ClusterLevelHandler {
    private final NodeLevels levels;
    private final MetadataAccess metadata;
    private final ServingGate gate;

    public ClusterLevelHandler(NodeLevels levels, MetadataAccess metadata, ServingGate gate) {
        this.levels = levels;
        this.metadata = metadata;
        this.gate = gate;
    }

    /** The cluster's level, as far as this node knows. */
    public int level() {
        return metadata.image().level();
    }

    /** Raises it to the highest level that every node can do, and answers with that level. */
    public CompletableFuture<Answer<Integer>> raise() {
        Optional<Refusal> closed = gate.refusal();
        return closed.isPresent()
                ? CompletableFuture.completedFuture(Answer.refused(closed.get()))
                : metadata.freshImage().thenCompose(this::raiseFrom);
    }

    private CompletableFuture<Answer<Integer>> raiseFrom(Answer<MetadataImage> fresh) {
        if (fresh instanceof Answer.Refused<MetadataImage> refused) {
            return CompletableFuture.completedFuture(refused.as());
        }
        MetadataImage image = ((Answer.Given<MetadataImage>) fresh).value();
        Optional<Command> next = levels.next(image);
        if (next.isPresent()) {
            return metadata.change(next.get()).thenCompose(this::raiseFrom);
        }
        return CompletableFuture.completedFuture(
                image.level() < Format.NEWEST_LEVEL ? tooEarly(image) : Answer.of(image.level()));
    }

    private Answer<Integer> tooEarly(MetadataImage image) {
        TreeSet<Integer> unable = new TreeSet<>(image.nodes().keySet());
        unable.removeAll(levels.able(image, image.level() + 1));
        return Answer.refused(
                ErrorCode.LEVEL_TOO_LOW,
                "the cluster stays at level " + image.level() + ": nodes " + unable
                        + " run a version that can do no more, or are not heard",
                "upgrade or start them first: raftlog cluster upgrade shows their versions");
    }
}
