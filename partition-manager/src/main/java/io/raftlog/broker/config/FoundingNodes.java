package io.raftlog.broker.config;

import io.raftlog.model.NodeAddress;
import io.raftlog.raft.RaftMember;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** Parses and formats the value of {@code cluster.nodes}, such as {@code 1@host:port,2@host:port}. */
public final class FoundingNodes {
    /** All founders vote in the metadata group at first. Further nodes join them. */
    public static final int MAX_NODES = 5;

    private FoundingNodes() {}

    /**
     * Returns the nodes in ascending order of id. Throws an {@link IllegalArgumentException} that names the invalid
     * part.
     */
    public static List<RaftMember> parse(String text) {
        List<RaftMember> members = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            members.add(parseOne(part.strip()));
        }
        if (members.size() > MAX_NODES) {
            throw new IllegalArgumentException(members.size() + " nodes are more than " + MAX_NODES
                    + "; list only some, and the others join them");
        }
        requireDistinct(members);
        members.sort(Comparator.comparingInt(RaftMember::nodeId));
        return List.copyOf(members);
    }

    /** The inverse of {@link #parse}. Equal sets of nodes give equal text. */
    public static String format(List<RaftMember> members) {
        return members.stream()
                .map(member -> member.nodeId() + "@" + member.address())
                .collect(Collectors.joining(","));
    }

    private static RaftMember parseOne(String part) {
        int at = part.indexOf('@');
        if (at <= 0) {
            throw new IllegalArgumentException("\"" + part + "\" is not id@host:port");
        }
        int nodeId;
        try {
            nodeId = Integer.parseInt(part.substring(0, at));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("\"" + part.substring(0, at) + "\" is not a node id", e);
        }
        if (nodeId < 1) {
            throw new IllegalArgumentException("\"" + part + "\": node ids begin at 1");
        }
        return new RaftMember(nodeId, NodeAddress.parse(part.substring(at + 1)).requireDialable());
    }

    private static void requireDistinct(List<RaftMember> members) {
        for (int i = 0; i < members.size(); i++) {
            for (RaftMember other : members.subList(i + 1, members.size())) {
                if (members.get(i).nodeId() == other.nodeId()) {
                    throw new IllegalArgumentException("node " + other.nodeId() + " is named twice");
                }
                if (members.get(i).address().equals(other.address())) {
                    throw new IllegalArgumentException(other.address() + " is the address of two nodes");
                }
            }
        }
    }
}
