package io.raftlog.metadata.access;

import io.raftlog.model.Acl;
import io.raftlog.model.QuotaEntity;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The users, ACLs and quotas that were made or changed in the mode {@code open}, and so could be anybody's. The cluster
 * leaves that mode only when an operator has confirmed them.
 *
 * <p>Immutable.
 */
public record Unconfirmed(SortedSet<String> users, SortedSet<Acl> acls, SortedSet<QuotaEntity> quotas) {
    static final Unconfirmed NONE = new Unconfirmed(new TreeSet<>(), new TreeSet<>(), new TreeSet<>());

    public Unconfirmed {
        users = Collections.unmodifiableSortedSet(new TreeSet<>(users));
        acls = Collections.unmodifiableSortedSet(new TreeSet<>(acls));
        quotas = Collections.unmodifiableSortedSet(new TreeSet<>(quotas));
    }

    public boolean isEmpty() {
        return users.isEmpty() && acls.isEmpty() && quotas.isEmpty();
    }
}
