package io.raftlog.verify;

import java.util.List;

/** Checks whether a cluster has recovered. Confined to one thread. */
public interface ClusterHealth extends AutoCloseable {
    /**
     * What has not recovered yet; empty if everything has.
     *
     * @param quiet whether all writes have stopped; if so, followers must have caught up completely, not just nearly
     */
    List<String> notRecovered(boolean quiet) throws InterruptedException;

    @Override
    void close();
}
