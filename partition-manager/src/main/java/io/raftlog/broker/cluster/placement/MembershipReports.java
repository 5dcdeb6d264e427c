package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.common.Futures;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.v1.Command;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the commands of this node's background tasks to the metadata group. These commands are called reports.
 * Callers need not wait for the reply: they repeat a report until the local copy of the metadata reflects it. A
 * repetition is dropped while the report is in flight, so that copies do not pile up when the metadata group is slow.
 *
 * <p>Thread-safe.
 */
public final class MembershipReports {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipReports.class);

    private final MetadataGroup group;
    private final LatestMetadata images;
    /** The {@link #keyOf keys} of the reports that were proposed, and have neither failed nor been applied here. */
    private final Set<Object> inFlight = ConcurrentHashMap.newKeySet();

    public MembershipReports(MetadataGroup group, LatestMetadata images) {
        this.group = group;
        this.images = images;
    }

    /**
     * Proposes a report. The future completes when this node has applied it, or at once for a repetition. Failures are
     * logged.
     */
    public CompletableFuture<?> report(Command command) {
        Object key = keyOf(command);
        if (!inFlight.add(key)) {
            return CompletableFuture.completedFuture(null);
        }
        Enum<?> kind = command.hasMembership() ? command.getMembership().getChangeCase() : command.getCommandCase();
        return CompletableFuture.completedFuture(command)
                .thenCompose(group::propose)
                .thenCompose(reply -> {
                    if (reply instanceof MetadataReply.Refused refused) {
                        LOG.warn("the metadata group refuses {}: {}", kind, refused.refusal());
                    }
                    return images.atLeast(reply instanceof MetadataReply.Done done ? done.version() : 0)
                            .orTimeout(MetadataGroup.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                })
                .whenComplete((image, failure) -> {
                    inFlight.remove(key);
                    if (failure != null) {
                        LOG.info(
                                "could not report {}: {}",
                                kind,
                                Futures.cause(failure).toString());
                    }
                });
    }

    /**
     * Returns the key by which a report is deduplicated. All {@code ReplicasBegun} reports share one key, because a new
     * report repeats all replicas of the report that is still in flight.
     */
    private static Object keyOf(Command command) {
        return command.getMembership().hasReplicasBegun()
                ? command.getMembership().getChangeCase()
                : command;
    }
}
