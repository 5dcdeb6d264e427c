package io.raftlog.broker.transaction;

import java.util.Optional;
import java.util.UUID;

/**
 * A member of a consumer group that writes in transactions. Its transactional id is made of both, so that a list of
 * transactions says whose they are.
 */
public record MemberOfGroup(String groupId, UUID memberId) {
    /** Not in a member id, so the last one ends the group id. */
    private static final char BETWEEN = '/';

    String transactionalId() {
        return groupId + BETWEEN + memberId;
    }

    /** Empty for the id of another producer. */
    public static Optional<MemberOfGroup> of(String transactionalId) {
        int end = transactionalId.lastIndexOf(BETWEEN);
        if (end <= 0) {
            return Optional.empty();
        }
        try {
            return Optional.of(new MemberOfGroup(
                            transactionalId.substring(0, end), UUID.fromString(transactionalId.substring(end + 1))))
                    // The parser also takes texts such as 1-2-3-4-5.
                    .filter(member -> member.transactionalId().equals(transactionalId));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
