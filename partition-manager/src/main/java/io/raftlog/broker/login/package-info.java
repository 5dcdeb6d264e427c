/**
 * Logins for all client ports: passwords, SCRAM, OIDC tokens and certificates. {@link
 * io.raftlog.broker.login.Logins} is the entry point. A login gives a {@link io.raftlog.broker.login.Session}, which
 * ends when the login no longer holds.
 */
@NullMarked
package io.raftlog.broker.login;

import org.jspecify.annotations.NullMarked;
