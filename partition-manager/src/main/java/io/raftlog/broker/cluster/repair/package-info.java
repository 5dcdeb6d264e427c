/** Decides on the metadata leader when the cluster repairs and balances itself; see docs/design/placement.md. */
@NullMarked
package io.raftlog.broker.cluster.repair;

import org.jspecify.annotations.NullMarked;
