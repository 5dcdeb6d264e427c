package io.raftlog.broker.group;

import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;

/** The refusals of a planned reset or undo whose assumptions no longer hold. */
public final class OutdatedPlan {
    private OutdatedPlan() {}

    public static RequestException because(String reason) {
        return new RequestException(ErrorCode.PLAN_OUTDATED, reason, "make a new plan");
    }

    public static RequestException topicDeleted(String topic) {
        return because("topic " + Names.printable(topic) + " was deleted after the plan was made");
    }

    public static RequestException offsetChanged(Offset offset) {
        return because("the committed offset of " + offset.partitionName() + " has changed since the plan was made");
    }
}
