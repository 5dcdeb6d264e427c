package io.raftlog.partition;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.remote.Claims;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Injected bugs in tiering. */
public final class TieringBugs {
    private TieringBugs() {}

    public static long anyCheckpoint(AtomicLong remoteOnlyLimit) {
        return Long.MAX_VALUE;
    }

    public static long anyOffset(LogMaintainer maintainer) {
        return Long.MAX_VALUE;
    }

    public static List<RemoteSegment> noSegments(RemoteSegments listed, long from, long to) {
        return List.of();
    }

    /** Takes the objects of every generation for the partition's own. */
    public static Object ownsAll(Map<?, ?> ownedEnds, Object generation, Object none) {
        return Long.MAX_VALUE;
    }

    public static void withoutAborted(List<Object> entries, Consumer<Object> writer) {
        entries.stream().filter(entry -> !(entry instanceof AbortedTransaction)).forEach(writer);
    }

    public static long ignoreClaims(Claims.Needs claimed, PartitionId id) {
        return Long.MAX_VALUE;
    }

    public static boolean pinsNothing(String key, Optional<Set<String>> pinned) {
        return true;
    }
}
