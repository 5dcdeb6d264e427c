/** What a node knows about the cluster: access to the metadata, partition leaders and cluster levels. */
@NullMarked
package io.raftlog.broker.cluster;

import org.jspecify.annotations.NullMarked;
