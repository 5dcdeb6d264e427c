package io.raftlog.broker.group.hosted;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;

/**
 * Limits of the coordinator. Only additions beyond a limit are refused, and only if no idle group can make room: see
 * {@link GroupCapacity}.
 *
 * <p>Immutable.
 *
 * @param groups in the cluster, including those that only have offsets
 * @param members of a group
 * @param offsets committed, of all groups together
 */
public record GroupLimits(int groups, int members, int offsets) {
    Refusal noMoreGroups(String groupId) {
        return new Refusal(
                ErrorCode.LIMIT_EXCEEDED,
                "group \"" + groupId + "\" would be one more than the " + groups + " that this cluster keeps",
                "delete unused groups: raftlog group list, raftlog group delete GROUP; or raise group.max.groups on"
                        + " every node");
    }

    Refusal noMoreMembers(String groupId) {
        return new Refusal(
                ErrorCode.LIMIT_EXCEEDED,
                "group \"" + groupId + "\" has " + members + " members, as many as it may",
                "stop some: raftlog group members " + Names.shellWord(groupId)
                        + "; or raise group.max.members on every node");
    }

    Refusal noMoreOffsets(String groupId) {
        return new Refusal(
                ErrorCode.LIMIT_EXCEEDED,
                "no offset of another partition is accepted from group \"" + groupId + "\": this cluster keeps "
                        + offsets + " committed offsets of all groups together",
                "delete unused groups: raftlog group list, raftlog group delete GROUP; or raise group.max.offsets on"
                        + " every node");
    }
}
