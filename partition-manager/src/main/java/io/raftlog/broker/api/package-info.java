/**
 * One handler for each request, independent of the protocol it came by. What a request needs of the node is behind
 * small interfaces: {@link io.raftlog.broker.storage.LocalPartitions}, {@link io.raftlog.broker.cluster.MetadataGroup}.
 */
@NullMarked
package io.raftlog.broker.api;

import org.jspecify.annotations.NullMarked;
