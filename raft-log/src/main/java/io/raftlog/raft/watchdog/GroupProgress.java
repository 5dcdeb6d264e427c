package io.raftlog.raft.watchdog;

import java.util.UUID;

/**
 * Progress of one Raft group on this node.
 *
 * <p>Immutable.
 *
 * @param closed whether Ratis has closed it, or is closing it
 * @param paused whether its state is being replaced by a seed; it applies nothing meanwhile
 * @param lastIndex last entry of its Raft log
 * @param flushedIndex last entry on disk
 * @param step see {@link io.raftlog.eventloop.Strand#position}
 */
public record GroupProgress(
        UUID group,
        boolean closed,
        boolean paused,
        long lastIndex,
        long flushedIndex,
        long commitIndex,
        long appliedIndex,
        long step) {}
