/** The users, ACLs, quotas and security mode in the metadata, and the rules for changing them. */
@NullMarked
package io.raftlog.metadata.access;

import org.jspecify.annotations.NullMarked;
