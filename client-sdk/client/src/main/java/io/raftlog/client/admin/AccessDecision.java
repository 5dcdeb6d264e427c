package io.raftlog.client.admin;

import io.raftlog.model.Acl;
import io.raftlog.model.SecurityMode;
import java.util.Optional;

/**
 * Whether a user has a permission in the mode {@link SecurityMode#ENFORCE}, and why.
 *
 * <p>Immutable.
 *
 * @param rule the deciding ACL; empty for a superuser, and if no ACL applies
 * @param hint the command that would allow the operation; empty if it is allowed
 * @param mode the cluster's current mode
 */
public record AccessDecision(boolean allowed, boolean superuser, Optional<Acl> rule, String hint, SecurityMode mode) {}
