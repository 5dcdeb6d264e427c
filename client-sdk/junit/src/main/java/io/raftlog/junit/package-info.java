/**
 * A JUnit extension that runs tests of applications against a cluster of real nodes: {@link
 * io.raftlog.junit.RaftlogCluster} on a test class, with a client and a {@link io.raftlog.junit.ClusterControl} as
 * parameters.
 */
@NullMarked
package io.raftlog.junit;

import org.jspecify.annotations.NullMarked;
