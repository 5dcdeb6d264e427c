package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.v1.Command;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports changes of this node's replicas to the metadata group. Callers do not wait for the reply: they repeat a
 * report until the local copy of the metadata reflects it.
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
