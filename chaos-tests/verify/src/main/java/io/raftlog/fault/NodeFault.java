package io.raftlog.fault;

import java.util.Set;

/** A fault of a single node. */
interface NodeFault extends Fault {
    int node();

    @Override
    default Set<Integer> nodes() {
        return Set.of(node());
    }
}
