/** A cluster that keeps its logs in memory, speaks real gRPC, and injects faults. */
@NullMarked
package io.raftlog.client.fake;

import org.jspecify.annotations.NullMarked;
