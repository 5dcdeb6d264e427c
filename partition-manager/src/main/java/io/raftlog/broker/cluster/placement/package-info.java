/** Makes the replicas and Raft groups of this node match the metadata, and changes group members one at a time. */
@NullMarked
package io.raftlog.broker.cluster.placement;

import org.jspecify.annotations.NullMarked;
