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
 * @param unconfirmedNodes the nodes that have not confirmed the deletion; each may serve the user for another minute
 */
public record DeletedUser(List<Acl> deletedAcls, List<Acl> keptAcls, List<Integer> unconfirmedNodes) {
    public DeletedUser {
        deletedAcls = List.copyOf(deletedAcls);
        keptAcls = List.copyOf(keptAcls);
        unconfirmedNodes = List.copyOf(unconfirmedNodes);
    }
}
