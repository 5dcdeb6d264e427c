package io.raftlog.metadata;

/** Notified when this node becomes and ceases to be the leader of the metadata group. The callbacks must not block. */
public interface MetadataLeadership {
    /** This node is the leader and has applied all entries of earlier terms. */
    void began(GroupLog groups);

    /**
     * As far as this node knows, it is no longer the leader. May be called without {@link #began}, and more than once.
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
