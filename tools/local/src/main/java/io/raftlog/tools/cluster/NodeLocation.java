package io.raftlog.tools.cluster;

import java.util.List;
import java.util.Optional;

/**
 * Where on this machine a node runs.
 *
 * <p>Immutable.
 *
 * @param host the address at which the node listens
 * @param networkNamespace the namespace of the node's process, as {@code ip netns} names it; empty for the machine's
 *     own network
 */
public record NodeLocation(String host, Optional<String> networkNamespace) {
    /** The machine's own network, on the loopback interface. */
    public static final NodeLocation LOOPBACK = new NodeLocation(LocalCluster.HOST, Optional.empty());

    public NodeLocation {
        // Validate the values, because the state file may have been edited and the namespace becomes part of a command
        // line.
        if (host == null
                || host.isBlank()
                || !networkNamespace.map(NodeLocation::isName).orElse(true)) {
            throw new IllegalArgumentException("invalid location for a node: " + host + ", " + networkNamespace);
        }
    }

    private static boolean isName(String namespace) {
        return namespace.matches("[A-Za-z0-9][A-Za-z0-9-]*");
    }

    /**
     * The command prefix that starts the node in its namespace. {@code ip netns exec} is not used because it also
     * creates a mount namespace, in which a disk would stay mounted after it is unmounted outside.
     */
    List<String> launcher() {
        return networkNamespace
                .map(name -> List.of("nsenter", "--net=/run/netns/" + name))
                .orElse(List.of());
    }
}
