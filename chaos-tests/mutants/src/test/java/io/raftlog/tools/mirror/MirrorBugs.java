package io.raftlog.tools.mirror;

/** Injected bugs in mirrors. */
public final class MirrorBugs {
    private MirrorBugs() {}

    public static boolean reached(Mirror mirror, Mirror.Checkpoint checkpoint) {
        return true;
    }
}
