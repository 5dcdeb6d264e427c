package io.raftlog.client.admin;

import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.SecurityMode;
import java.util.List;

/**
 * The state of a cluster before its security mode was changed.
 *
 * <p>Immutable.
 */
public record ModeChange(SecurityMode previousMode, Unconfirmed unconfirmed) {
    /**
     * What was made or changed in the mode {@link SecurityMode#OPEN}, and so could be anybody's.
     *
     * @param revision identifies this list in {@link Security#setMode}
     */
    public record Unconfirmed(long revision, List<String> users, List<Acl> acls, List<Quota> quotas) {
        public Unconfirmed {
            users = List.copyOf(users);
            acls = List.copyOf(acls);
            quotas = List.copyOf(quotas);
        }

        public boolean isEmpty() {
            return users.isEmpty() && acls.isEmpty() && quotas.isEmpty();
        }
    }
}
