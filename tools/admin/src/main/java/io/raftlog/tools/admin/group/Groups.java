package io.raftlog.tools.admin.group;

import io.raftlog.client.admin.GroupDescription;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Checks and formats that the group commands and the console share. */
public final class Groups {
    private static final int ID_CHARACTERS = 8;

    private Groups() {}

    /** Throws {@link CommandFailure} if the group has members. */
    public static void requireEmpty(GroupDescription group) {
        if (!group.members().isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.GROUP_NOT_EMPTY,
                    "group \"" + group.groupId() + "\" has running members",
                    "stop them; list them: " + ShellCommand.of("group members", group.groupId()));
        }
    }

    public static String duration(Optional<Duration> duration) {
        return duration.map(value -> value.isZero() ? "0" : Units.duration(value))
                .orElse("-");
    }

    public static String lag(OptionalLong records) {
        return records.isEmpty() ? "lag unknown" : "lag " + Units.count(records.getAsLong()) + " records";
    }

    /** The estimated time to catch up, to be appended to a summary line; empty if it is zero or unknown. */
    public static String caughtUpIn(Optional<Duration> estimate) {
        return estimate.filter(value -> !value.isZero())
                .map(value -> " · catches up in ~" + Units.duration(value))
                .orElse("");
    }

    public static String orElse(OptionalLong number, String absent) {
        return number.isPresent() ? Long.toString(number.getAsLong()) : absent;
    }

    /**
     * Returns the display name of a member. This is the instance id of a static member, and otherwise the client id
     * followed by a prefix of the member id.
     */
    static String name(GroupDescription.Member member) {
        return member.instanceId().orElseGet(() -> {
            String id = member.memberId();
            // In Kafka's classic group protocol, a member id begins with the client id. Strip that prefix, so that the
            // client id does not appear twice in the name.
            String own = id.startsWith(member.clientId() + "-")
                    ? id.substring(member.clientId().length() + 1)
                    : id;
            return member.clientId() + "-" + own.substring(0, Math.min(ID_CHARACTERS, own.length()));
        });
    }
}
