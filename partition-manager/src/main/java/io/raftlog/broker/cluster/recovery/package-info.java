/** Continues a cluster that has lost a majority, with the replicas that are left. */
@NullMarked
package io.raftlog.broker.cluster.recovery;

import org.jspecify.annotations.NullMarked;
