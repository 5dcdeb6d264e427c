/** Views of a cluster's health, racks and Raft groups. */
@NullMarked
package io.raftlog.tools.admin.cluster;

import org.jspecify.annotations.NullMarked;
