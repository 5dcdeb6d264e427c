package io.raftlog.client.admin;

import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.SecurityMode;
import java.time.Instant;
import java.util.List;

/**
 * The security mode of a cluster, and what its nodes have observed since they started.
 *
 * <p>Immutable.
 *
 * @param nodes the nodes that have responded
 * @param silentNodes the nodes that have not responded, and whose observations are therefore missing
 * @param suggestions the ACLs that would allow what was observed and is still not allowed
 */
public record SecurityStatus(SecurityMode mode, List<Node> nodes, List<Integer> silentNodes, List<Acl> suggestions) {
    public SecurityStatus {
        nodes = List.copyOf(nodes);
        silentNodes = List.copyOf(silentNodes);
        suggestions = List.copyOf(suggestions);
    }

    /**
     * The report of one node.
     *
     * @param mode the mode in force on the node
     * @param clients the clients that were plain or anonymous
     * @param observations the permissions that callers lacked in the mode {@link SecurityMode#OBSERVE}
     * @param incomplete whether the node has observed more than it keeps
     */
    public record Node(
            int nodeId,
            boolean hasKeys,
            SecurityMode mode,
            List<Listener> listeners,
            List<Client> clients,
            List<Observation> observations,
            boolean incomplete) {
        public Node {
            listeners = List.copyOf(listeners);
            clients = List.copyOf(clients);
            observations = List.copyOf(observations);
        }
    }

    /**
     * A port for clients.
     *
     * @param kafka whether the port serves Kafka's protocol rather than the SDK's
     * @param secured false if the listener has neither TLS nor logins
     * @param behindProxy whether a proxy ends TLS, so that no client certificate reaches the listener
     */
    public record Listener(String name, boolean kafka, NodeAddress advertised, boolean secured, boolean behindProxy) {}

    /** A client that has connected without TLS, or without a login. */
    public record Client(
            String principal, String address, String listener, String clientId, boolean encrypted, Instant lastSeen) {}

    /**
     * A permission that a caller has lacked.
     *
     * @param address the address of the latest caller
     */
    public record Observation(
            String principal,
            String address,
            Acl.Operation operation,
            Acl.ResourceType resourceType,
            String resourceName,
            long count,
            Instant lastSeen) {}
}
