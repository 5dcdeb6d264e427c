package io.raftlog.tools.proxy;

/**
 * Whether a {@link Lane} delivers, holds or drops bytes. A lane that holds or drops bytes is called cut. Its
 * connections stay open; the receiver just gets no data.
 */
public enum LinkState {
    OPEN,
    /** Bytes are held and delivered late, as when TCP retransmits after a short outage. */
    HELD,
    /** Bytes are dropped. A connection that lost bytes is reset when the fault ends, because its stream has a gap. */
    DROPPED
}
