/**
 * The console's pages of users and ACLs.
 */
@NullMarked
package io.raftlog.tools.console.users;

import org.jspecify.annotations.NullMarked;
