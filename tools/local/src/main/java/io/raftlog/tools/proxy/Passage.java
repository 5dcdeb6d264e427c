package io.raftlog.tools.proxy;

/** Whether bytes get through a lane. A cut lane does not close connections: the receiver just gets nothing. */
public enum Passage {
    OPEN,
    /** Bytes are held and delivered late, as when TCP retransmits after a short outage. */
    HELD,
    /** Bytes are lost. A connection that lost any breaks afterwards, because its stream has a gap. */
    DROPPED
}
