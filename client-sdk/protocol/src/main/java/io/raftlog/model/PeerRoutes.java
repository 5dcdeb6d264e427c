package io.raftlog.model;

import java.util.HashMap;
import java.util.Map;

/**
 * Overrides the addresses at which a node connects to its peers, to support tunnels and proxies. Each node may have its
 * own routes.
 *
 * <p>Immutable.
 *
 * @param detours maps a node's known address to the address that is dialed instead
 */
public record PeerRoutes(Map<NodeAddress, NodeAddress> detours) {
    /** No overrides: every address is dialed unchanged. */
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

    /** Returns the override for {@code known}, or {@code known} itself if there is none. */
    public NodeAddress to(NodeAddress known) {
        return detours.getOrDefault(known, known);
    }
}
