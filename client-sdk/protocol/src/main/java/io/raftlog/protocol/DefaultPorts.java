package io.raftlog.protocol;

/** The default ports of a node. Several nodes on one machine add the same offset to all four. */
public final class DefaultPorts {
    public static final int CLIENT = 9401;
    public static final int KAFKA = 9092;
    public static final int HTTP = 9480;
    public static final int RAFT = 9501;

    private DefaultPorts() {}
}
