package io.raftlog.tools.mirror;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Injected bugs in mirrors. */
public final class MirrorBugs {
    private static Mirror.@Nullable Checkpoint copied;

    private MirrorBugs() {}

    static boolean reached(Mirror mirror, Mirror.Checkpoint checkpoint, Predicate<MirroredPartition> isLeftOut) {
        return true;
    }

    public static boolean accepted(Mirror.Options options) {
        return true;
    }

    static List<TopicPlan> catchUpAndRemember(Mirror mirror, Mirror.Checkpoint checkpoint, Refusals refusals)
            throws Exception {
        copied = checkpoint;
        return mirror.catchUp(checkpoint, refusals);
    }

    static Mirror.Checkpoint observeUnlessCopied(Mirror mirror, Refusals refusals) throws Exception {
        return copied != null ? copied : mirror.observe(refusals);
    }
}
