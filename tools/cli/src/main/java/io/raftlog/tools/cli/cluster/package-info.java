/** The commands about clusters, nodes and the placement of partitions. */
@NullMarked
package io.raftlog.tools.cli.cluster;

import org.jspecify.annotations.NullMarked;
