package io.raftlog.protocol;

/**
 * The default ports of a node. When several nodes run on one machine, each node shifts all four ports by an offset of
 * its own.
 */
public final class DefaultPorts {
    public static final int CLIENT = 9401;
    public static final int KAFKA = 9092;
    public static final int CONSOLE = 9400;
    public static final int HTTP = 9480;
    public static final int RAFT = 9501;

    private DefaultPorts() {}
}
