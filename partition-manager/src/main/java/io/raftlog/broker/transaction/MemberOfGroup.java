package io.raftlog.broker.transaction;

import java.util.Optional;
import java.util.UUID;

/**
 * A consumer group member that writes in transactions. Its transactional id consists of the group id and the member id,
 * so that the owner of a transaction can be derived from the id.
 */
public record MemberOfGroup(String groupId, UUID memberId) {
    /** The separator does not occur in a member id, so its last occurrence ends the group id. */
    private static final char SEPARATOR = '/';

    public String transactionalId() {
        return groupId + SEPARATOR + memberId;
    }

    /** Parses a transactional id; returns empty if the id does not belong to a group member. */
    public static Optional<MemberOfGroup> of(String transactionalId) {
        int end = transactionalId.lastIndexOf(SEPARATOR);
        if (end <= 0) {
            return Optional.empty();
        }
        try {
            return Optional.of(new MemberOfGroup(
                            transactionalId.substring(0, end), UUID.fromString(transactionalId.substring(end + 1))))
                    // Require the canonical form, because UUID.fromString also accepts "1-2-3-4-5".
                    .filter(member -> member.transactionalId().equals(transactionalId));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
