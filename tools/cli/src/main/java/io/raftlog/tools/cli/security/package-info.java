/** The commands for keys, users, ACLs, quotas and the security mode. */
@NullMarked
package io.raftlog.tools.cli.security;

import org.jspecify.annotations.NullMarked;
