/**
 * Who a caller is, and what it may do. The {@link io.raftlog.broker.access.Authorizer} is the only code that decides,
 * counts and audits, for both protocols.
 */
@NullMarked
package io.raftlog.broker.access;

import org.jspecify.annotations.NullMarked;
