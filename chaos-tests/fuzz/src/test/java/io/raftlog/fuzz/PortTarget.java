package io.raftlog.fuzz;

/** A target that sends its inputs to a running node. Invariant: the node answers or closes the connection. */
interface PortTarget extends FuzzTarget {
    FuzzedNode node();

    @Override
    default boolean hasChanged() {
        return node().hasChanged();
    }

    @Override
    default void recover() throws Exception {
        node().recover();
    }

    @Override
    default void close() {
        node().close();
    }
}
