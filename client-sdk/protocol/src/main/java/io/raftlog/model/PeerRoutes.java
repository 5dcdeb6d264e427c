package io.raftlog.model;

import java.util.HashMap;
import java.util.Map;

/**
 * Replaces addresses that a node dials, for tunnels and proxies. Each node may have its own routes.
 *
 * <p>Immutable.
 *
 * @param detours maps a node's known address to the address that is dialed instead
 */
public record PeerRoutes(Map<NodeAddress, NodeAddress> detours) {
    /** Every address is dialed as it is. */
    public static final PeerRoutes DIRECT = new PeerRoutes(Map.of());

    public PeerRoutes {
        detours = Map.copyOf(detours);
    }

    /**
     * Parses {@code known=dialed,known=dialed}.
     *
     * @throws IllegalArgumentException if a part is invalid; the message names that part
     */
    public static PeerRoutes parse(String text) {
        Map<NodeAddress, NodeAddress> detours = new HashMap<>();
        if (!text.isBlank()) {
            for (String part : text.split(",", -1)) {
                String[] ends = part.strip().split("=", -1);
                if (ends.length != 2) {
                    throw new IllegalArgumentException("\"" + part + "\" is not host:port=host:port");
                }
                NodeAddress known = NodeAddress.parse(ends[0]).requireDialable();
                NodeAddress dialed = NodeAddress.parse(ends[1]).requireDialable();
                if (detours.put(known, dialed) != null) {
                    throw new IllegalArgumentException(known + " has two detours");
                }
            }
        }
        return new PeerRoutes(detours);
    }

    /** The address to dial instead of the known one. */
    public NodeAddress to(NodeAddress known) {
        return detours.getOrDefault(known, known);
    }
}
