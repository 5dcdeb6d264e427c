/** Finds the nodes and leaders of a cluster and sends calls to them. The only package of the client that uses gRPC. */
@NullMarked
package io.raftlog.client.internal.routing;

import org.jspecify.annotations.NullMarked;
