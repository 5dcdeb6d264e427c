package io.raftlog.client.admin;

import io.raftlog.model.Acl;
import java.util.List;

/**
 * What happens to the ACLs of a user that is deleted.
 *
 * <p>Immutable.
 *
 * @param keptAcls the ACLs that deny the user something. They stay, because a certificate or a token may have the same
 *     name.
 */
public record DeletedUser(List<Acl> deletedAcls, List<Acl> keptAcls) {
    public DeletedUser {
        deletedAcls = List.copyOf(deletedAcls);
        keptAcls = List.copyOf(keptAcls);
    }
}
