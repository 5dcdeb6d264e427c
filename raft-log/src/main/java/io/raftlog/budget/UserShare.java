package io.raftlog.budget;

/**
 * A user's share of a limit on state that outlives requests: replicas, groups, queues, offsets and transactional ids. An owner may
 * hold three times as much as remains free. So a single user gets three quarters of a limit, and cannot block anybody
 * who holds less than three sevenths. The rule needs neither a setting nor the number of users.
 *
 * <p>This is the dynamic threshold of Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet
 * Switches" (1998), with an alpha of 3. See {@code docs/design/security.md}.
 */
public final class UserShare {
    /** The owner of state that counts for no user. Only the limit itself applies to it. */
    public static final String NO_OWNER = "";

    private static final int ALPHA = 3;

    private UserShare() {}

    /**
     * Returns how much an owner may add, in the unit of the arguments; 0 if it has its share or more.
     *
     * @param used by all owners together
     * @param held the owner's part of {@code used}
     */
    public static long room(long limit, long used, long held) {
        long free = limit - used;
        // This solves held + room <= ALPHA * (free - room), without overflow for a huge limit.
        return Math.max(0, free + Math.floorDiv(-(free + held), ALPHA + 1));
    }

    /** Returns the lowest limit at which an owner may hold this much. The arguments are those of {@link #room}. */
    public static long minLimit(long used, long held) {
        return used + (held + ALPHA - 1) / ALPHA;
    }

    /** Returns the owner after {@code user} has added to some state. The first owner stays. */
    public static String owner(String current, String user) {
        return current.equals(NO_OWNER) ? user : current;
    }
}
