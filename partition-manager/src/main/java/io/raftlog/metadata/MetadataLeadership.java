package io.raftlog.metadata;

/** Notified when this node becomes and ceases to be the leader of the metadata group. The callbacks must not block. */
public interface MetadataLeadership {
    /** Called when this node has become the leader and has applied all entries of earlier terms. */
    void began(GroupLog groups);

    /**
     * Called when this node learns that it is no longer the leader. May be called more than once, and without a
     * preceding {@link #began}.
     */
    void ended();

    /** Ignores leadership changes, for state machines without a group coordinator. */
    MetadataLeadership NONE = new MetadataLeadership() {
        @Override
        public void began(GroupLog groups) {}

        @Override
        public void ended() {}
    };
}
