/**
 * One handler for each request, independent of the protocol it came by. What a request needs of the node is behind
 * small interfaces: {@link io.raftlog.broker.api.LocalPartitions}, {@link io.raftlog.broker.api.MetadataGroup}.
 */
@NullMarked
package io.raftlog.broker.api;

import org.jspecify.annotations.NullMarked;
