package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.v1.Command;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the metadata group what this node has done to its replicas. A report is repeated until this node's copy of
 * the metadata shows its effect, so no caller waits for the reply.
 *
 * <p>Thread-safe.
 */
public final class MembershipReports {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipReports.class);

    private final MetadataGroup group;

    public MembershipReports(MetadataGroup group) {
        this.group = group;
    }

    public void report(Command command) {
        group.propose(command).whenComplete((reply, failure) -> {
            if (reply instanceof MetadataReply.Refused refused) {
                LOG.warn(
                        "the metadata group refuses {}: {}",
                        command.getMembership().getChangeCase(),
                        refused.refusal());
            } else if (failure != null) {
                LOG.info("could not report {}: {}", command.getMembership().getChangeCase(), failure.toString());
            }
        });
    }
}
