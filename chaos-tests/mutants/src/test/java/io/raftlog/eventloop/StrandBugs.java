package io.raftlog.eventloop;

/** Injected bugs in the strand. */
public final class StrandBugs {
    private StrandBugs() {}

    /** Lets the strand go on before the forked step has run. */
    public static void overlapping(ScopedValue.Carrier fork, Runnable step, Strand strand)
            throws ReflectiveOperationException {
        var requestTurn = Strand.class.getDeclaredMethod("requestTurn");
        requestTurn.setAccessible(true);
        requestTurn.invoke(strand);
        fork.run(step);
    }
}
