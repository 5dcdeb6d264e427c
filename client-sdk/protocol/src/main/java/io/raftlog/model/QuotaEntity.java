package io.raftlog.model;

import java.util.Comparator;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * The callers to which a quota applies: a user, a client id, or a client id of a user (KIP-55).
 *
 * <p>Immutable.
 *
 * @param user a user's name, {@link #DEFAULT}, or null if the quota does not depend on the user
 * @param clientId a client id, {@link #DEFAULT}, or null if the quota does not depend on the client id
 */
public record QuotaEntity(@Nullable String user, @Nullable String clientId) implements Comparable<QuotaEntity> {
    /** Stands for each user or client id that has no quota of its own. */
    public static final String DEFAULT = "";

    private static final Comparator<QuotaEntity> ORDER = Comparator.comparing(
                    QuotaEntity::user, Comparator.nullsLast(Comparator.<String>naturalOrder()))
            .thenComparing(QuotaEntity::clientId, Comparator.nullsFirst(Comparator.<String>naturalOrder()));

    @Override
    public int compareTo(QuotaEntity other) {
        return ORDER.compare(this, other);
    }

    /** Returns the entity as in Kafka's tools: {@code user=shop, client-id=<default>}. */
    @Override
    public String toString() {
        var parts = new StringJoiner(", ");
        if (user != null) {
            parts.add("user=" + (user.equals(DEFAULT) ? "<default>" : user));
        }
        if (clientId != null) {
            parts.add("client-id=" + (clientId.equals(DEFAULT) ? "<default>" : clientId));
        }
        return parts.toString();
    }
}
