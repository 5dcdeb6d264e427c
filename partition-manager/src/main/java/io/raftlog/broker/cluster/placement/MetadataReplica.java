package io.raftlog.broker.cluster.placement;

import io.raftlog.metadata.MetadataSeed;
import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens this node's replica of the metadata group, as a founding member or as one that joins later. After a lost disk the node
 * must not vote, because it has lost entries that it acknowledged.
 *
 * <p>Thread-safe.
 */
public final class MetadataReplica {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataReplica.class);

    /** The state of the replica, which determines the next step of the registration. */
    enum State {
        /** The replica is open. */
        OPEN,
        /** It is not known yet whether the cluster has been founded. */
        WAITING,
        /** The cluster already exists, and this node has no replica. It may observe, or be added to the group. */
        OUTSIDE,
        /** The replica is lost or damaged. The node must report the loss before it can be added to the group again. */
        LOST
    }

    /** The operations on this node's replica of the metadata group. */
    interface Group {
        boolean isOpen();

        /** Whether this node has a replica that can be opened. */
        boolean exists();

        /** Whether this node has ever opened the replica. If it has and the files are gone, its Raft state is lost. */
        boolean wasOpened();

        /** Whether this node is recorded as an observer, and has no quarantined replica left. */
        boolean isObserver();

        /** Durably records that this node has no replica on purpose. */
        void observe() throws IOException;

        /** Durably keeps a lost replica from being opened or founded again. A recovery can still use its files. */
        void setAside() throws IOException;

        /** Deletes the replica's files, even if they are quarantined. */
        void discard() throws IOException;

        /** Creates the replica as one of the founding members. */
        void found() throws IOException;

        /** Creates an empty replica that the leader will add to the group. */
        void join() throws IOException;

        /** Prepares the download of the state with which an observer's new replica begins. */
        MetadataSeed newSeed() throws IOException;

        /** Creates a replica from a complete seed, in the place of one that was set aside. The leader will add it to the group. */
        void join(MetadataSeed seed, List<RaftMember> voters) throws IOException;
    }

    private final Group group;
    private final boolean joined;
    private final List<RaftMember> otherFounders;
    private final boolean founder;
    private final FirstStart firstStart;
    /** Whether the cluster has recorded the loss of this node's replica, whose files are still there. */
    private boolean setAside;

    /**
     * @param nodeId this node
     * @param joined whether this node was added to the group later, and is not a founding member
     */
    public MetadataReplica(int nodeId, List<RaftMember> founders, boolean joined, Group group, FirstStart firstStart) {
        this.group = group;
        this.joined = joined;
        this.founder = founders.stream().anyMatch(member -> member.nodeId() == nodeId);
        this.otherFounders =
                founders.stream().filter(member -> member.nodeId() != nodeId).toList();
        this.firstStart = firstStart;
    }

    /** Opens the replica if that is safe. May block while it probes other nodes. */
    synchronized State prepare() throws IOException {
        if (group.isOpen()) {
            return State.OPEN;
        }
        if (group.exists()) {
            try {
                if (!founder || joined) {
                    group.join();
                } else {
                    group.found();
                }
                return State.OPEN;
            } catch (GroupQuarantinedException e) {
                LOG.warn("this node's replica of the metadata cannot be used", e);
            }
        }
        if (isObserver()) {
            return State.OUTSIDE;
        }
        if (group.wasOpened()) {
            return State.LOST;
        }
        return founder && !joined ? prepareFirstStart() : State.OUTSIDE;
    }

    /** Whether this node is the only founding node, in which case it knows no peer to restore the metadata from. */
    boolean isOnlyFounder() {
        return otherFounders.isEmpty();
    }

    /**
     * Gives up the lost replica. Call this once the cluster has recorded the loss: the cluster then removes the old
     * replica from the group before it adds a new one. The files stay until a seed replaces them, because the other
     * voters may be lost too before that.
     */
    synchronized void setAside() throws IOException {
        LOG.warn("this node's replica of the metadata is lost: it is rebuilt from the other nodes");
        group.setAside();
        setAside = true;
    }

    synchronized boolean isSetAside() {
        return setAside;
    }

    private State prepareFirstStart() throws IOException {
        State decided = firstStart.decide();
        if (decided == State.OPEN) {
            group.found();
        }
        return decided;
    }

    /** Creates an empty replica. Call this only after the cluster has allowed this node to be added to the group. */
    synchronized void join() throws IOException {
        group.join();
    }

    /** Like {@link #join()}, for an observer. */
    synchronized void join(MetadataSeed seed, List<RaftMember> voters) throws IOException {
        setAside = false;
        group.join(seed, voters);
    }

    MetadataSeed newSeed() throws IOException {
        return group.newSeed();
    }

    /** Deletes a replica that has left the group, and makes this node an observer. */
    synchronized void retire() throws IOException {
        setAside = false;
        group.discard();
        group.observe();
    }

    /** Records that this node is an observer. It must have no replica. While one is set aside, a restart must still find that lost. */
    synchronized void observe() throws IOException {
        if (!setAside) {
            group.observe();
        }
    }

    synchronized boolean isObserver() {
        return setAside || group.isObserver();
    }

    synchronized boolean exists() {
        return group.exists();
    }

    synchronized boolean isOpen() {
        return group.isOpen();
    }
}
