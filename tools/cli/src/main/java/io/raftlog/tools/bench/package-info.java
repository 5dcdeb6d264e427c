/** Measures a cluster as a client: throughput, latency, and the resources that the nodes used. */
@NullMarked
package io.raftlog.tools.bench;

import org.jspecify.annotations.NullMarked;
