package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.FencedMemberEpochException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupMaxSizeReachedException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.IllegalGenerationException;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;

/** Creates the coordinator's refusals, and translates the exceptions of Kafka's coordinator library into refusals. */
final class CoordinatorRefusals {
    private CoordinatorRefusals() {}

    /**
     * Translates an exception of the Kafka library; empty if it is unexpected.
     *
     * @param applied whether the operation was already applied in memory. If so, it may still be committed
     */
    static Optional<Refusal> of(Throwable cause, String groupId, boolean applied, GroupLimits limits) {
        String group = "group \"" + groupId + "\"";
        String reason = String.valueOf(cause.getMessage());
        if (cause instanceof NotCoordinatorException || cause instanceof RejectedExecutionException) {
            return applied
                    ? refusal(
                            ErrorCode.LEADERSHIP_LOST,
                            "the coordinator of " + group + " moved to another node before the change was acknowledged",
                            "retry; the new coordinator knows the outcome")
                    : refusal(ErrorCode.NOT_COORDINATOR, "this node does not coordinate consumer groups", "");
        }
        if (cause instanceof CoordinatorLoadInProgressException) {
            return refusal(
                    ErrorCode.COORDINATOR_LOADING,
                    "this node is loading the state of consumer groups",
                    "try again shortly");
        }
        if (cause instanceof CoordinatorNotAvailableException) {
            return refusal(
                    ErrorCode.BUSY, "too many requests are waiting for the group coordinator", "try again shortly");
        }
        if (cause instanceof TimeoutException) {
            return refusal(
                    ErrorCode.METADATA_UNAVAILABLE,
                    "the change to " + group + " did not reach a majority in time",
                    "see which nodes run: raftlog cluster health");
        }
        if (cause instanceof UnknownMemberIdException) {
            return refusal(
                    ErrorCode.UNKNOWN_MEMBER,
                    group + " does not have this member (any more): " + reason,
                    "join again; its partitions may belong to others now: " + membersCommand(groupId));
        }
        if (cause instanceof FencedMemberEpochException
                || cause instanceof StaleMemberEpochException
                || cause instanceof IllegalGenerationException
                || cause instanceof FencedInstanceIdException) {
            return refusal(
                    ErrorCode.STALE_MEMBER_EPOCH,
                    group + " has fenced this member: " + reason,
                    "join again; see why: " + ShellCommand.of("group history", groupId));
        }
        if (cause instanceof UnreleasedInstanceIdException) {
            return refusal(
                    ErrorCode.INSTANCE_ID_IN_USE,
                    reason,
                    "give each member an instance id of its own; see who has it: " + membersCommand(groupId));
        }
        if (cause instanceof GroupIdNotFoundException) {
            return refusal(ErrorCode.UNKNOWN_GROUP, "there is no " + group, "see the groups: raftlog group list");
        }
        if (cause instanceof GroupNotEmptyException) {
            return refusal(
                    ErrorCode.GROUP_NOT_EMPTY,
                    group + " has running members",
                    "stop them; to see which: " + membersCommand(groupId));
        }
        if (cause instanceof GroupMaxSizeReachedException) {
            return refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    group + " has reached the limit of " + limits.members() + " members",
                    "stop some: " + membersCommand(groupId) + "; or raise group.max.members on every node");
        }
        if (cause instanceof InvalidTxnStateException) {
            return refusal(
                    ErrorCode.INVALID_TRANSACTION_STATE,
                    "the transaction in which " + group + " commits is not open (any more)",
                    "begin another one");
        }
        if (cause instanceof RecordTooLargeException || cause instanceof RecordBatchTooLargeException) {
            return refusal(ErrorCode.LIMIT_EXCEEDED, group + ": " + reason, "");
        }
        if (cause instanceof InvalidRequestException || cause instanceof InvalidRegularExpression) {
            return refusal(ErrorCode.INVALID_REQUEST, group + ": " + reason, "");
        }
        return Optional.empty();
    }

    static Refusal tooManyGroups(String groupId, GroupLimits limits) {
        return limitExceeded(groupId, limits.groups() + " groups", "group.max.groups");
    }

    static Refusal tooManyOffsets(String groupId, GroupLimits limits) {
        return limitExceeded(groupId, limits.offsets() + " committed offsets", "group.max.offsets");
    }

    static Refusal stillPacked(String groupId) {
        return new Refusal(
                ErrorCode.BUSY,
                "there is no room yet to resume group \"" + Names.printable(groupId) + "\"",
                "try again shortly; see which limit is reached: raftlog cluster health");
    }

    /** @param couldFit whether the request would fit if there were no other group, so that a retry can succeed */
    static Refusal tooManyBytes(GroupLimits limits, boolean couldFit) {
        return new Refusal(
                couldFit ? ErrorCode.BUSY : ErrorCode.LIMIT_EXCEEDED,
                "consumer groups have reached the cluster's limit of " + limits.bytes() + " bytes of heap",
                hint("group.max.bytes"));
    }

    /**
     * Does not name the group's owner, because the caller may be another user.
     *
     * @param key the setting of the limit
     */
    static Refusal shareExceeded(String groupId, String key) {
        return new Refusal(
                ErrorCode.BUSY,
                "group \"" + Names.printable(groupId) + "\" would exceed its owner's share of " + key,
                hint(key));
    }

    private static Refusal limitExceeded(String groupId, String limit, String key) {
        return new Refusal(
                ErrorCode.BUSY, "group \"" + groupId + "\" would exceed the cluster's limit of " + limit, hint(key));
    }

    /** @param key the setting of the limit that is scarce */
    static String hint(String key) {
        return "reuse group ids, or delete unused groups: raftlog group list, raftlog group delete GROUP; or, on every node,"
                + " lower offsets.retention.minutes or raise " + key;
    }

    private static String membersCommand(String groupId) {
        return ShellCommand.of("group members", groupId).toString();
    }

    private static Optional<Refusal> refusal(ErrorCode code, String message, String hint) {
        return Optional.of(new Refusal(code, message, hint));
    }
}
