/** Recovers a cluster that has lost a majority, using the remaining replicas. */
@NullMarked
package io.raftlog.broker.cluster.recovery;

import org.jspecify.annotations.NullMarked;
