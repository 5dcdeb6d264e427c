/** Moves leadership between nodes: to preferred leaders, and away from a node that stops or refuses writes. */
@NullMarked
package io.raftlog.broker.cluster.leadership;

import org.jspecify.annotations.NullMarked;
