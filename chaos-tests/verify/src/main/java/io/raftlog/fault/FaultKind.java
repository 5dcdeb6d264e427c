package io.raftlog.fault;

import io.raftlog.fault.clock.NodeClocks;
import io.raftlog.fault.disk.LoopDisk;
import io.raftlog.fault.disk.SystemCallFault;
import io.raftlog.fault.net.NodeCables;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The kinds of faults, with their names on the command line.
 *
 * <p>Immutable.
 */
public enum FaultKind {
    /** Kills a node with {@code kill -9}, and restarts it later. */
    KILL("kill"),
    /** Suspends a process for a while: {@code kill -STOP}, then {@code kill -CONT}. */
    PAUSE("pause"),
    /** Lets a process run for only a tenth to a quarter of the time. */
    STARVE("starve"),
    /** Restarts a node gracefully. */
    RESTART("restart"),
    /** Restarts all nodes gracefully, one at a time. */
    ROLLING("rolling"),
    /** A network partition between a node and the others. */
    CUT("cut"),
    /** A network partition in one direction: the node cannot send, or cannot receive. */
    ONE_WAY("one-way"),
    /** Cuts the link between two nodes only. */
    LINK("link"),
    /** Kills a node while name lookups hang. */
    DNS("dns"),
    /** Delays every byte from and to a node. */
    SLOW("slow"),
    /** Cuts and restores the links of a node repeatedly. */
    FLAP("flap"),
    /** Resets all connections between a node and the other nodes once. */
    RESET("reset"),
    /** Closes connections in one direction and leaves them open in the other. */
    HALF_CLOSE("half-close"),
    /** Sends hostile input to all ports of a node. */
    HOSTILE("hostile"),
    /** Disconnects a node from the network, including its clients. */
    UNPLUG("unplug", Requirement.CABLES),
    /** Flips a bit in a log file while the node is down. */
    BIT_ROT("bit-rot"),
    /** Truncates a log file while the node is down. */
    TRUNCATE("truncate"),
    /** Deletes a node's data directory. */
    WIPE("wipe"),
    /** Gives a node an earlier copy of its data directory. */
    ROLLBACK("rollback"),
    /** Makes reads of segments fail. */
    BAD_SECTOR("bad-sector", Requirement.TRACING),
    /** Makes an fsync fail. */
    FSYNC("fsync", Requirement.TRACING),
    /** Delays every fsync. */
    SLOW_DISK("slow-disk", Requirement.TRACING),
    /** Fills a disk. */
    DISK_FULL("disk-full", Requirement.DISKS),
    /** Cuts a node's power: data that was not synced is lost. */
    POWER("power", Requirement.DISKS),
    /** Changes the clock of a node. */
    CLOCK("clock", Requirement.CLOCKS),
    /** A network partition between a whole rack and the other nodes. */
    ISOLATE_RACK("isolate-rack", Requirement.RACKS),
    /** Kills a node, and keeps it down until the cluster has created its replicas elsewhere. */
    NODE_GONE("node-gone", Requirement.SPARE_NODE),
    /** Like {@link #NODE_GONE}, for the leader of the metadata group, which must also be replaced as a voter. */
    VOTER_GONE("voter-gone", Requirement.SPARE_NODE),
    /** Moves a replica from one node to another. */
    MOVE("move", Requirement.SPARE_NODE);

    /** What a fault requires from the host or the cluster. */
    public enum Requirement {
        NOTHING,
        TRACING,
        DISKS,
        CABLES,
        CLOCKS,
        /** The cluster has enough racks to survive the loss of one. */
        RACKS,
        /** The cluster has more nodes than a partition has replicas, so that a replica can be moved. */
        SPARE_NODE
    }

    private final String label;
    private final Requirement requirement;

    FaultKind(String label) {
        this(label, Requirement.NOTHING);
    }

    FaultKind(String label, Requirement requirement) {
        this.label = label;
        this.requirement = requirement;
    }

    /** @throws IllegalArgumentException if no kind has this label; the message lists the valid labels */
    public static FaultKind parse(String label) {
        return Arrays.stream(values())
                .filter(kind -> kind.label.equals(label))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no fault \"" + label + "\"; there are "
                        + Arrays.stream(values()).map(FaultKind::label).collect(Collectors.joining(", "))));
    }

    public String label() {
        return label;
    }

    /**
     * Returns the reason why this kind of fault cannot be injected on this host, or empty if it can. The first call may
     * run a probe.
     */
    public Optional<String> unavailable() {
        return switch (requirement) {
            case NOTHING, RACKS, SPARE_NODE -> Optional.empty();
            case TRACING -> SystemCallFault.unavailable();
            case DISKS -> LoopDisk.unavailable();
            case CABLES -> NodeCables.unavailable();
            case CLOCKS -> NodeClocks.unavailable();
        };
    }

    public Requirement requirement() {
        return requirement;
    }
}
